package sharecheck

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
)

// This file gives the reference model the facts about a partition leader on which its responses depend.

// failure is a failed read or write of share state, with the error that the leader may pass on to consumers.
type failure struct {
	partition *partition
	at        clock.Time
	code      errcode.Code
}

// leader returns the state that a process has loaded for a share partition, or nil.
func (c *Checker) leader(proc *process, group string, id stream.ID) *leaderState {
	if id.Topic != c.TopicID || id.Partition < 0 || id.Partition >= c.rules.Partitions || !c.tracks(group) {
		return nil
	}
	return proc.leaders[c.partition(group, id.Partition)]
}

// known reports whether the leader has exactly the state that the checker has tracked.
func (l *leaderState) known() bool {
	return l.start >= 0 && !l.reloaded && l.generation.live() && !l.superseded()
}

// followCall records what a leader learns from the end of a read or a write. The response is nil if there was none.
func (c *Checker) followCall(proc *process, request kmsg.Request, response kmsg.Response) {
	succeeded := func(p *partition, got int16) bool {
		code, l := errcode.Code(got), proc.leaders[p]
		switch code {
		case errcode.None:
			return true
		case errcode.FencedLeaderEpoch, errcode.FencedStateEpoch:
			code = errcode.NotLeaderOrFollower
		case errcode.InvalidRequest:
			code = errcode.UnknownServerError
		case errcode.UnknownTopicOrPartition:
		default:
			code = errcode.CoordinatorNotAvailable
		}
		if proc.failures = append(proc.failures, failure{p, c.now, code}); l != nil {
			l.reloaded = l.reloaded || code != errcode.CoordinatorNotAvailable
		}
		return false
	}
	codes := map[int32]int16{}
	switch resp := response.(type) {
	case *kmsg.ReadShareGroupStateResponse:
		for _, r := range resp.Topics[0].Partitions {
			succeeded(c.partition(request.(*kmsg.ReadShareGroupStateRequest).GroupID, r.Partition), r.ErrorCode)
		}
	case *kmsg.WriteShareGroupStateResponse:
		for _, r := range resp.Topics[0].Partitions {
			codes[r.Partition] = r.ErrorCode
		}
	case nil:
		proc.failures = append(proc.failures, failure{nil, c.now, errcode.CoordinatorNotAvailable})
		return
	}
	if req, ok := request.(*kmsg.WriteShareGroupStateRequest); ok {
		for _, w := range req.Topics[0].Partitions {
			p := c.partition(req.GroupID, w.Partition)
			if l := proc.leaders[p]; succeeded(p, codes[w.Partition]) && l != nil && l.epoch == w.LeaderEpoch {
				l.confirm(&w, c.now)
			}
		}
	}
}

func (l *leaderState) confirm(w *kmsg.WriteShareGroupStateRequestTopicPartition, now clock.Time) {
	l.start = w.StartOffset
	for _, b := range w.StateBatches {
		for o := b.FirstOffset; o <= b.LastOffset; o++ {
			if held := l.locks[o]; held != nil && held.count == b.DeliveryCount && held.storedAt == 0 {
				held.storedAt = now
			}
		}
	}
}

// Failed reports whether a node's request to the share coordinator has failed since a time, in a way that explains an
// error of a share partition.
func (c *Checker) Failed(node record.NodeID, group string, index int32, since clock.Time, code errcode.Code) bool {
	return slices.ContainsFunc(c.processes[node].failures, func(f failure) bool {
		p := f.partition
		return f.at >= since && f.code == code && (p == nil || p.group.ID == group && p.source.index == index)
	})
}

// Calling reports whether a node waits for a share coordinator, or may be waiting to repeat a request.
func (c *Checker) Calling(node record.NodeID, backoff clock.Time) bool {
	proc := c.processes[node]
	return len(proc.calls) > 0 || len(proc.failures) > 0 && c.now <= proc.failures[len(proc.failures)-1].at+backoff
}

// Deliverable returns the leader epoch for which a node has loaded a share partition, or -1 if the checker does not
// know the state. It also reports whether the node can certainly deliver a record. The log starts at the offset start,
// and end returns its end for an isolation level.
func (c *Checker) Deliverable(node record.NodeID, group string, id stream.ID, start int64, end func(int8) int64,
) (epoch int32, found bool) {
	l := c.leader(c.processes[node], group, id)
	if l == nil || !l.known() {
		return -1, false
	}
	g, s, isolation := l.partition.group, l.partition.source, int8(0)
	if g.ReadCommitted {
		isolation = 1
	}
	// A delivery delay follows the wall clock, which may have jumped since the leader set its timer.
	for o, to := max(start, l.start), min(end(isolation), s.end(), l.start+g.Window); o < to && g.Delay == 0; o++ {
		if c.deliverable(l, o) {
			return l.epoch, true
		}
	}
	return l.epoch, false
}

// deliverable reports whether a record that the leader has in its log is certainly available.
func (c *Checker) deliverable(l *leaderState, offset int64) bool {
	g, s := l.partition.group, l.partition.source
	switch r, held := &s.records[offset], l.locks[offset]; {
	case r.control || r.aborted && g.ReadCommitted || l.generation.isUndeliverable(offset),
		c.rules.Compacted && (r.aborted || s.lastOfKey[r.key] > offset):
		return false
	case held == nil:
		return g.Backoff == 0 || l.loaded.at(offset).count == 0
	default:
		return held.storedAt != 0 && (g.Backoff == 0 || c.now > held.storedAt+g.BackoffMax)
	}
}
