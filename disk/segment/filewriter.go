package segment

import (
	"fmt"

	"odradek/core/contract"
	"odradek/core/record"
)

// fileWriter executes disk operations on the files of one log. It knows nothing of the journal, the group commits or
// the other logs, so a task can use it without the lock of the log directory. It collects what concerns them in
// changes, which its user must pass to Dir.takeOver.
type fileWriter struct {
	*dirFiles
	changes fileChanges

	// ownsName is false if the name of the log's directory belongs to another log. Only a missing log loses its name.
	ownsName bool
	// removesLater leaves the directory of a deleted log to the receiver of changes.doomed.
	removesLater bool
}

// fileChanges is everything that the Dir must learn from a fileWriter, apart from the log's logFiles.
type fileChanges struct {
	opened, gone []FileChange
	doomed       []string // directories of deleted logs that still have to be removed
	leftName     string   // the name that the log's directory no longer has, if any
	beside       int64    // by how much logFiles.beside has grown
	sync         syncNeed

	appended  bool
	sealed    bool // all files were synced, so the log does not depend on its journal entries
	removed   bool // the log no longer exists
	displaced bool // another process has removed or replaced the active segment
}

// syncNeed says why a log must be synced. Each value includes those before it.
type syncNeed uint8

const (
	needsNoSync     syncNeed = iota
	needsRound               // a Round must seal the segments before the active one
	needsDurability          // the core waits until everything that was written is durable
)

func (w *fileWriter) need(sync syncNeed) { w.changes.sync = max(w.changes.sync, sync) }

// apply executes operations in their order, and returns how many it has executed. It stops before an operation that
// waits for a Round. l is the zero value if the first operation creates the log. After an error, all operations count
// as executed.
func (w *fileWriter) apply(l *logFiles, ops []contract.DiskOp) (done int, events []contract.Event, err error) {
	for ; err == nil && done < len(ops); done++ {
		op := &ops[done]
		if l.waitsForSeal(op) || l.unsealed && op.Kind == contract.DiskMove {
			break
		}
		switch op.Kind {
		case contract.DiskCreate:
			if !l.exists() {
				err = w.create(l, op)
			}
		case contract.DiskAppend:
			err = w.gather(l, op)
		default:
			if err = w.flush(l); err == nil {
				events, err = w.execute(l, op, events)
			}
		}
	}
	if err == nil {
		err = w.flush(l)
	}
	if err != nil {
		return len(ops), nil, err
	}
	return done, l.reportWritten(events), nil
}

// execute executes an operation other than a creation, an append or the start of a swap. The log must have no gathered
// batches, and no journal entries that the operation invalidates.
func (w *fileWriter) execute(l *logFiles, op *contract.DiskOp, events []contract.Event) ([]contract.Event, error) {
	switch op.Kind {
	case contract.DiskSync:
		l.gen = op.Generation
		w.need(needsDurability)
	case contract.DiskCheckpoint:
		return events, w.checkpoint(l, op)
	case contract.DiskTruncate:
		ev, err := w.truncated(l, op)
		if err != nil {
			return events, err
		}
		return append(events, ev), nil
	case contract.DiskRoll:
		return events, w.rollTo(l, op)
	case contract.DiskSwap:
		err := w.dropCleaned(l)
		if err == nil && op.Sync {
			events = append(events, contract.Event{Kind: contract.EvSwapped, Stream: l.id, Generation: l.gen,
				Swapped: &contract.Swapped{Last: record.NoOffset}})
		}
		return events, err
	case contract.DiskForget:
		w.forgetReplaced(l, op.Base, op.To)
	case contract.DiskDelete:
		if op.Stray {
			return events, w.markStray(l)
		}
		if op.All {
			return events, w.deleteAll(l, op.Returns)
		}
		return events, w.deleteBelow(l, op.To, op.Kept)
	case contract.DiskMove: // A Handover moves the files afterwards.
	case contract.DiskPurge:
		return events, w.purge(l, op.To)
	default:
		return events, fmt.Errorf("%s: disk operation of unknown kind %d", l.folder, op.Kind)
	}
	return events, nil
}

// covered notes that all bytes of a log are synced.
func (w *fileWriter) covered(l *logFiles) {
	w.changes.beside -= l.beside
	l.beside = 0
}
