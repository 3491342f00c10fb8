package lifecycle

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/env"
)

// AutoCreateTimeoutMs limits how long a Metadata request waits for automatic topic creation.
const AutoCreateTimeoutMs = 30000

// visibilityTimeoutMs limits how long a response waits for created topics or changed ACLs to appear in this node's
// metadata.
const visibilityTimeoutMs = 500

// delayedResponse is a request whose response waits until new topics or changed ACLs are visible on this node. The
// client then receives the controller's response. If the field response is nil, the response is built from the metadata
// image.
type delayedResponse struct {
	id       uint64
	request  *contract.Request
	topics   []string
	response kmsg.Response
}

// AwaitTopics responds to a request when the topics are visible on this node, or after visibilityTimeoutMs. The client
// retries for topics that are still missing, including those that the controller rejected.
func (l *Lifecycle) AwaitTopics(r *contract.Request, topics []string) {
	id := l.NewID()
	l.delayedResponses = append(l.delayedResponses, delayedResponse{id: id, request: r, topics: topics})
	l.After(env.Key(env.TimerAutoCreated, id), visibilityTimeoutMs)
	l.AnswerAutoCreated()
}

// respondWhenVisible delays a CreateTopics response until the topics are visible on this node, within the remaining
// timeout. The client can then produce to them immediately.
func (l *Lifecycle) respondWhenVisible(r *contract.Request, answer *kmsg.CreateTopicsResponse, remainingMs int64) {
	var created []string
	for i := range answer.Topics {
		if answer.Topics[i].ErrorCode == 0 && !r.Body.(*kmsg.CreateTopicsRequest).ValidateOnly {
			created = append(created, answer.Topics[i].Topic)
		}
	}
	id := l.NewID()
	l.delayedResponses = append(l.delayedResponses, delayedResponse{id, r, created, answer})
	l.After(env.Key(env.TimerAutoCreated, id), min(max(remainingMs, 0), visibilityTimeoutMs))
	l.AnswerAutoCreated()
}

// AnswerAutoCreated responds to the requests whose topics are now in the committed metadata image.
func (l *Lifecycle) AnswerAutoCreated() {
	for i := 0; i < len(l.delayedResponses); {
		w := l.delayedResponses[i]
		if slices.ContainsFunc(w.topics, func(name string) bool { _, ok := l.Committed.Topic(name); return !ok }) ||
			aclChangePending(l.Committed, w.request.Body, w.response) {
			i++
			continue
		}
		l.Timers.Cancel(env.Key(env.TimerAutoCreated, w.id))
		l.AutoCreatedDue(w.id)
	}
}

// AutoCreatedDue responds to one waiting request, whether or not its topics are visible.
func (l *Lifecycle) AutoCreatedDue(id uint64) {
	i := slices.IndexFunc(l.delayedResponses, func(w delayedResponse) bool { return w.id == id })
	if i < 0 {
		return
	}
	r, answer := l.delayedResponses[i].request, l.delayedResponses[i].response
	l.delayedResponses = slices.Delete(l.delayedResponses, i, i+1)
	switch {
	case answer != nil:
		l.Answer(r, answer)
	case r.Key == api.Metadata:
		l.metadata.DeferNewTopics(l.metadata.Quorum.HighWatermark(), r, 0)
	default:
		l.metadata.DeferReply(l.metadata.Quorum.HighWatermark(), r, nil, 0)
	}
}
