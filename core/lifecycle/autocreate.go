package lifecycle

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/env"
)

// AutoCreateTimeoutMs limits how long a Metadata request waits for automatic topic creation.
const AutoCreateTimeoutMs = 30000

// visibilityTimeoutMs limits how long a response waits for created topics or changed ACLs to appear in this node's
// metadata.
const visibilityTimeoutMs = 500

// awaited is a request whose response waits until new topics or changed ACLs are visible on this node. The client then
// receives answer, which is the controller's response. If answer is nil, the response is built from the metadata image.
type awaited struct {
	id      uint64
	request *contract.Request
	topics  []string
	answer  kmsg.Response
}

// AwaitTopics responds to a request when the topics are visible on this node, or after visibilityTimeoutMs. The client
// retries for topics that are still missing, including those that the controller rejected.
func (l *Lifecycle) AwaitTopics(r *contract.Request, topics []string) {
	id := l.NewID()
	l.awaits = append(l.awaits, awaited{id: id, request: r, topics: topics})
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
	l.awaits = append(l.awaits, awaited{id, r, created, answer})
	l.After(env.Key(env.TimerAutoCreated, id), min(max(remainingMs, 0), visibilityTimeoutMs))
	l.AnswerAutoCreated()
}

// AnswerAutoCreated responds to the requests whose topics are now in the committed metadata image.
func (l *Lifecycle) AnswerAutoCreated() {
	for i := 0; i < len(l.awaits); {
		w := l.awaits[i]
		if slices.ContainsFunc(w.topics, func(name string) bool { _, ok := l.Committed.Topic(name); return !ok }) ||
			aclChangePending(l.Committed, w.request.Body, w.answer) {
			i++
			continue
		}
		l.Timers.Cancel(env.Key(env.TimerAutoCreated, w.id))
		l.AutoCreatedDue(w.id)
	}
}

// AutoCreatedDue responds to one waiting request, whether or not its topics are visible.
func (l *Lifecycle) AutoCreatedDue(id uint64) {
	i := slices.IndexFunc(l.awaits, func(w awaited) bool { return w.id == id })
	if i < 0 {
		return
	}
	r, answer := l.awaits[i].request, l.awaits[i].answer
	l.awaits = slices.Delete(l.awaits, i, i+1)
	if answer != nil {
		l.Answer(r, answer)
		return
	}
	l.metadata.DeferReply(l.metadata.Quorum.HighWatermark(), r, nil, 0)
}
