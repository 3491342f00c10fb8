package lifecycle

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/env"
)

// AutoCreateTimeoutMs limits how long a Metadata request waits for automatic topic creation.
const AutoCreateTimeoutMs = 30000

// seenMs limits how long a response waits for created topics to appear in this node's metadata.
const seenMs = 500

// awaited is a request whose topics the controller has created. Once they are visible, it gets the controller's
// response, or one that is built from the image.
type awaited struct {
	id      uint64
	request *contract.Request
	topics  []string
	answer  kmsg.Response
}

// AwaitTopics responds to a request when the topics are visible on this node, or after seenMs. The client retries for
// topics that are still missing, including those that the controller rejected.
func (l *Lifecycle) AwaitTopics(r *contract.Request, topics []string) {
	id := l.NewID()
	l.awaits = append(l.awaits, awaited{id: id, request: r, topics: topics})
	l.After(env.Key(env.TimerAutoCreated, id), seenMs)
	l.AnswerAutoCreated()
}

// respondWhenVisible delays a CreateTopics response until the topics are visible on this node, within the remaining
// timeout. The client can then produce to them immediately.
func (l *Lifecycle) respondWhenVisible(r *contract.Request, answer *kmsg.CreateTopicsResponse, leftMs int64) {
	var made []string
	for i := range answer.Topics {
		if answer.Topics[i].ErrorCode == 0 && !r.Body.(*kmsg.CreateTopicsRequest).ValidateOnly {
			made = append(made, answer.Topics[i].Topic)
		}
	}
	id := l.NewID()
	l.awaits = append(l.awaits, awaited{id, r, made, answer})
	l.After(env.Key(env.TimerAutoCreated, id), min(max(leftMs, 0), seenMs))
	l.AnswerAutoCreated()
}

// AnswerAutoCreated responds to the requests whose topics are now in the committed image.
func (l *Lifecycle) AnswerAutoCreated() {
	for i := 0; i < len(l.awaits); {
		w := l.awaits[i]
		if slices.ContainsFunc(w.topics, func(name string) bool { _, ok := l.Committed.Topic(name); return !ok }) ||
			lacksACLs(l.Committed, w.request.Body, w.answer) {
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
