package replicarules

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// session identifies a follower's sequence of fetches. A request lists only the positions that have changed (KIP-227).
type session struct {
	leader record.NodeID
	lane   contract.Lane
}

// fetchPosition is what a follower has last told a leader about a partition.
type fetchPosition struct {
	epoch  record.Epoch
	offset record.Offset
}

// fetchResult is a partition in a response from the current leader, to a request in the current epoch.
type fetchResult struct {
	*kmsg.FetchResponseTopicPartition
	asked fetchPosition
}

func (f fetchResult) matches() bool { return f.ErrorCode == 0 && f.DivergingEpoch.EndOffset < 0 }

// skipsCommitted reports whether compaction has removed a committed record that the follower lacks.
func (f fetchResult) skipsCommitted() bool {
	next := f.asked.offset
	for it := record.StoredBatches(f.RecordBatches); next < record.Offset(f.HighWatermark) && it.Next(); {
		if next += record.Offset(it.Batch.Count); next < it.Batch.NextOffset() {
			return true
		}
	}
	return false
}

// followerState is what a follower has learned from its leaders.
type followerState struct {
	positions map[session]fetchPosition
	cut       allowedCut // by the latest response
	verified  bool       // since its last truncation, it has begun to compare its log with the object store
}

// allowedCut is the truncation that a response allows.
type allowedCut struct {
	diverges bool
	to       record.Offset // if diverges is set
	all      bool          // the log may start again at another offset
}

// checkFetch checks the partitions that a follower lists in a request.
func (c *Checker) checkFetch(call *contract.Call, req *kmsg.FetchRequest) {
	to := session{call.Node, call.Lane}
	c.fetches[call.ID] = to
	for _, t := range req.Topics {
		for i := range t.Partitions {
			p := &t.Partitions[i]
			r := c.replica(stream.ID{Topic: t.TopicID, Partition: p.Partition})
			at := fetchPosition{record.Epoch(p.CurrentLeaderEpoch), record.Offset(p.FetchOffset)}
			if r.positions == nil {
				r.positions = map[session]fetchPosition{}
			}
			r.positions[to] = at
			c.require(r, gaining(follower), r.ledBy(call.Node, at.epoch) && call.Node != c.node.ID,
				"it fetches from the leader, in the leader's epoch")
			c.require(r, losing(follower), r.is.Online && !r.is.Truncating,
				"it does not fetch while it is offline or truncates")
			c.require(r, gaining(follower), at.offset == r.is.End, "it fetches from its log end offset")
			c.require(r, gaining(inSync), r.is.Durable >= r.deferredEnd || call.Lane >= contract.LaneCatchUp ||
				!slices.Contains(r.view().Isr, c.node.ID), "it confirms no batch that a process crash can lose")
			c.require(r, gaining(follower), r.is.End == r.is.Start ||
				record.Epoch(p.LastFetchedEpoch) >= r.epochs.last(r.is.End), "it reports the last epoch of its log")
		}
	}
}

// receiveFetched collects the results on which a follower may act.
func (c *Checker) receiveFetched(from session, resp *kmsg.FetchResponse) {
	for _, t := range resp.Topics {
		for i := range t.Partitions {
			p := &t.Partitions[i]
			r := c.byID[stream.ID{Topic: t.TopicID, Partition: p.Partition}]
			if r == nil || r.was.Truncating {
				continue
			}
			if asked, ok := r.positions[from]; ok && r.ledBy(from.leader, asked.epoch) {
				c.results[r] = fetchResult{p, asked}
				r.cut = r.cutAllowedBy(c.results[r])
			}
		}
	}
}

func (r *replica) cutAllowedBy(f fetchResult) allowedCut {
	empty, leaderStart := r.was.Start == r.was.End, record.Offset(f.LogStartOffset)
	switch {
	case f.asked.offset != r.was.End:
	case f.ErrorCode == int16(errcode.OffsetOutOfRange):
		return allowedCut{all: empty || leaderStart > r.was.End}
	case f.matches():
		// The first batch of an empty log may begin below the log start offset.
		return allowedCut{all: empty || f.skipsCommitted()}
	case f.ErrorCode == 0:
		to := min(record.Offset(f.DivergingEpoch.EndOffset),
			r.epochs.end(record.Epoch(f.DivergingEpoch.Epoch), r.was.End))
		return allowedCut{diverges: true, to: max(to, r.was.Start), all: to <= r.was.Start || to < leaderStart}
	}
	return allowedCut{}
}

// checkCopy checks a batch that a follower appends.
func (c *Checker) checkCopy(r *replica, b *record.Batch) {
	if c.step.Event.Kind == contract.EvTruncated {
		c.require(r, gaining(follower), r.cut.all, "only a log that starts again keeps a batch during its truncation")
		return
	}
	if ev := c.step.Event; ev.Kind == contract.EvMended {
		c.require(r, gaining(follower), len(ev.Mended.Salvaged) > 0 && !r.was.Leading && !r.was.Damaged,
			"only an intact follower appends batches from its former segments")
		return
	}
	f, current := c.results[r]
	switch {
	case !current:
		c.fail(r, losing(follower), "it ignores the responses to the fetches of an earlier leader epoch")
	case !f.matches() || f.asked.offset != r.was.End:
		c.fail(r, gaining(follower), "it appends only where the leader has confirmed that the logs match")
	case b.LeaderEpoch > f.asked.epoch, b.BaseOffset > r.was.Start && b.LeaderEpoch < r.epochs.last(b.BaseOffset):
		c.fail(r, gaining(follower), "it rejects a batch of epoch %d, which is after the leader's epoch or before "+
			"the last epoch of the log", b.LeaderEpoch)
	}
}

// checkLearnedWatermark checks a follower whose high watermark has risen.
func (c *Checker) checkLearnedWatermark(r *replica) {
	f, current := c.results[r]
	c.require(r, gaining(follower), r.external ||
		current && f.matches() && r.is.HighWatermark <= record.Offset(f.HighWatermark),
		"it takes its high watermark from the current leader, once their logs match")
}

func (c *Checker) checkTruncation(r *replica, op *contract.DiskOp) {
	c.require(r, losing(leader), !r.is.Leading, "it resigns before it truncates")
	retained := max(r.is.Start, c.image.TierPointer(r.id.Topic, r.id.Partition).LogStart) < r.is.End
	c.require(r, gaining(follower), op.State == nil || op.Base < r.is.End || !retained || r.verified,
		"it restarts from the object store only after it has looked for its records there")
	r.verified = false
	switch {
	case r.external:
	case op.All: // A truncation continues if it has removed the batch with the log start offset.
		bounds, _ := c.image.Bounds(r.id)
		c.require(r, gaining(follower), r.cut.all || r.was.Damaged || r.is.Damaged || r.is.End < bounds.Start ||
			c.step.Event.Kind == contract.EvTruncated,
			"it discards its log only if that is corrupt, shares no record with the leader's log, or may have "+
				"missed tombstones")
	case !r.cut.diverges:
		c.fail(r, gaining(follower), "it truncates only if the current leader reports a diverging epoch")
	case op.To != r.cut.to:
		c.fail(r, gaining(follower), "it truncates to offset %d, where the diverging epoch first ends in one of the "+
			"logs, and not to %d", r.cut.to, op.To)
	}
}
