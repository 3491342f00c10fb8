package model

import (
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/oracle"
)

// unregisterBroker also expects the removal of the settings of a drain, which the next broker must not inherit.
func (r *ruling) unregisterBroker() kmsg.Response {
	id, resp := record.NodeID(r.request.(*kmsg.UnregisterBrokerRequest).BrokerID), &kmsg.UnregisterBrokerResponse{}
	if resp.ErrorCode, resp.ErrorMessage = adminResult(r.clusterDenial(kmsg.ACLOperationAlter)); resp.ErrorCode != 0 {
		return resp
	}
	if _, ok := r.current().Broker(id); !ok {
		resp.ErrorCode, resp.ErrorMessage = adminResult(errcode.BrokerIDNotRegistered)
		return resp
	}
	r.unset(brokerFact(id))
	for _, name := range []string{"cordoned.log.dirs:", "leader.replication.throttled.rate:",
		"follower.replication.throttled.rate:"} {
		r.unset(configsFact(kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(id))) + name)
	}
	return resp
}

// unregisterController follows KIP-1312.
func (r *ruling) unregisterController() kmsg.Response {
	id, resp := r.request.(*kmsg.UnregisterControllerRequest).ControllerID, &kmsg.UnregisterControllerResponse{}
	code := r.clusterDenial(kmsg.ACLOperationAlter)
	switch {
	case code != errcode.None:
	case id == r.decision.Node.ID:
		code = errcode.InvalidRequest
	case r.current().Feature(image.MetadataVersion) < 33:
		code = errcode.UnsupportedVersion
	case !r.image.HasController(record.NodeID(id)):
		code = errcode.ControllerIDNotRegistered
	default:
		r.unset(controllerFact(record.NodeID(id)))
	}
	resp.ErrorCode, resp.ErrorMessage = adminResult(code)
	return resp
}

// voters returns the voters in the log of the quorum's leader.
func (r *ruling) voters() oracle.Voters {
	r.require(r.decision.Quorum.Leads, "no leader of the quorum has given this result")
	return r.decision.Voters
}

// describeQuorum follows KIP-595, KIP-836 and KIP-853.
func (r *ruling) describeQuorum() kmsg.Response {
	req, resp := r.request.(*kmsg.DescribeQuorumRequest), &kmsg.DescribeQuorumResponse{}
	if resp.ErrorCode, resp.ErrorMessage = adminResult(r.clusterDenial(describe)); resp.ErrorCode != 0 {
		return resp
	}
	for _, t := range req.Topics {
		entry := kmsg.DescribeQuorumResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			out := kmsg.DescribeQuorumResponseTopicPartition{Partition: p.Partition}
			if len(req.Topics) == 1 && len(t.Partitions) == 1 && t.Topic == metadataLogName && p.Partition == 0 {
				r.describeVoters(&out, resp)
			} else {
				out.ErrorCode = int16(errcode.UnknownTopicOrPartition)
			}
			entry.Partitions = append(entry.Partitions, out)
		}
		resp.Topics = append(resp.Topics, entry)
	}
	return resp
}

func (r *ruling) describeVoters(out *kmsg.DescribeQuorumResponseTopicPartition, resp *kmsg.DescribeQuorumResponse) {
	q, voters := r.decision.Quorum, r.voters()
	out.LeaderID, out.LeaderEpoch, out.HighWatermark = r.decision.Node.ID, int32(q.Epoch), int64(q.HighWatermark)
	for _, voter := range voters {
		out.CurrentVoters = append(out.CurrentVoters, kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
			ReplicaID: int32(voter.ID), ReplicaDirectoryID: voter.Directory, LogEndOffset: int64(q.LogEnd)})
	}
	if voters.Static() {
		r.allowed["ReplicaDirectoryID"] = nil
	}
	actual := r.actual.(*kmsg.DescribeQuorumResponse)
	for _, t := range actual.Topics { // a voter may lag, and the leader reports what it has synced
		for _, p := range t.Partitions {
			for _, s := range p.CurrentVoters {
				if s.LogEndOffset >= -1 && s.LogEndOffset <= int64(q.LogEnd) {
					r.allowed["LogEndOffset"] = append(r.allowed["LogEndOffset"], s.LogEndOffset)
				}
			}
		}
	}
	for _, n := range actual.Nodes { // it may also list the controllers that observe
		id := record.NodeID(n.NodeID)
		if r.decision.Committed.HasController(id) && !hasVoter(voters, id) {
			resp.Nodes = append(resp.Nodes, n)
		}
	}
	for _, voter := range voters {
		if r.decision.Node.Admin.Static["controller.listener.names"] != "" {
			resp.Nodes = append(resp.Nodes, kmsg.DescribeQuorumResponseNode{NodeID: int32(voter.ID)})
		}
	}
}

func hasVoter(voters oracle.Voters, id record.NodeID) bool {
	return slices.ContainsFunc(voters, func(v oracle.Voter) bool { return v.ID == id })
}

func (r *ruling) addVoter() kmsg.Response {
	req, resp := r.request.(*kmsg.AddRaftVoterRequest), &kmsg.AddRaftVoterResponse{}
	voter := oracle.Voter{ID: record.NodeID(req.VoterID), Directory: req.VoterDirectoryID}
	code := r.voterChangeError(req.ClusterID, voter)
	if code == errcode.None && hasVoter(r.decision.Voters, voter.ID) {
		code = errcode.DuplicateVoter
	}
	resp.ErrorCode, resp.ErrorMessage = adminResult(code)
	return resp
}

func (r *ruling) removeVoter() kmsg.Response {
	req, resp := r.request.(*kmsg.RemoveRaftVoterRequest), &kmsg.RemoveRaftVoterResponse{}
	voter := oracle.Voter{ID: record.NodeID(req.VoterID), Directory: req.VoterDirectoryID}
	code := r.voterChangeError(req.ClusterID, voter)
	if code == errcode.None && !r.decision.Voters.Has(voter) {
		code = errcode.VoterNotFound
	} else if code == errcode.None && len(r.decision.Voters) == 1 {
		code = errcode.InvalidRequest
	}
	resp.ErrorCode, resp.ErrorMessage = adminResult(code)
	return resp
}

// voterChangeError follows KIP-853. The oracles V2 to V5 check the change itself.
func (r *ruling) voterChangeError(cluster *string, voter oracle.Voter) errcode.Code {
	switch denial := r.clusterDenial(kmsg.ACLOperationAlter); {
	case denial != errcode.None:
		return denial
	case cluster != nil && *cluster != r.broker.ClusterID:
		return errcode.InconsistentClusterID
	case voter.ID < 0 || voter.Directory.IsZero():
		return errcode.InvalidRequest
	case r.either(): // another change is in progress, or the new voter is unreachable or lags
		return errcode.RequestTimedOut
	case r.voters().Static():
		return errcode.UnsupportedVersion
	case !r.allSupport(r.decision.Committed, image.KRaftFeature, 1) && r.either():
		return errcode.InvalidRequest
	}
	r.anyRecords = true
	return errcode.None
}
