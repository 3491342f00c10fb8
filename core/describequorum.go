package core

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/quorum"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/core/stream"
)

// onDescribeQuorum answers from what this node knows as leader of the metadata log; a broker that
// does not lead it sends the question on, as Kafka's does.
func (c *Core) onDescribeQuorum(r *contract.Request) {
	req := r.Body.(*kmsg.DescribeQuorumRequest)
	var resp kmsg.Response
	switch {
	case !onlyMetadata(req):
		resp = unknownQuorum(req)
	case c.metadata.Quorum.Role() == quorum.Leader:
		resp = c.describeQuorum(req)
	case c.lifecycle.MayForward(r):
		c.lifecycle.Forward(r, nil)
		return
	default:
		resp = c.lifecycle.Refusal(req, errcode.NotLeaderOrFollower)
	}
	c.Answer(r, resp)
}

func onlyMetadata(req *kmsg.DescribeQuorumRequest) bool {
	return len(req.Topics) == 1 && req.Topics[0].Topic == stream.MetadataName && len(req.Topics[0].Partitions) == 1 &&
		req.Topics[0].Partitions[0].Partition == 0
}

// unknownQuorum answers a question for other partitions: each is unknown, as Kafka has it.
func unknownQuorum(req *kmsg.DescribeQuorumRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.DescribeQuorumResponse)
	for i := range req.Topics {
		topic := kmsg.NewDescribeQuorumResponseTopic()
		topic.Topic = req.Topics[i].Topic
		for j := range req.Topics[i].Partitions {
			p := kmsg.NewDescribeQuorumResponseTopicPartition()
			p.Partition, p.ErrorCode = req.Topics[i].Partitions[j].Partition, int16(errcode.UnknownTopicOrPartition)
			topic.Partitions = append(topic.Partitions, p)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}

func (c *Core) describeQuorum(req *kmsg.DescribeQuorumRequest) kmsg.Response {
	q := c.metadata.Quorum
	resp := req.ResponseKind().(*kmsg.DescribeQuorumResponse)
	p := kmsg.NewDescribeQuorumResponseTopicPartition()
	resp.ErrorMessage, p.ErrorMessage = kmsg.StringPtr(""), kmsg.StringPtr("")
	p.LeaderID, p.LeaderEpoch, p.HighWatermark = int32(c.Self), int32(q.Epoch()), int64(q.HighWatermark())
	for _, state := range q.Replicas(int64(c.Now.Mono)) {
		s := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
		s.ReplicaID, s.LogEndOffset = int32(state.ID), int64(state.End)
		s.LastFetchTimestamp, s.LastCaughtUpTimestamp = c.wallOf(state.Fetched), c.wallOf(state.CaughtUp)
		if s.ReplicaDirectoryID = state.Directory; state.Voter {
			evidence.SetInability(&s, c.metadata.Inability(state.Key))
			p.CurrentVoters = append(p.CurrentVoters, s)
		} else {
			// Where the metadata log lies, of a node that does not say it.
			if b, ok := c.Committed.Broker(state.ID); ok && len(b.LogDirs) > 0 && state.Directory.IsZero() {
				s.ReplicaDirectoryID = b.LogDirs[0]
			}
			p.Observers = append(p.Observers, s)
		}
	}
	resp.Topics = []kmsg.DescribeQuorumResponseTopic{{Topic: stream.MetadataName,
		Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}
	resp.Nodes = c.quorumNodes(p.Observers)
	return resp
}

// quorumNodes are the endpoints of the voters, and of the controllers among the observers of a
// dynamic quorum: who adds one needs them.
func (c *Core) quorumNodes(observers []kmsg.DescribeQuorumResponseTopicPartitionReplicaState) (
	nodes []kmsg.DescribeQuorumResponseNode) {
	if len(c.Config.Controllers) == 0 {
		return nil // alone: it is reached nowhere but here
	}
	q := c.metadata.Quorum
	for _, v := range q.Voters() {
		node := kmsg.DescribeQuorumResponseNode{NodeID: int32(v.ID)}
		for _, e := range v.Endpoints {
			node.Listeners = append(node.Listeners,
				kmsg.DescribeQuorumResponseNodeListener{Name: e.Name, Host: e.Host, Port: e.Port})
		}
		nodes = append(nodes, node)
	}
	for r := range c.Committed.Controllers() {
		observes := slices.ContainsFunc(observers, func(s kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool {
			return s.ReplicaID == int32(r.ControllerID)
		})
		if q.KRaftVersion() == 0 || !observes || slices.Contains(q.VoterIDs(), r.ControllerID) {
			continue
		}
		node := kmsg.DescribeQuorumResponseNode{NodeID: int32(r.ControllerID)}
		for _, e := range r.EndPoints {
			node.Listeners = append(node.Listeners,
				kmsg.DescribeQuorumResponseNodeListener{Name: e.Name, Host: e.Host, Port: e.Port})
		}
		nodes = append(nodes, node)
	}
	return nodes
}

// controllers are the voters, and the leader where it is none, as this node reaches them.
func (c *Core) controllers() (list []config.Voter) {
	q := c.metadata.Quorum
	ids := q.VoterIDs()
	if leader := q.LeaderID(); leader != record.NoNode && !slices.Contains(ids, leader) {
		ids = append(slices.Clone(ids), leader)
	}
	for _, id := range ids {
		at, _ := q.Address(id)
		list = append(list, config.Voter{ID: id, Host: at.Host, Port: int32(at.Port)})
	}
	return list
}

// wallOf turns a time of the node's own clock into one for people; −1 stays unknown.
func (c *Core) wallOf(mono int64) int64 {
	if mono < 0 {
		return -1
	}
	return int64(c.Now.Wall - record.UnixMillis((int64(c.Now.Mono)-mono)/1_000_000))
}
