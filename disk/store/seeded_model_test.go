package store

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/internal/testkit/seeded"
)

// The model of TestSeeded. The caller of each method holds storeHarness.mu, except where noted.

// logModel is what one log must contain. Each batch has one record.
type logModel struct {
	id            stream.ID
	topic         string
	dir           stream.DirID
	exists        bool
	generation    stream.Generation
	values        []string                   // by offset, after all issued operations
	valueHistory  map[record.Offset][]string // all values that an offset has had
	rolls         []record.Offset
	cleanlyClosed bool // a clean Close has made all values durable

	start, deletedTo, compactedTo record.Offset
	written, durable              record.Offset // as reported by the store
	syncRequested                 record.Offset // the store must report durability up to this offset

	unreported []replacement // truncations and swaps that are not yet reported, in order
	moving     *contract.Move
	compaction contract.JobID
	busy       bool // a compaction or move is in progress
	changes    int  // issued operations that remove or replace files
}

type replacement struct {
	kind   contract.EventKind
	offset record.Offset
}

func (l *logModel) end() record.Offset { return record.Offset(len(l.values)) }

// stable reports whether the log is on disk, and no truncation or swap is in progress.
func (l *logModel) stable() bool { return len(l.unreported) == 0 && l.written > 0 }

func (l *logModel) add(value string) {
	if l.valueHistory == nil {
		l.valueHistory = map[record.Offset][]string{}
	}
	l.valueHistory[l.end()] = append(l.valueHistory[l.end()], value)
	l.values = append(l.values, value)
}

func (l *logModel) shorten(to record.Offset) {
	l.generation++
	l.changes++
	l.values = l.values[:to]
	l.written, l.durable, l.syncRequested = min(l.written, to), min(l.durable, to), min(l.syncRequested, to)
	l.rolls = slices.DeleteFunc(l.rolls, func(base record.Offset) bool { return base >= to })
}

func (l *logModel) truncate(to record.Offset) {
	l.shorten(to)
	l.unreported = append(l.unreported, replacement{contract.EvTruncated, to})
}

func (l *logModel) forget() {
	l.shorten(0)
	l.exists, l.start, l.compactedTo = false, 0, 0
}

// slotModel is a small file that contains its version.
type slotModel struct {
	contract.Slot
	issued, stored uint64
	found          uint64 // version found by the last recovery; a power loss can still revert it
}

func (s *slotModel) recovered(text string) error {
	version, err := strconv.ParseUint(text, 10, 64)
	if text != "" && err != nil || version < s.stored || version > s.issued {
		return fmt.Errorf("the slot of directory %d contains %q, want %d to %d", s.Dir, text, s.stored, s.issued)
	}
	s.issued, s.found = version, version
	return nil
}

// faultInjected reports whether a disk fault has been injected, so that the store is allowed to fail.
func (w *storeHarness) faultInjected() bool {
	return w.dead || slices.ContainsFunc(w.disks, (*seeded.Disk).Failed)
}

func (w *storeHarness) expectSuccess(l *logModel, what string, code errcode.Code, why string) bool {
	if code != errcode.None && !w.faultInjected() {
		w.Errorf("%s: %s failed without a fault: %v: %s", l.topic, what, code, why)
	}
	return code == errcode.None
}

// observe checks one event and applies it to the model.
func (w *storeHarness) observe(ev *contract.Event) {
	switch {
	case ev.Kind == contract.EvSpace:
	case ev.Kind == contract.EvIOFailed:
		w.Logf("directory %d failed: %s", ev.Dir, ev.Reason)
		if w.failed = true; !w.faultInjected() {
			w.Errorf("directory %d failed without a fault: %s", ev.Dir, ev.Reason)
		} else if !w.dead {
			w.Count("failed directories")
		}
	case ev.Kind == contract.EvStored:
		w.Count("stored")
		s := w.slots[ev.Slot.Dir]
		if ev.Version <= s.stored || ev.Version > s.issued {
			w.Errorf("slot version %d is reported after %d, with %d issued", ev.Version, s.stored, s.issued)
		}
		s.stored = ev.Version
	case ev.Job != 0:
		if then := w.jobs[ev.Job]; then == nil {
			w.Errorf("job %d completed twice", ev.Job)
		} else if then(ev) {
			delete(w.jobs, ev.Job)
		}
	default:
		w.observeLog(w.log(ev.Stream), ev)
	}
}

func (w *storeHarness) observeLog(l *logModel, ev *contract.Event) {
	w.Logf("%s: event %s", l.topic, ev.Append(nil))
	current := ev.Generation == l.generation
	if current && ev.UpTo > l.end() {
		w.Errorf("%s: offset %d is reported, but the log ends at %d", l.topic, ev.UpTo, l.end())
	}
	switch {
	case ev.Kind == contract.EvWritten && current:
		l.written = max(l.written, ev.UpTo)
	case ev.Kind == contract.EvDurable && current:
		w.Count("durable")
		l.durable = max(l.durable, ev.UpTo)
	case ev.Kind == contract.EvTruncated:
		w.Count("truncated")
		if w.checkReplacementOrder(l, replacement{ev.Kind, ev.Opened.LogEnd}); current {
			l.written, l.durable = max(l.written, ev.Opened.LogEnd), max(l.durable, ev.Opened.LogEnd)
		}
	case ev.Kind == contract.EvSwapped:
		w.Count("swapped")
		base := ev.Swapped.Segment.Base
		if w.checkReplacementOrder(l, replacement{ev.Kind, base}); !w.stopping && l.exists && l.compactedTo > 0 {
			w.op(l, "forget", contract.DiskOp{Kind: contract.DiskForget, Base: base, To: ev.Swapped.Last})
		}
	case ev.Kind == contract.EvMoved && l.moving == nil:
		w.Errorf("%s: a move completed twice", l.topic)
	case ev.Kind == contract.EvMoved:
		m := *l.moving
		l.moving = nil
		if w.expectSuccess(l, "move", ev.Moved.Err, ev.Moved.Why) && !w.stopping {
			w.Count("moved")
			l.dir = m.Dir
			w.moveStep(l, m, contract.MoveClear, func() { l.busy, w.moveInProgress = false, false })
		}
	}
}

// checkReplacementOrder checks that truncations and swaps are reported in the order in which they were issued.
func (w *storeHarness) checkReplacementOrder(l *logModel, got replacement) {
	at := slices.Index(l.unreported, got)
	if at < 0 || at > 0 && !w.faultInjected() {
		w.Errorf("%s: %+v is reported, but the order of operations is %+v", l.topic, got, l.unreported)
	}
	l.unreported = l.unreported[at+1:]
}

// outstanding returns an error that describes work that the store has not completed. It acquires the lock itself.
func (w *storeHarness) outstanding() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.incomplete()
}

// incomplete returns an error if a completion is missing. After the store has reported a failure, only jobs must still
// complete.
func (w *storeHarness) incomplete() error {
	if len(w.jobs) > 0 {
		return fmt.Errorf("jobs %v have not completed", slices.Sorted(maps.Keys(w.jobs)))
	}
	if w.failed {
		return nil
	}
	for _, l := range w.logs {
		if l.written < l.end() || l.durable < l.syncRequested || len(l.unreported) > 0 || l.moving != nil {
			return fmt.Errorf("%s: written %d of %d, durable %d of %d, unreported %+v, move %v", l.topic, l.written,
				l.end(), l.durable, l.syncRequested, l.unreported, l.moving)
		}
	}
	for _, s := range w.slots {
		if max(s.stored, s.found) < s.issued {
			return fmt.Errorf("slot of directory %d: stored %d of %d", s.Dir, s.stored, s.issued)
		}
	}
	return nil
}

// checkAfterClose checks the state after Close.
func (w *storeHarness) checkAfterClose(err error) {
	if err != nil && !w.faultInjected() {
		w.Errorf("Close failed without a fault: %v", err)
	}
	if len(w.frames) > 0 {
		w.Errorf("frames %v were never released", slices.Sorted(maps.Keys(w.frames)))
	}
	for _, l := range w.logs {
		delete(w.jobs, l.compaction) // Close abandons compactions
	}
	w.failed = w.failed || w.dead || err != nil
	if err := w.incomplete(); err != nil {
		w.Errorf("after Close: %v", err)
	}
	for _, l := range w.logs {
		if l.cleanlyClosed = !w.failed; l.cleanlyClosed {
			l.durable = l.end()
		}
		l.unreported, l.moving, l.busy, l.rolls = nil, nil, false, nil
	}
}

// checkRecovered compares the logs that Open found with the model, and then updates the model to match them.
func (w *storeHarness) checkRecovered(found []Recovered) {
	for _, l := range w.logs {
		at := slices.IndexFunc(found, func(f Recovered) bool { return f.Stream == l.id })
		if at < 0 {
			if l.durable > 0 {
				w.Errorf("%s is gone, but was durable up to %d", l.topic, l.durable)
			}
			l.forget()
			continue
		}
		o := found[at].Opened
		w.Logf("%s: recovered %d to %d in directory %d", l.topic, o.LogStart, o.LogEnd, o.Dir)
		if o.LogEnd < l.durable || o.LogStart > l.deletedTo || len(o.Lost) > 0 || o.Damage != "" ||
			l.cleanlyClosed && (!l.exists || o.LogEnd != l.end()) {
			w.Errorf("%s: recovered %+v; durable %d, end %d, clean %v", l.topic, o, l.durable, l.end(), l.cleanlyClosed)
		}
		l.values = append(l.values, make([]string, max(0, o.LogEnd-l.end()))...)[:o.LogEnd]
		l.exists, l.dir, l.start, l.written = true, o.Dir, max(l.start, o.LogStart), o.LogEnd
		l.durable = min(l.durable, o.LogEnd)
		w.verify(l, l.start, l.durable)
		w.sync(l)
	}
	w.dropCopies(w.store.Futures())
}

func (w *storeHarness) log(id stream.ID) *logModel {
	return w.logs[slices.IndexFunc(w.logs, func(l *logModel) bool { return l.id == id })]
}

// dropCopies removes what interrupted moves have left.
func (w *storeHarness) dropCopies(left []contract.Future) {
	if len(left) > 0 {
		l := w.log(left[0].Stream)
		w.moveStep(l, contract.Move{Future: left[0], From: l.dir}, contract.MoveDrop, func() { w.dropCopies(left[1:]) })
	}
}

// verify reads a recovered log. Offsets below durable must have their latest values. At higher offsets, an interrupted
// truncation or deletion may have left earlier values.
func (w *storeHarness) verify(l *logModel, from, durable record.Offset) {
	if from >= l.end() {
		return
	}
	w.job(contract.Job{Kind: contract.JobLoad, Stream: l.id, From: from}, func(ev *contract.Event) bool {
		values := valuesOf(ev.Loaded.Bytes, from)
		if len(values) == 0 || from+record.Offset(len(values)) > l.end() {
			w.Errorf("%s: %d valid batches at the recovered offset %d: %v", l.topic, len(values), from, ev.Loaded.Err)
			return true
		}
		for _, value := range values {
			if from < durable && value != l.values[from] || !slices.Contains(l.valueHistory[from], value) {
				w.Errorf("%s: recovered %.8q at offset %d, want %.8q", l.topic, value, from, l.values[from])
			}
			w.Count("recovered records")
			l.values[from] = value
			from++
		}
		w.verify(l, from, durable)
		return true
	})
}
