package iceberg

import (
	"context"
	"fmt"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/internal/services/iceberg/rows"
	"odradek/internal/services/iceberg/writer"
	"odradek/sim/oracle"
	"odradek/sim/oracle/tablecheck"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

// clonedLog is a copy of the topic in memory, with the same topic ID. It implements writer.Log.
type clonedLog struct {
	topic   writer.Topic
	batches [][]*oracle.Entry // by partition
}

// runClone writes to the table from a copy of the log that gets its own records. If the clone commits first, the
// cluster is in the same position as after a restore. The operator then resumes the table, or rolls it back.
func (r *run) runClone(script *workload.Script) {
	r.pause(script, 2)
	s, log, before := r.newSession(script, always), r.cloneLog(), r.newEngine(script)
	s.author = tablecheck.Clone
	config := s.config()
	config.Log = log
	w := writer.New(config)
	for range scenario.Between(s.Random(), 1, 3) {
		partition := s.Random().IntN(len(log.batches))
		for range scenario.Between(s.Random(), 1, 3) {
			e := log.add(partition, oracle.Record{Time: record.UnixMillis(r.now()), Key: "clone", Value: "clone"})
			r.check.Visible(stream.ID{Topic: log.topic.ID, Partition: int32(partition)}, e)
		}
		s.SleepUpTo(r.opt.Interval / 2)
		status := w.Cycle(context.Background())
		r.w.Note("table", fmt.Sprintf("the clone is %s %v %s", status.State, status.Partitions, status.Reason))
	}
	if before != nil && s.OneIn(3) {
		r.newEngine(script).rollBack(before.base.Current.ID)
	}
}

// cloneLog copies the committed batches up to the first open transaction.
func (r *run) cloneLog() *clonedLog {
	log := &clonedLog{topic: writer.Topic{ID: r.topic.ID, Compacted: r.compacted()}}
	for i := range r.topic.Partitions {
		var batches []*oracle.Entry
		var end int64
		for _, e := range r.w.Tracker.Log(stream.ID{Topic: r.topic.ID, Partition: int32(i)}, topicName).Committed {
			if e.Outcome == oracle.TxnUndecided && !e.Control() {
				break
			}
			batches, end = append(batches, e), int64(e.Next)
		}
		log.batches = append(log.batches, batches)
		log.topic.Partitions = append(log.topic.Partitions, writer.Partition{Stable: end, End: end})
	}
	return log
}

func (l *clonedLog) add(partition int, r oracle.Record) *oracle.Entry {
	p, batches := &l.topic.Partitions[partition], l.batches[partition]
	r.Offset = record.Offset(p.End)
	e := &oracle.Entry{Batch: record.Batch{BaseOffset: r.Offset}, Next: r.Offset + 1, Content: []oracle.Record{r},
		Outcome: oracle.TxnCommitted}
	if len(batches) > 0 {
		e.Prev = batches[len(batches)-1]
	}
	l.batches[partition], p.Stable, p.End = append(batches, e), p.End+1, p.End+1
	return e
}

func (l *clonedLog) Describe(context.Context) (writer.Topic, error) { return l.topic, nil }

func (l *clonedLog) Read(_ context.Context, from []writer.Position,
	each func(*rows.Record) error) ([]writer.Position, error) {
	next := slices.Clone(from)
	for i, at := range from {
		next[i].Offset = l.topic.Partitions[at.Partition].End
		for _, e := range l.batches[at.Partition] {
			for _, r := range e.Content {
				if e.Outcome != oracle.TxnCommitted || int64(r.Offset) < at.Offset {
					continue
				}
				out := &rows.Record{Partition: at.Partition, Offset: int64(r.Offset), Timestamp: int64(r.Time),
					Key: []byte(r.Key)}
				if !r.Tombstone {
					out.Value = []byte(r.Value)
				}
				if err := each(out); err != nil {
					return nil, err
				}
			}
		}
	}
	return next, nil
}
