// Package sharecheck checks the invariants H1 to H8 of share groups. It sees only the nodes' requests, responses and
// committed logs, and keeps a naive model with one entry for each offset. It uses none of the broker's share group
// code. Start reading at Checker.Observe.
package sharecheck

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/limit"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// The topics of the share workload.
const (
	SourceTopic     = "jobs"
	DeadLetterTopic = "dlq.jobs"
	stateTopic      = "__share_group_state"
)

var topics = []string{SourceTopic, DeadLetterTopic, stateTopic}

// Group is the configuration of a share group, which is fixed during a run.
type Group struct {
	ID            string
	Lock          clock.Time
	DeliveryLimit int16
	Window        int64
	OffsetReset   string
	ReadCommitted bool
	NoRenewal     bool

	DeadLetters, CopyRecords, DeadLettersRequired bool

	Backoff, BackoffMax, Delay clock.Time
	WindowUnfinished           bool
}

// Rules describe the share groups and topics of a run.
type Rules struct {
	Groups               []Group
	Partitions           int32
	DeadLetterPartitions int32
	Compacted            bool
	AddsPartition        bool // the source topic gets its last partition during the run
}

// Checker is the share group oracle. It orders its observations by event number.
type Checker struct {
	sharedLogs []stream.ID // the state logs that also have records of other groups

	run    oracle.Run
	rules  Rules
	codec  record.Codec
	now    clock.Time
	newest *image.Image // nil in a single-node cluster

	tracker    *oracle.Tracker
	logs       []*committedLog
	sources    []*source
	partitions []*partition
	processes  map[record.NodeID]*process
	resets     map[string]int // for each group, the number of requests that may discard its state

	// Limits scales the number of records of one batch that a fetch acquires at a time.
	Limits limit.Scale
	// TopicID is the ID of the source topic. Set it before the first share consumer starts.
	TopicID record.UUID
	// Arrived is the last request that a node has received.
	Arrived *Request
	// StoredWrites are the successful Write and Initialize requests.
	StoredWrites []contract.Call
	// LostWrites are the Write requests that ended without a response.
	LostWrites []contract.Call
}

// partition is a share partition: one group's view of one source partition.
type partition struct {
	group       *Group
	source      *source
	generations []*generation
	resets      int   // how often state with a start offset was discarded
	newestEpoch int32 // the highest leader epoch that has requested the state

	addedLate bool // the group had state of the topic before this partition was added

	stateLog   stream.ID
	snapshotAt record.Offset
}

func (p *partition) String() string {
	return fmt.Sprintf("group %s, %s-%d", p.group.ID, SourceTopic, p.source.index)
}

// process is what the checker knows about one run of a node.
type process struct {
	node     record.NodeID
	life     uint32
	calls    map[contract.CallID]sentCall
	requests map[requestID]*Request
	failures []failure
	sessions map[sessionID]contract.ConnID
	leaders  map[*partition]*leaderState
	tracked  map[stream.ID][]record.Offset // see followTransactions
}

type sentCall struct {
	contract.Call
	event     int64
	cancelled bool // the sender ignores a response that is already in transit
}

// New returns a checker.
func New(run oracle.Run, tracker *oracle.Tracker, rules Rules, codec record.Codec) *Checker {
	tracker.Follow(oracle.Lossless, topics...)
	c := &Checker{run: run, tracker: tracker, rules: rules, codec: codec, processes: map[record.NodeID]*process{},
		resets: map[string]int{}}
	for index := range rules.Partitions {
		s := &source{index: index, lastOfKey: map[string]int64{}, open: map[record.ProducerID]int64{}}
		c.sources = append(c.sources, s)
		for i := range rules.Groups {
			c.partitions = append(c.partitions, &partition{group: &rules.Groups[i], source: s})
		}
	}
	return c
}

// tracks reports whether workers use a group. The probers have their own group, which fetches no records.
func (c *Checker) tracks(group string) bool {
	return slices.ContainsFunc(c.rules.Groups, func(g Group) bool { return g.ID == group })
}

func (c *Checker) partition(group string, index int32) *partition {
	for _, p := range c.partitions {
		if p.group.ID == group && p.source.index == index {
			return p
		}
	}
	panic(fmt.Sprintf("a node refers to partition %d of share group %q, which no client uses", index, group))
}

func (c *Checker) fail(name string, p *partition, format string, args ...any) {
	c.run.Broken(name, p.String()+": "+fmt.Sprintf(format, args...))
}

// reachIf records the coverage mark m if reached is true, and returns reached. The mark stands for a rare state or for
// the use of an exemption.
func (c *Checker) reachIf(reached bool, m mark.Mark) bool {
	if reached {
		c.run.Reach(m)
	}
	return reached
}

// Observe checks one step of a node.
func (c *Checker) Observe(s *oracle.Step, now clock.Time, newest *image.Image) {
	c.now, c.newest = now, newest
	proc := c.processes[s.Node]
	if proc == nil || proc.life != s.Life {
		proc = &process{node: s.Node, life: s.Life, calls: map[contract.CallID]sentCall{},
			requests: map[requestID]*Request{}, sessions: map[sessionID]contract.ConnID{},
			leaders: map[*partition]*leaderState{}, tracked: map[stream.ID][]record.Offset{}}
		c.processes[s.Node] = proc
	}
	c.followLogs(s)
	proc.followTransactions(s)
	switch ev := s.Event; ev.Kind {
	case contract.EvRequest:
		c.onRequest(proc, ev.Request, s.Effects.Replies)
	case contract.EvConnClosed:
		for id, conn := range proc.sessions { // any order: sessions are independent
			if conn == ev.Conn {
				c.endSession(proc, id)
			}
		}
	case contract.EvAnswered:
		if call, ok := proc.calls[ev.Call]; ok {
			delete(proc.calls, ev.Call)
			c.onStateResponse(proc, call, ev.Answer)
		}
	}
	for i := range s.Effects.Replies {
		c.onReply(proc, s, &s.Effects.Replies[i])
	}
	for i := range s.Effects.Calls {
		c.onCall(proc, &s.Effects.Calls[i])
	}
	for _, cancel := range s.Effects.Cancels {
		if call, ok := proc.calls[cancel.ID]; ok {
			call.cancelled = true
			proc.calls[cancel.ID] = call
		}
	}
}

func (c *Checker) onCall(proc *process, call *contract.Call) {
	switch req := call.Body.(type) {
	case *kmsg.ReadShareGroupStateRequest:
		for _, t := range req.Topics {
			for _, r := range t.Partitions {
				p := c.partition(req.GroupID, r.Partition)
				p.newestEpoch = max(p.newestEpoch, r.LeaderEpoch)
			}
		}
	case *kmsg.WriteShareGroupStateRequest:
		for _, t := range req.Topics {
			for _, w := range t.Partitions {
				if l := proc.leaders[c.partition(req.GroupID, w.Partition)]; l != nil && l.epoch == w.LeaderEpoch {
					c.checkWrite(l, w.StateBatches)
				}
			}
		}
	case *kmsg.ReadShareGroupStateSummaryRequest, *kmsg.InitializeShareGroupStateRequest:
	default:
		return
	}
	proc.calls[call.ID] = sentCall{Call: *call, event: c.run.Event()}
}

// Unfinished describes a share partition that has unfinished records, or returns "" (oracle H8).
func (c *Checker) Unfinished() string {
	for _, p := range c.partitions {
		switch g := p.current(); {
		case g == nil:
			return p.String() + " is not initialized"
		case g.start < p.source.end():
			return fmt.Sprintf("%v has start offset %d, but the log ends at %d", p, g.start, p.source.end())
		}
	}
	return ""
}

// End returns the end of the committed records of a source partition.
func (c *Checker) End(partition int32) int64 { return c.sources[partition].end() }
