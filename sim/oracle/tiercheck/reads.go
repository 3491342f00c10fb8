package tiercheck

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// Read is a consumer's request, together with the state of the log when the request was sent.
type Read struct {
	Log       *Log
	Offset    record.Offset
	Committed bool

	start, tierEnd, end record.Offset
}

// BeginRead is called when a consumer sends a request. The request must specify the current leader epoch.
func (c *Checker) BeginRead(l *Log, offset record.Offset, committed bool) Read {
	return Read{l, offset, committed, l.Start, l.Stored, l.End}
}

// mustMatchModel reports whether the response to a read must match the committed log up to an offset. After an unclean
// election it need not, because a deposed leader may still serve its own version. Call it last, because it counts the
// use of an exemption.
func (c *Checker) mustMatchModel(r *Read, to record.Offset) bool {
	return !c.exempt(r.Log.Forked() && (to > r.tierEnd || r.Log.Losses > 0), mark.ExemptForkedLog)
}

// CheckFetch checks a fetch response (oracle O1), and returns the offset after its last batch.
func (c *Checker) CheckFetch(r *Read, p *kmsg.FetchResponseTopicPartition) (next record.Offset) {
	l, code := r.Log, errcode.Code(p.ErrorCode)
	switch {
	case code == errcode.OffsetOutOfRange && r.Offset >= l.Start && r.Offset <= r.end &&
		c.mustMatchModel(r, r.Offset+1):
		c.fail("O1", l, "a fetch at offset %d failed with OFFSET_OUT_OF_RANGE, but the log has offsets %d to %d",
			r.Offset, l.Start, l.End)
	case code == errcode.CorruptMessage && !l.isLost(r.Offset, r.Offset+1):
		c.fail("O1", l, "a fetch at offset %d failed with CORRUPT_MESSAGE, but its object was never lost", r.Offset)
	case code == errcode.CorruptMessage:
		c.run.Reach(mark.TierLossReported)
	case code == errcode.None && p.DivergingEpoch.EndOffset >= 0 && c.mustMatchModel(r, r.Offset):
		c.fail("O1", l, "a fetch at offset %d reported that the log diverges at offset %d", r.Offset,
			p.DivergingEpoch.EndOffset)
	}
	next = r.Offset
	aborts, abortedNow := slices.Clone(p.AbortedTransactions), map[record.ProducerID]bool{}
	for it := record.Batches(p.RecordBatches); it.Next(); {
		got := &it.Batch
		b := l.Find(got.LeaderEpoch, got.NextOffset())
		switch {
		case b == nil || b.CRC != got.CRC || got.CheckCRC() != nil ||
			b.CommittedIn == 0 && !c.exempt(l.Forked(), mark.ExemptForkedLog):
			c.fail("O1", l, "a fetch returned a batch at offset %d that was never committed", got.BaseOffset)
			return next
		case got.BaseOffset > next || got.NextOffset() <= next:
			c.fail("O1", l, "a fetch returned the batch at offset %d where offset %d was due", got.BaseOffset, next)
		case l.EpochAt(b.BaseOffset) != b.LeaderEpoch && (b.Next <= l.IntactBelow || c.mustMatchModel(r, b.Next)):
			c.fail("O1", l, "the batch at offset %d has changed", got.BaseOffset)
		}
		next = b.Next
		// Apply the list of aborted transactions in the same way as clients do.
		aborts = slices.DeleteFunc(aborts, func(a kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
			if a.FirstOffset < int64(b.Next) {
				abortedNow[record.ProducerID(a.ProducerID)] = true
			}
			return a.FirstOffset < int64(b.Next)
		})
		if b.Decides == oracle.TxnAborted {
			delete(abortedNow, b.ProducerID)
		}
		hidden := b.IsTransactional() && abortedNow[b.ProducerID]
		if !r.Committed || b.Control() {
			continue
		}
		o := l.decidedOutcome(b)
		if (o == oracle.TxnUndecided || hidden != (o == oracle.TxnAborted)) && c.mustMatchModel(r, b.Next) {
			c.fail("O1", l, "a read_committed fetch at offset %d treats the batch at offset %d as aborted=%t, but "+
				"its outcome is %d (0 open, 1 committed, 2 aborted)", r.Offset, b.BaseOffset, hidden, o)
		}
	}
	return next
}

// CheckTime checks the result of a ListOffsets request for a timestamp.
func (c *Checker) CheckTime(r *Read, time record.UnixMillis, p *kmsg.ListOffsetsResponseTopicPartition) {
	l, got := r.Log, record.Offset(p.Offset)
	if code := errcode.Code(p.ErrorCode); code == errcode.CorruptMessage && !l.isLost(0, l.End) {
		c.fail("O1", l, "a lookup by time failed with CORRUPT_MESSAGE, but no object was lost")
	}
	if p.ErrorCode != 0 || c.exempt(l.Forked(), mark.ExemptForkedLog) {
		return
	}
	for _, b := range l.Committed[l.IndexOf(r.start):] {
		for _, x := range b.Content {
			switch {
			case x.Offset == got && x.Time >= time && int64(x.Time) == p.Timestamp:
				return
			case x.Time >= time && x.Offset >= l.Start && x.Offset < r.end && (got < 0 || x.Offset < got):
				c.fail("O1", l, "a lookup of time %d returned offset %d, expected %d", time, got, x.Offset)
				return
			}
		}
		if b.Control() && b.BaseOffset == got && b.MaxTimestamp >= time {
			return
		}
	}
	if got >= r.start {
		c.fail("O1", l, "a lookup of time %d returned offset %d, whose record is earlier or lacks the timestamp %d",
			time, got, p.Timestamp)
	}
}

// CheckEpochEnd checks the response to OffsetForLeaderEpoch for the epoch of a committed offset, on a healthy cluster.
func (c *Checker) CheckEpochEnd(r *Read, p *kmsg.OffsetForLeaderEpochResponseTopicPartition) {
	l := r.Log
	epoch, want := l.EpochAt(r.Offset), l.End
	for _, b := range l.Committed[l.IndexOf(r.Offset):] {
		if b.LeaderEpoch != epoch {
			want = b.BaseOffset
			break
		}
	}
	if r.Offset >= l.Start && want < l.End && (record.Epoch(p.LeaderEpoch) != epoch || p.EndOffset != int64(want)) {
		c.fail("O1", l, "OffsetForLeaderEpoch says that epoch %d ends at offset %d, expected epoch %d and offset %d",
			p.LeaderEpoch, p.EndOffset, epoch, want)
	}
}

// TimeAt returns the timestamp of a committed offset's batch.
func (l *Log) TimeAt(offset record.Offset) record.UnixMillis {
	if i := l.IndexOf(offset); i < len(l.Committed) {
		return l.Committed[i].MaxTimestamp
	}
	return 0
}
