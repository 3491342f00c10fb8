package workload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// churning makes a topic, produces a little to it and deletes it, again and again under one name, so that folders go while they are written and
// synced.
type churning struct {
	pacing
	c      *Client
	line   *Line
	there  bool        // believed
	id     record.UUID // of the topic; zero: not known
	sure   bool        // the belief rests on an answer, and nothing was asked since whose answer was lost
	left   int         // batches to produce before it is deleted
	rounds int
	trim   trimming

	recreation *recreationFault // nil in most runs

	builder record.Builder
	// A request whose answer was lost may still reach the core behind later ones of other connections, as long as the process lives that was to get it.
	asked, doubt uint32 // lives of the process that the last request went to, and of the last whose answer was lost
	trims        uint32 // likewise of the last DeleteRecords: it names no topic id, and may hit a later one of the name
}

func (r *churning) Poll(now Time) kmsg.Request {
	r.asked = r.line.Ch.Life
	if r.waits(now) || r.c.W.Phase != cluster.PhaseSafety || r.rounds >= r.c.opt.Churn {
		return nil
	}
	switch {
	case !r.there:
		r.busy = true
		return r.create()
	case r.left > 0:
		r.busy = true
		return r.produce()
	case r.trim.steps > 0:
		r.busy, r.trim.busy, r.trim.stale = true, true, r.trim.stale || r.brokerLags()
		return r.trim.request(&r.c.RNG, r.c.opt.TimeoutMs)
	}
	r.busy = true
	return r.remove()
}

// brokerLags reports whether the client's broker may still serve an earlier topic of the same name.
func (r *churning) brokerLags() bool {
	w, p := r.c.W, r.line.Ch.Node.P
	if w.Alone() {
		return false
	}
	newest, exists := w.Newest.Topic(cluster.ChurnTopic)
	if !exists || p == nil || p.View.Image == nil {
		return true
	}
	_, known := p.View.Image.TopicByID(newest.ID)
	return !known
}

// remove deletes the topic, every second one by its id, if that is known (KIP-516).
func (r *churning) remove() kmsg.Request {
	if r.id != (record.UUID{}) && r.rounds%4 == 1 {
		return requests.Version(6, requests.DeleteTopic(r.id, r.c.opt.TimeoutMs))
	}
	return &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: r.c.opt.TimeoutMs,
		TopicNames: []string{cluster.ChurnTopic}}
}

func (r *churning) create() kmsg.Request {
	r.id = record.UUID{}
	configs := []string{"internal.segment.bytes", "300"}
	if r.recreation != nil {
		configs = r.recreation.configs()
	}
	return requests.Version(7, requests.CreateTopic(cluster.ChurnTopic, 1, 1, r.c.opt.TimeoutMs, configs...))
}

func (r *churning) Answered(_ kmsg.Request, resp kmsg.Response) {
	r.busy, r.trim.busy = false, false
	switch a := resp.(type) {
	case *kmsg.CreateTopicsResponse:
		r.id = a.Topics[0].TopicID
		r.settled(true, errcode.Code(a.Topics[0].ErrorCode), errcode.TopicAlreadyExists)
	case *kmsg.DeleteTopicsResponse:
		gone := errcode.UnknownTopicOrPartition
		if a.Topics[0].Topic == nil { // asked for by its id
			gone = errcode.UnknownTopicID
		}
		r.settled(false, errcode.Code(a.Topics[0].ErrorCode), gone)
	case *kmsg.DeleteRecordsResponse:
		r.trim.deleted(&a.Topics[0].Partitions[0])
		r.nextAt = r.c.W.Now + Millisecond
	case *kmsg.ListOffsetsResponse:
		r.nextAt = r.c.W.Now + Millisecond
		if found := r.trim.listed(&a.Topics[0].Partitions[0]); found != "" && r.sure && !r.trim.stale &&
			r.line.Ch.Life > max(r.doubt, r.trims) {
			r.c.W.Fail(cluster.Correctness, "start", found)
		}
	case *kmsg.ProduceResponse:
		switch p := &a.Topics[0].Partitions[0]; errcode.Code(p.ErrorCode) {
		case errcode.None:
			if r.left--; r.left == 0 && r.recreation != nil {
				r.recreation.onTopicFilled()
			}
			r.trim.end = max(r.trim.end, record.Offset(p.BaseOffset)+1)
		case errcode.UnknownTopicOrPartition, errcode.NotLeaderOrFollower, errcode.RequestTimedOut, errcode.KafkaStorageError:
			r.nextAt = r.c.W.Now + 100*Millisecond
		default:
			r.c.W.Fail(cluster.Correctness, "churn",
				fmt.Sprintf("a batch was rejected with a non-retriable error: %v", errcode.Code(p.ErrorCode)))
		}
	}
}

// produce is one record in a batch of its own.
func (r *churning) produce() kmsg.Request {
	r.builder.Reset(record.PlainSpec(record.Attributes(record.CodecNone)))
	r.builder.Append(scenario.WallBase, nil, make([]byte, r.c.RNG.IntN(300)), nil)
	b, err := r.builder.Build(nil)
	if err != nil {
		panic("invariant: cannot build a batch: " + err.Error())
	}
	return requests.Version(8, requests.Produce(cluster.ChurnTopic, 0, 1, r.c.opt.TimeoutMs, b.Data))
}

// settled takes the answer to Create (there) or Delete. already is the code that says it was so before.
func (r *churning) settled(there bool, code, already errcode.Code) {
	w := r.c.W
	switch code {
	case errcode.None, already:
		r.there, r.sure = there, r.line.Ch.Life > r.doubt
		if r.rounds++; there {
			r.begin()
		}
	case errcode.RequestTimedOut, errcode.NotController: // it was appended and may yet commit, before whatever is asked next
		r.sure = false
		r.nextAt = w.Now + 50*Millisecond
	}
}

// begin gives a new topic what it is to get.
func (r *churning) begin() {
	rng := &r.c.RNG
	if r.left = rng.IntN(5); r.recreation != nil {
		r.left += journaledBatches
	}
	r.trim = trimming{topic: cluster.ChurnTopic, steps: rng.IntN(5), loose: r.c.W.Opt.Retains}
}

func (r *churning) Lost() {
	if r.busy && (!r.there || r.left == 0 && !r.trim.busy) {
		r.sure, r.doubt = false, r.asked // it may have come to pass, and may yet
	}
	if r.trim.busy {
		r.trims = r.asked
	}
	r.busy, r.trim.busy = false, false
}
