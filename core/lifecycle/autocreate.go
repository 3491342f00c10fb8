package lifecycle

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/env"
)

// AutoCreateTimeoutMs bounds the wait of a Metadata request for the topics it makes.
const AutoCreateTimeoutMs = 30000

// seenMs bounds how long a Metadata request waits for topics that are made to be seen at this node.
const seenMs = 500

// awaited is a request whose topics the controller has made. It is answered from the image that
// shows them, or with what the controller said.
type awaited struct {
	id      uint64
	request *contract.Request
	topics  []string
	answer  kmsg.Response
}

// AwaitTopics answers a request when this node shows topics, or after a while. They are made, or
// refused: what is not there then the client asks for again.
func (l *Lifecycle) AwaitTopics(r *contract.Request, topics []string) {
	id := l.NewID()
	l.awaits = append(l.awaits, awaited{id: id, request: r, topics: topics})
	l.After(env.Key(env.TimerAutoCreated, id), seenMs)
	l.AnswerAutoCreated()
}

// answerWhenSeen holds the answer to a client that has made topics back until this node shows them,
// within the time that is left: it may write to them at once.
func (l *Lifecycle) answerWhenSeen(r *contract.Request, answer *kmsg.CreateTopicsResponse, leftMs int64) {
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

// AnswerAutoCreated answers those whose topics the committed image shows by now.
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

// AutoCreatedDue answers one from what the committed image shows.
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
