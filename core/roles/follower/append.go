package follower

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/limit"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/fetcher"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

// fillGap appends batches without records over the offsets that a leader's log lacks before the
// next batch. No CRC covers an offset: were there a leap at the end of this log, a start would take
// it for damage.
func (f *Follower) fillGap(rep *replica.Replica, next *record.Batch) error {
	for rep.Ends.Log < next.BaseOffset {
		epoch := rep.Epochs.Latest()
		if epoch == record.NoEpoch {
			epoch = next.LeaderEpoch
		}
		gap := record.Gap(rep.Ends.Log, next.BaseOffset, epoch)
		if err := f.copyBatch(rep, &gap); err != nil {
			return err
		}
	}
	return nil
}

// Fetched takes the answer to a fetcher's fetch.
func (f *Follower) Fetched(from *fetcher.Fetcher, resp kmsg.Response) {
	if f.Stop != env.Serving {
		return // the logs are being closed: the checkpoints say where they end
	}
	f.resizeFetchers()
	inDir := f.logdir.Dirs[from.Dir].Replicas
	r, timer := f.replica.Fetchers.Answered(from, resp, inDir)
	f.setFetcherTimer(timer)
	if r == nil {
		return
	}
	first := true // no earlier partition of the response has records
	for i := range r.Topics {
		t := &r.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			rep, ok := f.replica.Replicas[stream.ID{Topic: t.TopicID, Partition: p.Partition}]
			if ok && f.replica.Fetchers.Counts(from, rep.Position()) {
				f.leader.Guard(rep, func() {
					if err := malformed(p.RecordBatches, first); err != nil {
						f.refuse(rep, err)
						f.progress(rep, p) // so that the throttle serves other partitions first
					} else {
						f.processPartitionData(rep, p)
					}
				})
			} else if ok && f.replica.Fetchers.Lags(from, rep.Position()) {
				f.leader.Guard(rep, func() { f.learnOffsets(rep, p) })
			}
			first = first && len(p.RecordBatches) == 0
		}
	}
	session := r.SessionID
	if f.Config.Limits.Chooses(limit.NewFetchSession, int64(f.Now.Mono)) {
		session = 0
	}
	f.replica.Fetchers.Continue(from, session, inDir)
}

// learnOffsets takes the high watermark and the log start from a response whose records the follower already has. The
// leader's session does not send these offsets again.
func (f *Follower) learnOffsets(rep *replica.Replica, p *kmsg.FetchResponseTopicPartition) {
	if p.ErrorCode != 0 || p.DivergingEpoch.EndOffset >= 0 {
		return
	}
	var facts partition.Facts
	rep.Learn(record.Offset(p.HighWatermark), &facts)
	f.leader.CompleteDelayed(rep, &facts)
	f.followStart(rep, record.Offset(p.LogStartOffset))
}

// processPartitionData takes the leader's answer for one partition.
func (f *Follower) processPartitionData(rep *replica.Replica, p *kmsg.FetchResponseTopicPartition) {
	switch code := errcode.Code(p.ErrorCode); {
	case code == errcode.OffsetOutOfRange && p.LogStartOffset > int64(rep.Ends.Log) &&
		f.keepsStart(rep, record.Offset(p.LogStartOffset)):
		f.delayFetch(rep)
	case code == errcode.OffsetOutOfRange && (p.LogStartOffset > int64(rep.Ends.Log) ||
		rep.Start == rep.Ends.Log && p.LogStartOffset >= 0 && p.LogStartOffset < int64(rep.Start)):
		// Or its log ends before this one, which is empty, so that no epoch tells where they part:
		// of a relaxed topic it may have lost records that were deleted here.
		f.truncate(rep, truncation{all: true, base: record.Offset(p.LogStartOffset)})
	case code == errcode.OffsetOutOfRange && rep.Epochs.Latest() > rep.Assigned().LeaderEpoch && len(rep.Lost) == 0:
		f.onEpochAhead(rep)
	case code == errcode.OffsetMovedToTieredStorage:
		f.remote.Moved(rep, record.Offset(p.LogStartOffset))
		f.delayFetch(rep)
	case leaderLags(code):
		f.retrySoon(rep)
	case code == errcode.CorruptMessage:
		f.onLeaderCorrupt(rep)
	case code != errcode.None || len(rep.Lost) > 0:
		// What is damaged is emptied when others do not count on it any more.
		f.delayFetch(rep)
	case p.DivergingEpoch.Epoch >= 0 && p.DivergingEpoch.EndOffset >= 0:
		f.truncateToDivergence(rep, record.Epoch(p.DivergingEpoch.Epoch), record.Offset(p.DivergingEpoch.EndOffset),
			record.Offset(p.LogStartOffset))
	default:
		if f.copyBatches(rep, p.RecordBatches, record.Offset(p.HighWatermark)); rep.Cutting() {
			return
		}
		var facts partition.Facts
		rep.Learn(record.Offset(p.HighWatermark), &facts)
		f.replica.MatchesLeader(rep)
		f.leader.CompleteDelayed(rep, &facts)
		f.followStart(rep, record.Offset(p.LogStartOffset))
		f.progress(rep, p)
	}
}

// copyBatches appends what the leader sent. What does not fit is not taken: the partition asks for
// it again, after a while. committed is the leader's high watermark.
func (f *Follower) copyBatches(rep *replica.Replica, bytes []byte, committed record.Offset) {
	f.trackProtection(rep, committed)
	if len(bytes) == 0 {
		return
	}
	it := record.StoredBatches(bytes)
	for it.Next() {
		b := it.Batch
		b.Frame = f.Frame
		if b.Legacy { // it states neither its first offset nor an epoch
			b.ExtendBack(rep.Ends.Log)
			b.LeaderEpoch = rep.Epochs.Latest()
		}
		var err error
		if !f.Sound {
			err = b.CheckCRC()
		}
		if err == nil {
			err = f.makeSpace(rep, &b)
		}
		if err == nil && !f.hasSpace(rep, &b) {
			err = fmt.Errorf("the log directory is nearly full: delete topics or add space")
		}
		if err == nil && f.mayMissTombstones(rep, &b) {
			f.recopyOutdated(rep)
			return
		}
		if err == nil && rep.BeginsWithin(&b) {
			f.restartAtBatch(rep, &b)
			return // what follows is asked for again
		}
		if err == nil {
			err = f.fillGap(rep, &b)
		}
		if err == nil {
			err = f.copyBatch(rep, &b)
		}
		if err != nil {
			f.refuse(rep, err)
			return
		}
		f.trackProtection(rep, committed)
	}
	f.replica.Fetchers.Advance(rep.Position())
}

// refuse logs why the follower does not append what the leader sent, and delays the partition's next fetch.
func (f *Follower) refuse(rep *replica.Replica, err error) {
	f.Note(contract.NoteFetchRefused, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
		env.Number("leader", rep.Assigned().Leader), env.Text("reason", err.Error()))
	f.replica.Fetchers.Advance(rep.Position())
	f.delayFetch(rep)
}

var errIncompleteBatch = errors.New("the length of the first batch is corrupt on the leader")

// malformed returns an error if fetched records do not begin with a batch. A leader may cut a batch short at a size
// limit, except in the first partition of a response that has records. Without a delay, such a partition would be
// fetched in a loop and use up the size limit of the others.
func malformed(records []byte, first bool) error {
	it := record.StoredBatches(records)
	switch {
	case len(records) == 0 || it.Next():
		return nil
	case it.Err() == nil && first:
		return errIncompleteBatch
	}
	return it.Err()
}

// hasSpace reports whether a batch may be copied. A replica that commits depend on may use the
// directory's reserve: it is in the ISR, or the ISR is too small without it.
func (f *Follower) hasSpace(rep *replica.Replica, b *record.Batch) bool {
	dir := &f.logdir.Dirs[rep.Dir]
	switch {
	case f.logdir.Fits(dir, b.Size):
		return true
	case !rep.InSync() && len(rep.Assigned().ISR) >= rep.MinISR():
		return false
	case b.Control() || config.InternalTopic(rep.Topic):
		return dir.Leaves(logdir.ControlCopyFloor, b.Size)
	}
	return dir.Leaves(logdir.CopyFloor, b.Size)
}

// copyBatch appends a batch as its leader has it. Its producer was checked there, and is remembered
// here: this replica may lead next.
func (f *Follower) copyBatch(rep *replica.Replica, b *record.Batch) error {
	rolled, err := rep.Accept(b, f.Now.Wall)
	if err != nil {
		return err
	}
	if rolled {
		f.replica.Roll(rep, b.BaseOffset)
	}
	f.replica.Appended(rep, b)
	return nil
}

// followStart moves the log start to where the leader's is, as far as this replica knows records to
// be committed.
func (f *Follower) followStart(rep *replica.Replica, start record.Offset) {
	if !f.keepsStart(rep, start) {
		f.replica.AdvanceStart(rep, min(start, rep.HighWatermark()))
	}
}

// truncateToDivergence truncates a log where it parts from the leader's, which begins at start.
func (f *Follower) truncateToDivergence(rep *replica.Replica, epoch record.Epoch, end, start record.Offset) {
	to, latest := rep.Parting(epoch, end), rep.Epochs.Latest()
	diverged := contract.OffsetRange{From: max(to, start), To: rep.Ends.Log}
	switch {
	case f.keepsCommitted(rep, max(to, start)):
	case end < rep.Start && to == rep.Start:
		// Its leader has lost records that were deleted here: the log begins there now, as Kafka's
		// truncateFullyAndStartAt has it.
		if rep.Pointer.Tiered { // the store lacks the records above the tier end, so this log needs them
			end = min(end, rep.Pointer.End)
		}
		f.truncate(rep, truncation{all: true, base: max(end, start), copy: diverged})
	case to < start && rep.Start < to && f.keepsStart(rep, start):
		f.delayFetch(rep)
	case to < start: // they part in what the leader has deleted, or nothing tells that they do not
		f.truncate(rep, truncation{all: true, base: start, copy: diverged})
	case to < rep.Ends.Log:
		f.truncate(rep, truncation{to: to, copy: diverged})
	default:
		// No record to cut. But an epoch in which this replica led, and wrote nothing, may stand at
		// the end (Kafka's truncateTo cuts it, too).
		if rep.Epochs.TruncateTo(rep.Ends.Log); rep.Epochs.Latest() < latest {
			f.replica.Fetchers.Advance(rep.Position())
		} else if rep.Start == rep.Ends.Log { // they part in what is deleted here, too
			f.truncate(rep, truncation{all: true, base: rep.Start})
		} else {
			f.delayFetch(rep) // the leader's answer does not fit
		}
	}
}
