package replica

import (
	"math"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// NoHold is the HoldLimit of a replica that keeps no records for an Iceberg table.
const NoHold record.Offset = math.MaxInt64

// tableHold keeps retention and compaction from passing the offsets of an Iceberg table (design record 109).
type tableHold struct {
	table string        // empty if no table is written
	next  record.Offset // the first offset that the table lacks; 0 while that is unknown or the table is stopped
}

// configureHold holds the whole log when its topic gets a new table.
func (l *Logs) configureHold(rep *Replica) {
	table := config.IcebergTableOf(rep.Topic, config.Entries(l.Committed, image.ResourceTopic, rep.Topic)).Name
	if rep.readOnly {
		table = ""
	}
	if table != rep.hold.table {
		rep.hold = tableHold{table: table}
	}
}

// OnTableHold sets the limits of a topic's replicas. A limit falls if the table is rolled back or stopped.
func (l *Logs) OnTableHold(h *contract.TableHold) {
	t, ok := l.Committed.TopicByID(h.Topic)
	if !ok {
		return
	}
	for i := range t.Partitions {
		rep := l.Replicas[stream.ID{Topic: t.ID, Partition: int32(i)}]
		if rep == nil || rep.hold.table != h.Table {
			continue
		}
		var next record.Offset
		if i < len(h.Next) {
			next = min(h.Next[i], rep.HighWatermark()) // an unclean election can reuse later offsets
		}
		if next < rep.hold.next {
			l.DiscardCleaning(rep.ID)
		}
		rep.hold.next = next
	}
}

// HoldFrom lowers the limit after a truncation, because the table lacks the records that reuse the offsets.
func (r *Replica) HoldFrom(offset record.Offset) { r.hold.next = min(r.hold.next, offset) }

// EndsHold reports whether a file system is 90% full. total is 0 if its size is unknown.
func EndsHold(free, total int64) bool { return total > 0 && free <= total/10 }

// HoldLimit returns the offset from which retention and compaction must keep a replica's records, or NoHold.
func (l *Logs) HoldLimit(rep *Replica) record.Offset {
	if rep.hold.table == "" {
		return NoHold
	}
	d := &l.logdir.Dirs[rep.Dir]
	if !EndsHold(d.Free, d.Total) {
		return rep.hold.next
	}
	if l.Now.Mono >= l.nextHoldWarning {
		l.nextHoldWarning = l.Now.Mono + blockedWarningMs*1_000_000
		l.Note(contract.NoteHoldEnded, env.Text("path", d.Path), env.Number("free", d.Free))
	}
	return NoHold
}

// HeldBytes returns the size of the local segments that only the hold keeps from retention or compaction.
func (l *Logs) HeldBytes(rep *Replica) (bytes int64) {
	if d := &l.logdir.Dirs[rep.Dir]; rep.hold.table == "" || EndsHold(d.Free, d.Total) {
		return 0
	}
	due := rep.Expired(rep.Retention, l.Now.Wall, rep.HighWatermark())
	if rep.Compaction.On {
		due = max(due, rep.Dirty(rep.Compaction, rep.Cleaned, rep.LastStable(), l.Now.Wall).To)
	}
	segments, end := rep.Segments(), rep.Ends.Log
	for i := len(segments) - 1; i >= 0 && end > rep.hold.next; i-- {
		if end <= due {
			bytes += int64(segments[i].Size)
		}
		end = segments[i].Base
	}
	return bytes
}
