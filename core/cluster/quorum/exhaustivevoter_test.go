package quorum

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/internal/testkit/explore"
)

type event int

const (
	noEvent event = iota
	crash
	timeout
	silentTimeout // the requests that follow are lost
	stored        // quorum-state is on the disk
	synced        // the log is on the disk
)

// message is an event of one node, a request, or the response to the request with the same ID. A request that
// has failed has a nil response.
type message struct {
	from, to record.NodeID
	event    event
	id       uint64
	request  kmsg.Request
	response kmsg.Response
}

var events = func() (all [3][silentTimeout + 1]*message) {
	for id := range record.NodeID(3) {
		for e := range silentTimeout + 1 {
			all[id][e] = &message{from: id, to: id, event: e}
		}
	}
	return all
}()

func (m *message) String() string {
	switch {
	case m.request != nil:
		return fmt.Sprintf("%d to %d: %T", m.from, m.to, m.request)
	case m.event == noEvent:
		return fmt.Sprintf("%d to %d: %T", m.from, m.to, m.response)
	case m.event == stored:
		return fmt.Sprint(m.to, " has stored its state")
	}
	return fmt.Sprint(m.to, " has synced its log")
}

// voterActor connects a Quorum to messages and a disk, as core/cluster/metadata does. Only a timeout moves its
// clock.
type voterActor struct {
	self record.NodeID
	q    *Quorum
	now  int64

	log             string // the epoch of each record, as a digit
	synced          int
	state, unstored []byte

	calls   []Call
	callers map[uint64]record.NodeID // of the requests that have no response yet
	parked  [3]*message              // the fetch of each follower that waits for news
	sent    []message
}

func newVoterActor(id record.NodeID, log string) *voterActor {
	v := &voterActor{self: id, log: log, synced: len(log)}
	if log != "" {
		state := image.QuorumState{Epoch: 2, Leader: record.NoNode, Voted: record.NoNode}
		v.state = state.Append(nil)
	}
	return v
}

func (v *voterActor) Key() uint64 { return explore.Hash(v) }

func (v *voterActor) committed() string { return v.log[:v.q.HighWatermark()] }

func (v *voterActor) Receive(m *message) (sent []message) {
	switch {
	case m.event == crash:
		v.restart()
	case m.event == timeout || m.event == silentTimeout:
		v.timeout()
	case m.event == stored:
		if v.unstored != nil {
			v.state, v.unstored = v.unstored, nil
			v.do(func(f *Facts) { v.q.Stored(v.now, v.q.version, f) })
		}
	case m.event == synced:
		v.synced = len(v.log)
		v.do(func(f *Facts) { v.q.OnDurable(v.now, v.q.Generation, v.q.Ends.Log, f) })
	case m.request != nil:
		v.serve(m)
	default:
		if i := slices.IndexFunc(v.calls, func(c Call) bool { return callID(c) == m.id }); i >= 0 {
			call := v.calls[i]
			v.calls = slices.Delete(v.calls, i, i+1)
			v.do(func(f *Facts) { v.q.Answered(v.now, call, m.response, f) })
		}
	}
	for _, fetch := range v.parked {
		if fetch != nil {
			v.serveFetch(fetch, true)
		}
	}
	sent, v.sent = v.sent, nil
	return slices.DeleteFunc(sent, func(out message) bool { return m.event == silentTimeout && out.request != nil })
}

// callID depends only on the request, so that equal requests lead to equal states.
func callID(c Call) uint64 { return explore.Hash(c.To, c.Body) }

func (v *voterActor) restart() {
	*v = voterActor{self: v.self, log: v.log[:v.synced], state: v.state, callers: map[uint64]record.NodeID{}}
	cfg := Config{Self: v.self, Voters: []record.NodeID{0, 1, 2}, ElectionMs: 300, FetchMs: 600, BackoffMs: 200,
		RetryMs: 20, Limits: stream.RollLimits{Bytes: 1 << 20}}
	v.do(func(f *Facts) {
		var err error
		v.q, err = Boot(cfg, v.recover(), v.state, record.NoEpoch, prng.FromNumber(1, 1), 0, f)
		if err != nil {
			panic(err)
		}
	})
	v.do(func(f *Facts) { v.q.Loaded(v.now, f) })
}

// recover returns the log as the disk layer reports it after a start or a truncation.
func (v *voterActor) recover() stream.Log {
	v.synced = len(v.log)
	end := record.Offset(len(v.log))
	log := stream.NewLog(stream.Metadata, 0, 0, end, end, []stream.Segment{{}}, nil)
	for i, epoch := range v.log {
		log.Epochs.Assign(record.Epoch(epoch-'0'), record.Offset(i))
	}
	return log
}

// timeout fails the requests in flight, and lets time pass until the node asks for pre-votes.
func (v *voterActor) timeout() {
	for range 2 { // a leader resigns first
		calls := v.calls
		v.calls, v.sent = nil, slices.DeleteFunc(v.sent, func(m message) bool { return m.request != nil })
		for _, call := range calls {
			v.do(func(f *Facts) { v.q.Answered(v.now, call, nil, f) })
		}
		v.now += 10_000 * ms
		if v.do(func(f *Facts) { v.q.Timeout(v.now, f) }); v.q.Role() != Resigned {
			return
		}
	}
}

func (v *voterActor) serve(m *message) {
	if _, ok := m.request.(*kmsg.FetchRequest); ok {
		v.serveFetch(m, false)
		return
	}
	v.callers[m.id] = m.from
	v.do(func(f *Facts) {
		switch req := m.request.(type) {
		case *kmsg.VoteRequest:
			v.q.Vote(v.now, m.id, req, f)
		case *kmsg.BeginQuorumEpochRequest:
			v.q.BeginEpoch(v.now, m.id, req, f)
		}
	})
}

// serveFetch responds with one record at most, so that a follower can stop between any two.
func (v *voterActor) serveFetch(m *message, parked bool) {
	p := &m.request.(*kmsg.FetchRequest).Topics[0].Partitions[0]
	asked := Asked{Replica: m.from, Epoch: record.Epoch(p.CurrentLeaderEpoch), Offset: record.Offset(p.FetchOffset),
		LastEpoch: record.Epoch(p.LastFetchedEpoch)}
	if parked && v.q.Active() && !v.q.Behind(asked) {
		return
	}
	var verdict Verdict
	v.do(func(f *Facts) { verdict = v.q.Fetch(v.now, asked, nil, nil, f) })
	if v.parked[m.from] = nil; verdict.Err == errcode.None && !verdict.Now {
		v.parked[m.from] = m
		return
	}
	out := kmsg.NewFetchResponseTopicPartition()
	out.ErrorCode = int16(verdict.Err)
	out.CurrentLeader.LeaderID, out.CurrentLeader.LeaderEpoch = int32(v.q.LeaderID()), int32(v.q.Epoch())
	if verdict.Diverges {
		out.DivergingEpoch.Epoch, out.DivergingEpoch.EndOffset = int32(verdict.Epoch), int64(verdict.End)
	} else if verdict.Err == errcode.None {
		out.HighWatermark = int64(v.q.HighWatermark())
		out.RecordBatches = []byte(v.log[asked.Offset:min(int(asked.Offset)+1, len(v.log))])
		v.q.Told(asked)
	}
	v.sent = append(v.sent, message{from: v.self, to: m.from, id: m.id, response: &kmsg.FetchResponse{
		Topics: []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{out}}}}})
}

// do calls the Quorum, and carries out what it asks for.
func (v *voterActor) do(call func(*Facts)) {
	var f Facts
	call(&f)
	v.q.random = prng.FromNumber(1, 1) // the search chooses the timeouts
	if f.Store != nil {
		v.unstored = f.Store
		v.startWrite(stored)
	}
	if f.Cut {
		v.log = v.log[:f.To]
		v.q.NewGeneration()
		v.do(func(f *Facts) { v.q.Reopened(v.now, v.recover(), record.NoEpoch, f) })
	}
	for _, epoch := range f.Records {
		b := record.Batch{BaseOffset: v.q.Ends.Log, LeaderEpoch: record.Epoch(epoch - '0'), Count: 1}
		if _, err := v.q.Accept(&b); err != nil {
			panic(err)
		}
		v.write(b.LeaderEpoch)
	}
	if f.Began {
		v.q.Append(&record.Batch{Count: 1})
		v.write(v.q.Epoch())
	}
	v.q.Learn(&f)
	for _, c := range f.Calls {
		v.calls = append(v.calls, c)
		v.sent = append(v.sent, message{from: v.self, to: c.To, id: callID(c), request: c.Body})
	}
	for _, r := range f.Replies {
		if to, waits := v.callers[r.Token]; waits {
			delete(v.callers, r.Token)
			v.sent = append(v.sent, message{from: v.self, to: to, id: r.Token, response: r.Body})
		}
	}
}

func (v *voterActor) write(epoch record.Epoch) {
	v.log += string(rune('0' + epoch))
	v.q.OnWritten(v.q.Generation, v.q.Ends.Log)
	v.startWrite(synced)
}

func (v *voterActor) startWrite(done event) {
	if !slices.ContainsFunc(v.sent, func(m message) bool { return m.event == done }) {
		v.sent = append(v.sent, message{from: v.self, to: v.self, event: done})
	}
}
