package modeltest

import (
	"errors"
	"path"
	"slices"
	"strings"

	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// faults is the state of the injection of crashes and errors.
type faults struct {
	left      int // the fault hits the file operation that brings this to 0; none is armed at 0
	kind      faultKind
	target    string // only operations on paths with this suffix count
	suspended bool   // the model itself is using the disk
	exiting   bool   // see exit

	lacksLabel  bool // a full disk has prevented the creation of a label
	needsReboot bool // a failed sync has dropped names that the page cache still shows
	// lostCache is set if the page cache was lost since the last complete recovery.
	lostCache bool
	// synced is set if nothing is pending, so that damage can be applied to a stopped node.
	synced bool
}

type faultKind int

const (
	crashFault faultKind = iota
	errorFault
)

func (w *world) armFault(*log) {
	w.faults.left = 1 + w.rng.IntN(pick(w.rng, 5, 20, 80))
	w.faults.kind = pick(w.rng, crashFault, crashFault, errorFault)
	w.faults.target = ""
	if w.oneIn(4) { // These files have few of all operations.
		w.faults.left, w.faults.kind = 1+w.rng.IntN(3), errorFault
		w.faults.target = pick(w.rng, journal.File, formats.SnapshotSuffix, "-checkpoint", formats.MetadataFile)
	}
}

func (w *world) beforeFileOperation(op memory.Op) error {
	f := &w.faults
	if f.suspended {
		return nil
	}
	if *traceFiles {
		w.Logf("      %s %s %s %d+%d", op.Kind, op.Path, op.To, op.Off, op.Len)
	}
	if f.left == 0 || !strings.HasSuffix(op.Path, f.target) {
		return nil
	}
	// A crash before a read equals one before the next change, so most reads do not count.
	isRead := slices.Contains([]memory.OpKind{memory.OpRead, memory.OpSize, memory.OpList, memory.OpOpen}, op.Kind)
	if isRead && (f.kind == crashFault || op.N%4 > 0) {
		return nil
	}
	if f.left--; f.left > 0 {
		return nil
	}
	w.Logf("fault at %s %s", op.Kind, op.Path)
	if f.kind == crashFault {
		w.crash(nil)
	}
	w.p.mustSurvive = false
	err := w.fail(op)
	w.p.faulted = true
	return err
}

// fail makes a file operation fail. A write may have a part of its effect, and a sync drops what it should have stored.
func (w *world) fail(op memory.Op) error {
	w.faults.needsReboot = w.faults.needsReboot || failureNeedsReboot(op)
	switch {
	case w.oneIn(2):
	case op.Kind == memory.OpWrite && w.oneIn(2), op.Kind == memory.OpCreate:
		w.faults.lacksLabel = w.faults.lacksLabel || formats.IsLabel(path.Base(op.Path))
		w.p.mustSurvive = !w.p.faulted && op.Path == w.root(0)+journal.File
		return vfs.ErrNoSpace
	case op.Kind == memory.OpWrite && op.Len > 0:
		w.disk.FailWrite(op.Path, w.rng.Int64N(op.Len))
		return nil
	}
	return errors.New("injected error")
}

// crash ends the process, and sometimes cuts the power too. It does not return.
func (w *world) crash(*log) { w.exit(w.faults.needsReboot || !w.oneIn(3)) }

func (w *world) exit(losesPower bool) {
	w.Logf("the process ends; power loss: %t", losesPower)
	if f := &w.faults; losesPower {
		w.disk.PowerLoss(pick(w.rng, w.rng.IntN, w.rng.IntN, w.rng.IntN, memory.NothingReaches))
		f.lostCache, f.needsReboot = true, false
	} else {
		w.disk.Crash()
	}
	w.p, w.faults.synced, w.faults.exiting = nil, losesPower, true
	panic(exit{})
}

// withoutFaults suspends the injection of faults until its result is called.
func (w *world) withoutFaults() (resume func()) {
	before := w.faults.suspended
	w.faults.suspended = true
	return func() { w.faults.suspended = before }
}

// removeJournal acts as a cleanup job. The node must replace the journal at its next check, and lose nothing.
func (w *world) removeJournal(l *log) {
	w.settle()
	path := w.root(l.dir) + pick(w.rng, journal.Folder, journal.Link, journal.Guard)
	if w.p.faulted || w.disk.FileAt(path) == (memory.FileID{}) {
		return
	}
	w.Logf("another process removes %s", path)
	defer w.withoutFaults()()
	w.must(w.disk.Unlink(path))
	w.tick(nil)
	w.settle()
}
