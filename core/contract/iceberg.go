package contract

import "odradek/core/record"

// TableHold reports how much of a topic its Iceberg table has. It applies to the replicas that are open when it
// arrives, so the host repeats it.
type TableHold struct {
	Topic record.UUID
	Table string // the core ignores the event if the topic has another table by now
	// Next is the first offset that the table lacks, by partition. Partitions beyond its length are held entirely.
	Next []record.Offset
}

// NoteHoldEnded reports that a log directory is too full to keep records for Iceberg tables.
const NoteHoldEnded NoteKind = "iceberg-hold-ended"

func (h *TableHold) print(l *line) {
	l.word("TableHold")
	l.text("topic", h.Topic.String())
	l.text("table", h.Table)
	for _, next := range h.Next {
		l.num("next", int64(next))
	}
}
