package metadata

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/request/query"
)

// deferredReply waits until the metadata log is committed up to at. A nil body is answered from the
// image of that moment: Metadata, FindCoordinator.
type deferredReply struct {
	id      uint64
	at      record.Offset
	request *contract.Request
	body    kmsg.Response
	spreads bool // after the commit, the reply waits for spreadMs more
}

// spreadMs is the time that the other brokers get to learn of a topic that a Metadata request has created. A client
// writes as soon as it has the response, and kafkajs loses records without keys if only some leaders accept them. Kafka
// rejects the first request instead, after which kafkajs waits about as long.
const spreadMs = 250

// WorkingEnd is the offset up to which the working image differs from the committed one: what a
// pure read must wait for.
func (l *Log) WorkingEnd() record.Offset {
	if n := len(l.Tail); n > 0 {
		return l.Tail[n-1].end
	}
	return l.Quorum.HighWatermark()
}

// DeferReply lets a reply wait for the metadata log, at most timeoutMs. Its number is bounded: a
// connection has one such request at a time.
func (l *Log) DeferReply(at record.Offset, r *contract.Request, body kmsg.Response, timeoutMs int32) {
	l.park(deferredReply{id: l.NewID(), at: at, request: r, body: body}, timeoutMs)
}

// DeferNewTopics is DeferReply for a Metadata request that has created topics.
func (l *Log) DeferNewTopics(at record.Offset, r *contract.Request, timeoutMs int32) {
	brokers := slices.Collect(l.Committed.Brokers())
	l.park(deferredReply{id: l.NewID(), at: at, request: r, spreads: len(brokers) > 1}, timeoutMs)
}

func (l *Log) park(p deferredReply, timeoutMs int32) {
	if p.at > l.Quorum.HighWatermark() {
		l.After(env.Key(env.TimerReply, p.id), int64(timeoutMs))
	} else if l.answerCommitted(&p) {
		return
	}
	l.deferredReplies = append(l.deferredReplies, p)
}

// answerCommitted responds and returns true, unless the reply must now wait for its timer.
func (l *Log) answerCommitted(p *deferredReply) bool {
	if p.spreads {
		p.at = math.MaxInt64
		l.After(env.Key(env.TimerReply, p.id), spreadMs)
		return false
	}
	l.Timers.Cancel(env.Key(env.TimerReply, p.id))
	l.answerParked(p)
	return true
}

// CompleteDeferred answers what waited for an offset at or below hw, in the order of parking.
func (l *Log) CompleteDeferred(hw record.Offset) {
	kept := l.deferredReplies[:0]
	for i := range l.deferredReplies {
		p := l.deferredReplies[i]
		if p.at > hw || !l.answerCommitted(&p) {
			kept = append(kept, p)
		}
	}
	clear(l.deferredReplies[len(kept):])
	l.deferredReplies = kept
}

func (l *Log) answerParked(p *deferredReply) {
	body := p.body
	if body == nil {
		switch req := p.request.Body.(type) {
		case *kmsg.MetadataRequest:
			body = query.Metadata(l.QueryView(), req, p.request.Reached())
		case *kmsg.FindCoordinatorRequest:
			body = query.FindCoordinator(l.QueryView(), req, p.request.Reached())
		}
	}
	l.Reply(contract.Reply{Conn: p.request.Conn, Correlation: p.request.Correlation, Key: p.request.Key, Body: body})
}

// ReplyTimedOut answers REQUEST_TIMED_OUT; what was appended stays and may still commit.
func (l *Log) ReplyTimedOut(id uint64) {
	for i := range l.deferredReplies {
		p := l.deferredReplies[i]
		if p.id != id {
			continue
		}
		l.deferredReplies = append(l.deferredReplies[:i], l.deferredReplies[i+1:]...)
		FailAll(p.body, errcode.RequestTimedOut)
		l.answerParked(&p)
		return
	}
}

// FailAll takes back what a body says. Errors too: TOPIC_ALREADY_EXISTS may tell of a record that
// is not committed and never will be.
func FailAll(body kmsg.Response, why errcode.Code) {
	if body == nil {
		return
	}
	switch b := body.(type) {
	case *kmsg.DescribeQuorumResponse:
		b.ErrorCode = int16(why)
	case *kmsg.FetchSnapshotResponse:
		b.ErrorCode = int16(why)
	default:
		if o, ok := controller.Operations[api.Key(body.Key())]; ok {
			o.Fail(body, why)
		}
	}
}

// Waits counts what clients wait for.
func (l *Log) Waits() []env.Waiting {
	return []env.Waiting{{Count: len(l.deferredReplies), What: "responses waiting for a metadata commit"}}
}

// Owns reports whether a deadline is that of something which waits here.
func (l *Log) Owns(key env.TimerKey) bool {
	switch key.Kind {
	case env.TimerReply:
		return slices.ContainsFunc(l.deferredReplies, func(p deferredReply) bool { return p.id == key.ID })
	case env.TimerFollow:
		return slices.ContainsFunc(l.delayedFetches, func(w *delayedFetch) bool { return w.id == key.ID })
	}
	return false
}
