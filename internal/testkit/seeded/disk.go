package seeded

import (
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// Fault is a failure of a disk.
type Fault string

// The faults that you can pass to Disk.Arm.
const (
	FailedCall Fault = "failed call" // any call that changes the disk fails once
	FailedSync Fault = "failed sync" // a sync fails once, and its data never reaches the disk
	ShortWrite Fault = "short write" // a write fails once, after writing some of its bytes
	NoSpace    Fault = "ENOSPC"      // files cannot grow any more
)

// Faults lists all disk faults.
var Faults = []Fault{FailedCall, FailedSync, ShortWrite, NoSpace}

// Disk wraps a memory.Disk for concurrent use. It delays every call, injects faults, and fails the run if a file is
// used after Close.
type Disk struct {
	run      *Run
	name     string
	slow     memory.OpKind // calls of this kind take ten times as long
	syncsAll bool

	mu              sync.Mutex
	memory          *memory.Disk
	open            map[any]string // files and mappings, with their paths
	pendingFault    Fault
	callsUntilFault int
	failed          bool
	lowOnSpace      bool
}

// NewDisk returns an empty disk.
func (r *Run) NewDisk(name string) *Disk {
	rng := r.Rand(name)
	d := &Disk{run: r, name: name, memory: memory.New(), open: map[any]string{}, syncsAll: rng.IntN(2) == 0,
		slow: Pick(rng, "", memory.OpSyncData, memory.OpSyncData, memory.OpSyncDir, memory.OpWrite, memory.OpRead)}
	d.memory.Before = d.inject
	return d
}

// Mount returns a file system handle for one process. It is valid until the next Crash or PowerLoss.
func (d *Disk) Mount() vfs.FS {
	d.mu.Lock()
	defer d.mu.Unlock()
	return &mount{d, d.memory.Mount()}
}

// Arm schedules a fault. The given number of calls to which the fault applies succeed first.
func (d *Disk) Arm(f Fault, after int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pendingFault, d.callsUntilFault = f, after
}

// Failed reports whether a fault was injected since the last power loss.
func (d *Disk) Failed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.failed
}

// SetScarce makes Free report that the disk is almost full. Writes still succeed.
func (d *Disk) SetScarce(scarce bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lowOnSpace = scarce
}

// Crash makes all further calls of the current process fail. The page cache survives.
func (d *Disk) Crash() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pendingFault = ""
	d.memory.Crash()
}

// PowerLoss is a Crash that loses some or all of the unsynced changes. It also ends all faults.
func (d *Disk) PowerLoss() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pendingFault, d.failed, d.lowOnSpace = "", false, false
	d.memory.SetQuota(-1)
	survivors := func(n int) int { return d.run.IntN(d.name+" power", n) }
	if survivors(2) == 0 {
		survivors = memory.NothingReaches
	}
	d.memory.PowerLoss(survivors)
}

// Leaks returns an error that names the files and mappings that are still open.
func (d *Disk) Leaks() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.open) == 0 {
		return nil
	}
	return fmt.Errorf("still open on %s: %q", d.name, slices.Sorted(maps.Values(d.open)))
}

// inject runs before each operation of the memory.Disk, with mu held.
func (d *Disk) inject(op memory.Op) error {
	applies := false
	switch op.Kind {
	case memory.OpWrite:
		applies = d.pendingFault != "" && d.pendingFault != FailedSync
	case memory.OpSyncData, memory.OpSyncDir, memory.OpSyncAll:
		applies = d.pendingFault == FailedSync || d.pendingFault == FailedCall
	case memory.OpCreate, memory.OpMkdir, memory.OpRename, memory.OpRemove, memory.OpTruncate:
		applies = d.pendingFault == FailedCall
	}
	if !applies {
		return nil
	}
	if d.callsUntilFault--; d.callsUntilFault >= 0 {
		return nil
	}
	fault := d.pendingFault
	d.pendingFault, d.failed = "", true
	d.run.Count("disk fault: " + string(fault))
	d.run.Logf("%s: %s at %s %s", d.name, fault, op.Kind, op.Path)
	switch fault {
	case ShortWrite:
		d.memory.FailWrite(op.Path, int64(d.run.IntN(d.name+" short write", int(op.Len)+1)))
	case NoSpace:
		d.memory.SetQuota(d.memory.Used() + op.Len/2)
	default:
		return errors.New("injected fault")
	}
	return nil
}

// call delays the caller before and after it runs an operation, so that other goroutines can run at both points.
func (d *Disk) call(kind memory.OpKind, path string, do func() error) error {
	seam := d.name + " " + string(kind) + " " + path
	if kind == "close" {
		seam = "close" // omit the path, because files are closed in map order
	}
	wait := d.run.latency(seam)
	if kind == d.slow {
		wait *= 10
	}
	holder := wait < time.Millisecond || mayHoldMutex()
	d.run.park(seam, wait/2, holder)
	d.mu.Lock()
	err := do()
	d.mu.Unlock()
	d.run.park(seam, wait/2, holder)
	return err
}

// lockFree lists the functions of disk/store that hold no mutex during disk calls, so timers may fire during those
// calls. A missing entry only reduces the interleavings that are explored. A wrong entry makes a run hang.
var lockFree = []string{"runSteps", "(*lane).storeStage", "(*lane).writebackStage"}

// mayHoldMutex reports whether the goroutine may hold a mutex, based on its innermost caller in disk/store.
func mayHoldMutex() bool {
	var pcs [24]uintptr
	frames := runtime.CallersFrames(pcs[:runtime.Callers(3, pcs[:])])
	for {
		frame, more := frames.Next()
		if name, ok := strings.CutPrefix(frame.Function, "odradek/disk/store."); ok {
			name, _, _ = strings.Cut(name, ".func")
			return !slices.Contains(lockFree, name)
		}
		writesTail := strings.HasSuffix(frame.Function, "/tail.(*File).WriteOut") // it holds the tail's mutex
		runsOnce := frame.Function == "sync.(*Once).doSlow"                       // other callers wait for its mutex
		if !more || writesTail || runsOnce || strings.HasPrefix(frame.Function, "odradek/net/") {
			return true
		}
	}
}
