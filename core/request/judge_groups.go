package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/errcode"
)

// ofGroup judges what is asked of the coordinator about one group that the request names.
func ofGroup(name func(kmsg.Request) string) judging {
	return func(j *Judge, needs []Need, req kmsg.Request) (kmsg.Response, After) {
		refused, after, _ := j.whole(needs, req, name(req))
		return refused, after
	}
}

const inconsistentGroupProtocol = errcode.InconsistentGroupProtocol

// syncGroup tells who leaves the protocol out of that, whatever the ACLs say, as Kafka does.
func syncGroup(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.SyncGroupRequest)
	refused, after, _ := j.whole(needs, req, req.Group)
	if refused != nil && req.Version >= 5 && (req.ProtocolType == nil || req.Protocol == nil) {
		refused.(*kmsg.SyncGroupResponse).ErrorCode = int16(inconsistentGroupProtocol)
	}
	return refused, after
}

// topicName is the name of a topic that a request names, or whose id it gives; an id that nobody knows is answered as such.
func (j *Judge) topicName(name string, id [16]byte) (string, bool) {
	if id == [16]byte{} {
		return name, true
	}
	t, ok := j.Image.TopicByID(id)
	if !ok {
		return "", false
	}
	return t.Name, true
}

// hasTopic reports whether the client has what a need asks for of a topic; so it has where there is none of that id.
func (j *Judge) hasTopic(n *Need, name string, id [16]byte) bool {
	name, known := j.topicName(name, id)
	return !known || j.has(n, name)
}

func offsetCommit(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.OffsetCommitRequest)
	if n := need(needs, Always, group); !j.has(n, req.Group) {
		return Refuse(req, n.Code), nil
	}
	n := need(needs, Always, topic)
	kept, refused := split(req.Topics, func(t *kmsg.OffsetCommitRequestTopic) bool { return j.hasTopic(n, t.Topic, t.TopicID) })
	rest := *req
	req.Topics, rest.Topics = kept, refused
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.OffsetCommitResponse)
		resp.Topics = append(resp.Topics, Refuse(&rest, n.Code).(*kmsg.OffsetCommitResponse).Topics...)
	}
}

func offsetFetch(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.OffsetFetchRequest)
	ofGroup, named, unnamed := need(needs, Always, group), need(needs, Always, topic), need(needs, Unnamed, topic)
	if req.Version < 8 {
		return offsetFetchOne(j, ofGroup, named, unnamed, req)
	}
	groups, refusedGroups := split(req.Groups, func(g *kmsg.OffsetFetchRequestGroup) bool { return j.has(ofGroup, g.Group) })
	type hidden struct {
		all    bool
		topics []kmsg.OffsetFetchRequestGroupTopic
	}
	of := map[string]hidden{}
	for i := range groups {
		g := &groups[i]
		h := hidden{all: g.Topics == nil}
		g.Topics, h.topics = split(g.Topics, func(t *kmsg.OffsetFetchRequestGroupTopic) bool { return j.hasTopic(named, t.Topic, t.TopicID) })
		of[g.Group] = h
	}
	rest := *req
	req.Groups, rest.Groups = groups, refusedGroups
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.OffsetFetchResponse)
		for i := range resp.Groups {
			g := &resp.Groups[i]
			h := of[g.Group]
			if h.all {
				g.Topics, _ = split(g.Topics, func(t *kmsg.OffsetFetchResponseGroupTopic) bool { return j.hasTopic(unnamed, t.Topic, t.TopicID) })
			}
			for _, t := range h.topics {
				out := kmsg.OffsetFetchResponseGroupTopic{Topic: t.Topic, TopicID: t.TopicID}
				for _, p := range t.Partitions {
					out.Partitions = append(out.Partitions, kmsg.OffsetFetchResponseGroupTopicPartition{Partition: p, Offset: -1, LeaderEpoch: -1, Metadata: new(string), ErrorCode: int16(named.Code)})
				}
				g.Topics = append(g.Topics, out)
			}
		}
		resp.Groups = append(resp.Groups, Refuse(&rest, ofGroup.Code).(*kmsg.OffsetFetchResponse).Groups...)
	}
}

// offsetFetchOne is offsetFetch before requests could name several groups.
func offsetFetchOne(j *Judge, ofGroup, named, unnamed *Need, req *kmsg.OffsetFetchRequest) (kmsg.Response, After) {
	if !j.has(ofGroup, req.Group) {
		return Refuse(req, ofGroup.Code), nil
	}
	all := req.Topics == nil
	kept, refused := split(req.Topics, func(t *kmsg.OffsetFetchRequestTopic) bool { return j.has(named, t.Topic) })
	rest := *req
	req.Topics, rest.Topics = kept, refused
	rest.Version = 1 // in which an error is told of each partition
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.OffsetFetchResponse)
		if all {
			resp.Topics, _ = split(resp.Topics, func(t *kmsg.OffsetFetchResponseTopic) bool { return j.has(unnamed, t.Topic) })
		}
		resp.Topics = append(resp.Topics, Refuse(&rest, named.Code).(*kmsg.OffsetFetchResponse).Topics...)
	}
}

func offsetDelete(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.OffsetDeleteRequest)
	if n := need(needs, Always, group); !j.has(n, req.Group) {
		return Refuse(req, n.Code), nil
	}
	n := need(needs, Always, topic)
	kept, refused := split(req.Topics, func(t *kmsg.OffsetDeleteRequestTopic) bool { return j.has(n, t.Topic) })
	req.Topics = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.OffsetDeleteResponse)
		for _, t := range refused {
			out := kmsg.OffsetDeleteResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				out.Partitions = append(out.Partitions, kmsg.OffsetDeleteResponseTopicPartition{Partition: p.Partition, ErrorCode: int16(n.Code)})
			}
			resp.Topics = append(resp.Topics, out)
		}
	}
}

func describeGroups(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DescribeGroupsRequest)
	n := need(needs, Always, group)
	kept, refused := split(req.Groups, func(name *string) bool { return j.has(n, *name) })
	rest := *req
	req.Groups, rest.Groups = kept, refused
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DescribeGroupsResponse)
		for i := range resp.Groups {
			if g := &resp.Groups[i]; g.AuthorizedOperations != notAsked {
				g.AuthorizedOperations = j.operations(group, g.Group)
			}
		}
		resp.Groups = append(resp.Groups, Refuse(&rest, n.Code).(*kmsg.DescribeGroupsResponse).Groups...)
	}
}

func deleteGroups(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DeleteGroupsRequest)
	n := need(needs, Always, group)
	kept, refused := split(req.Groups, func(name *string) bool { return j.has(n, *name) })
	rest := *req
	req.Groups, rest.Groups = kept, refused
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DeleteGroupsResponse)
		resp.Groups = append(resp.Groups, Refuse(&rest, n.Code).(*kmsg.DeleteGroupsResponse).Groups...)
	}
}

func listGroups(j *Judge, needs []Need, _ kmsg.Request) (kmsg.Response, After) {
	n := need(needs, Always, group)
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.ListGroupsResponse)
		resp.Groups, _ = split(resp.Groups, func(g *kmsg.ListGroupsResponseGroup) bool { return j.has(n, g.Group) })
	}
}

// findCoordinator judges by what is coordinated: groups, transactions, share groups. Anything else is
// nobody's, and a wrong request.
func findCoordinator(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.FindCoordinatorRequest)
	n := need(needs, Others, cluster)
	switch req.CoordinatorType {
	case 0:
		n = need(needs, Always, group)
	case 1:
		n = need(needs, Always, txn)
	case 2:
	default:
		return nil, nil
	}
	if req.Version < 4 {
		if j.has(n, req.CoordinatorKey) {
			return nil, nil
		}
		return Refuse(req, n.Code), nil
	}
	kept, refused := split(req.CoordinatorKeys, func(name *string) bool { return j.has(n, *name) })
	rest := *req
	req.CoordinatorKeys, rest.CoordinatorKeys = kept, refused
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.FindCoordinatorResponse)
		more := Refuse(&rest, n.Code).(*kmsg.FindCoordinatorResponse)
		resp.Coordinators = append(resp.Coordinators, more.Coordinators...)
	}
}

// initProducerID asks of a producer without transactions for the right to write to some topic: older brokers wanted IDEMPOTENT_WRITE, and few have it.
func initProducerID(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.InitProducerIDRequest)
	if req.TransactionalID != nil {
		if n := need(needs, Always, txn); !j.has(n, *req.TransactionalID) {
			return Refuse(req, n.Code), nil
		}
		return nil, nil
	}
	n := need(needs, Others, topic)
	if !j.Rules.Allows(j.Subject, idempotentWrite, cluster, access.ClusterName) && !j.Rules.AllowsAny(j.Subject, write, topic) {
		j.deny(n.Any[0], access.ClusterName)
		return Refuse(req, n.Code), nil
	}
	return nil, nil
}
