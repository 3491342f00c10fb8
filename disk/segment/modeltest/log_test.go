package modeltest

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
)

// entry is one record.
type entry struct {
	offset     record.Offset
	timestamp  record.UnixMillis
	key, value []byte
	mayGo      bool // a compaction was allowed to remove it
	mustGo     bool // a compaction that had to remove it has completed
}

// batch is a batch as it was appended.
type batch struct {
	record.Batch
	entries []entry

	cleaned     bool              // a compaction may have rewritten it
	headerMayGo bool              // a compaction was allowed to remove all of it
	horizon     record.UnixMillis // the earliest delete horizon that a compaction may have set, or 0
}

func (b *batch) transactional() bool { return b.Attributes&record.AttrTransactional != 0 }

// history is the reference model of a log: its batches, including those that retention or compaction has removed.
type history struct {
	origin    record.Offset    // where the log began, or was last emptied
	inherited []producer.Entry // the producers at origin
	batches   []*batch
	end       record.Offset
}

// below returns the history that is left after a truncation.
func (h history) below(end record.Offset) history {
	n := h.find(end)
	h.batches, h.end = h.batches[:n:n], end
	return h
}

// find returns the index of the first batch that ends after an offset.
func (h *history) find(offset record.Offset) int {
	i, _ := slices.BinarySearchFunc(h.batches, offset, func(b *batch, offset record.Offset) int {
		return int(b.LastOffset() - offset)
	})
	return i
}

// within returns the batches that overlap a range of offsets.
func (h *history) within(from, to record.Offset) []*batch {
	i := h.find(from)
	n := i
	for n < len(h.batches) && h.batches[n].BaseOffset < to && from < to {
		n++
	}
	return h.batches[i:n]
}

// outcome returns the marker that ends the transaction of a data batch, or nil.
func (h *history) outcome(b *batch) (marker *batch, aborted bool) {
	if !b.transactional() || b.Control() {
		return nil, false
	}
	for _, later := range h.batches[h.find(b.BaseOffset):] {
		if later.Control() && later.ProducerID == b.ProducerID {
			m, _ := later.Marker()
			return later, !m.Commit
		}
	}
	return nil, false
}

// producers returns the producer state that results from the history.
func (h *history) producers() []producer.Entry {
	var state producer.State
	state.Restore(h.inherited, 0)
	for _, b := range h.batches {
		state.Appended(&b.Batch, 0)
	}
	return state.Entries()
}

type phase int

const (
	creating phase = iota
	open
	deleting
	deleted
)

// log is one partition: its history, what the disk has promised about it, and the state that the core would have.
type log struct {
	id        stream.ID
	topic     string
	dir       stream.DirID
	phase     phase
	syncs     bool
	compacted bool
	usesTxns  bool
	returns   bool // its deletion allows a new log with the same ID

	history
	// former has the histories that a power loss may bring back, because nothing was synced since a recovery replaced
	// them.
	former      []history
	formerStart record.Offset // the maxStart that applies to them
	// cut is the truncation in progress. The history changes when it completes.
	cut *contract.DiskOp

	start     record.Offset // clients read from here
	maxStart  record.Offset // no recovery may report a later log start
	minStart  record.Offset // nor an earlier one
	written   record.Offset // readable
	inFile    record.Offset // survives a process crash
	durable   record.Offset // survives a power loss
	syncedTo  record.Offset // must become durable
	cleanedTo record.Offset // compactions have covered the offsets below
	// mayForget is the offset below which the producer state may be incomplete.
	mayForget   record.Offset
	badSnapshot record.Offset // the offset of a damaged producer snapshot, or 0
	harm        harm
	changed     bool // since the last check
	// voidsEntries is set once a truncation, a move or a deletion has invalidated entries with its ID in a journal.
	voidsEntries  bool
	hasFilesAside bool        // of an earlier history
	earlier       []savedFile // the files before a compaction, unless the log was truncated since

	core        stream.Log
	generation  stream.Generation
	epoch       record.Epoch
	state       producer.State
	lost        []contract.OffsetRange // reported by recovery
	found       *contract.OffsetRange  // reported by a reader
	checkpoints checkpoints            // to be stored
	storedStart record.Offset          // a log start that the checkpoint file is known to have
	floor       record.Offset          // the stored recovery point or high watermark, whichever is higher
	inFlight    int                    // operations
	deferred    []record.Offset        // the base offsets of the appends that may stay in memory
}

func (l *log) String() string {
	return fmt.Sprintf("%s (%x) [%d,%d)", l.topic, l.id.Topic[14:], l.start, l.end)
}

// isLost reports whether recovery has reported an offset of a range as lost.
func (l *log) isLost(from, to record.Offset) bool {
	return slices.ContainsFunc(l.lost, func(r contract.OffsetRange) bool { return r.From < to && from < r.To })
}

// readable narrows a range as the core does: it skips the lost offsets at its start, and ends before the next ones.
func (l *log) readable(from, limit record.Offset) (record.Offset, record.Offset) {
	for _, r := range l.lost {
		if r.From <= from && from < r.To {
			from = r.To
		} else if r.From > from {
			return from, min(limit, r.From)
		}
	}
	return from, limit
}

// segmentEnd returns the offset at which the core's segment i ends.
func (l *log) segmentEnd(i int) record.Offset {
	if segments := l.core.Segments(); i+1 < len(segments) {
		return segments[i+1].Base
	}
	return l.end
}
