package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
)

// shareFetchSpecs are the requests that share consumers send to partition leaders.
var shareFetchSpecs = []*Spec{&shareFetchSpec, &shareAcknowledgeSpec}

// acknowledgedTopic is a topic, its partitions, and the acknowledgement batches of each.
var acknowledgedTopic = Shape{Fixed(16), Array(Fixed(4), Array(Fixed(8), Fixed(8), List(Fixed(1))))}

// consumesShared lists the permissions that a share consumer requires.
var consumesShared = []Need{
	{Always, []Right{{read, group}}, Whole, groupDenied},
	{Always, []Right{{read, topic}}, Each, topicDenied},
}

var shareFetchSpec = Spec{
	Key: api.ShareFetch,
	Shape: Shape{Text().OrNull(0), Text().OrNull(0), Fixed(4), Fixed(4), Fixed(4), Fixed(4), Fixed(4), Fixed(4),
		Fixed(1).Since(2), Fixed(1).Since(2), Array(acknowledgedTopic...), Array(Fixed(16), List(Fixed(4)))},
	Needs:      consumesShared,
	Authorize:  authorizeShareFetch,
	LightBytes: memberLightBytes,
	Errors:     singleError(func(r *kmsg.ShareFetchResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

var shareAcknowledgeSpec = Spec{
	Key:        api.ShareAcknowledge,
	Shape:      Shape{Text().OrNull(0), Text().OrNull(0), Fixed(4), Fixed(1).Since(2), Array(acknowledgedTopic...)},
	Needs:      consumesShared,
	Authorize:  authorizeShareAcknowledge,
	LightBytes: memberLightBytes,
	Errors:     singleError(func(r *kmsg.ShareAcknowledgeResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

// authorizeShareFetch authorizes the group. It checks the topics only to record denials in the audit log. The handler
// enforces the topic permissions, because a request does not list all partitions of its share session.
func authorizeShareFetch(j *Judge, s *Spec, req kmsg.Request) (kmsg.Response, After) {
	q := req.(*kmsg.ShareFetchRequest)
	denied := j.requireAll(s, s.Needs[:1], req, orEmpty(q.GroupID))
	for i := 0; denied == nil && i < len(q.Topics); i++ {
		j.permitsTopic(&s.Needs[1], "", q.Topics[i].TopicID)
	}
	return denied, nil
}

func authorizeShareAcknowledge(j *Judge, s *Spec, req kmsg.Request) (kmsg.Response, After) {
	q := req.(*kmsg.ShareAcknowledgeRequest)
	denied := j.requireAll(s, s.Needs[:1], req, orEmpty(q.GroupID))
	for i := 0; denied == nil && i < len(q.Topics); i++ {
		j.permitsTopic(&s.Needs[1], "", q.Topics[i].TopicID)
	}
	return denied, nil
}
