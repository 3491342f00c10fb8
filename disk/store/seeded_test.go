package store

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/segment/tail"
	"odradek/internal/testkit/seeded"
)

// seededTimeout is the virtual time within which the store must finish any work that it was given.
const seededTimeout = 2 * time.Minute

// TestSeeded runs the store on two directories through several restarts, and compares its events,
// its reads and its recovered logs with a model (design record 51).
func TestSeeded(t *testing.T) {
	seeded.Suite{Package: "./disk/store", Short: 10, Scenario: storeScenario,
		Reaches: []string{"durable", "truncated", "swapped", "moved", "stored", "pinned reads", "recovered records",
			"failed directories", "end: power loss", "end: close", "parallel: true", "parallel: false",
			"write-behind: true", "write-behind: false", "starts with a guarded journal"},
	}.Test(t)
}

// storeHarness drives the store in place of the broker's core. Like the real core, it also calls Do from Complete.
type storeHarness struct {
	*seeded.Run
	disks   []*seeded.Disk
	options segment.Options
	writers int
	tails   tail.Config // the budget is 0 without write-behind
	blocks  *poisonedMemory
	store   *Store
	readers sync.WaitGroup // holders of pins

	mu     sync.Mutex // never held during a call of the store that does I/O
	rng    *rand.Rand
	logs   []*logModel
	slots  []*slotModel
	frames map[record.FrameID][]byte
	jobs   map[contract.JobID]func(*contract.Event) (done bool)
	serial int // source of unique numbers

	// The following fields are reset at each restart.
	work           storeWork // not yet passed to Do
	callingDo      bool      // a goroutine is calling Do
	stopping       bool
	moveInProgress bool // a move is in progress; the core runs one step of all moves at a time
	dead           bool // the disks reject all calls
	failed         bool // a directory has reported a failure
}

type storeWork struct {
	ops    []contract.DiskOp
	stores []contract.Store
	jobs   []contract.Job
}

func storeScenario(r *seeded.Run) {
	w := &storeHarness{Run: r, rng: r.Rand("workload"), frames: map[record.FrameID][]byte{},
		jobs:  map[contract.JobID]func(*contract.Event) bool{},
		disks: []*seeded.Disk{r.NewDisk("dir0"), r.NewDisk("dir1")}}
	w.writers = seeded.Pick(r.Rand("writers"), 0, 0, 1, 3, 8)
	r.Count(fmt.Sprint("parallel: ", w.writers > 0))
	plan := r.Rand("plan")
	w.options = segment.Options{IndexBytes: 1 << 14, SealAbove: seeded.Pick[int64](plan, 0, 500, 10_000),
		SyncAllAbove: seeded.Pick(plan, 0, 2), JournalPart: seeded.Pick[int64](plan, 0, 0, 64<<10, -1)}
	w.drawWriteBehind(r.Rand("tails"))
	w.logs = []*logModel{{id: stream.Metadata, topic: "__cluster_metadata"}}
	for i := range seeded.Pick(plan, 1, 2, 3, 6, 20) {
		w.logs = append(w.logs, &logModel{id: sid(i), topic: fmt.Sprint("topic", i)})
	}
	w.slots = []*slotModel{{Slot: contract.Slot{Name: "slot"}}, {Slot: contract.Slot{Dir: 1, Name: "slot"}}}
	for range 3 {
		w.open()
		w.load(plan)
		w.end(seeded.Pick(plan, "power loss", "power loss", "crash", "close", "close"))
	}
	w.open()
	w.end("close")
}

// drawWriteBehind enables write-behind in two of three seeds, often with a budget and a journal that fill up.
func (w *storeHarness) drawWriteBehind(rng *rand.Rand) {
	enabled := rng.IntN(3) > 0
	if w.Count(fmt.Sprint("write-behind: ", enabled)); enabled {
		w.tails = tail.Config{Budget: seeded.Pick[int64](rng, 3000, 40_000, 1<<20), PageSize: 256, BlockSize: 32 << 10}
		w.options.JournalPart = seeded.Pick[int64](rng, 4<<10, 4<<10, 64<<10)
		w.options.JournalPerLog = seeded.Pick[int64](rng, 1, 0)
		w.options.OverlapCommits = rng.IntN(2) == 0
	}
}

// faults returns the disk faults that the store must handle. The simulated disk reports a failed sync to only one of a
// file's handles, whereas overlapping commits need it reported to both.
func (w *storeHarness) faults() []seeded.Fault {
	if w.options.OverlapCommits {
		return []seeded.Fault{seeded.FailedCall, seeded.ShortWrite, seeded.NoSpace}
	}
	return seeded.Faults
}

// checkWriteBehindEnded checks that a clean Close leaves neither a guarded journal nor memory.
func (w *storeHarness) checkWriteBehindEnded() {
	for i, d := range w.disks {
		if _, err := d.Mount().List(segment.JournalGuard); err == nil {
			w.Errorf("directory %d is still guarded after Close", i)
		}
	}
	if pool := w.options.Tails; pool.Used() != 0 || w.blocks.mapped.Load() != 0 {
		w.Errorf("%d bytes of tails and %d blocks are in use after Close", pool.Used(), w.blocks.mapped.Load())
	}
}

func (w *storeHarness) locked(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

// open starts a process and checks what it recovers.
func (w *storeHarness) open() {
	if w.tails.Budget > 0 {
		w.blocks = &poisonedMemory{}
		w.tails.Memory = w.blocks
		w.options.Tails = tail.NewPool(w.tails)
	}
	var dirs []*segment.Dir
	for i, d := range w.disks {
		if _, err := d.Mount().List(segment.JournalGuard); err == nil {
			w.Count("starts with a guarded journal")
		}
		dirs = append(dirs, segment.OpenDirWith(GuardRoot(d.Mount()), stream.DirID(i), w.options))
	}
	w.stopping, w.moveInProgress, w.dead, w.failed = false, false, false, false
	var found []Recovered
	var err error
	w.Within(seededTimeout, "Open", func() {
		w.store, found, err = Open(Options{Dirs: dirs, Complete: w.complete, Release: w.release, Writers: w.writers})
	})
	w.Must("Open", err)
	for _, s := range w.slots {
		text, _ := dirs[s.Dir].ReadSlot(s.Name)
		w.Must("recovery", s.recovered(string(text)))
	}
	w.locked(func() { w.checkRecovered(found) })
	w.flush()
	w.Await(seededTimeout, "reading the recovered logs", w.outstanding)
}

// load issues random work, with at most one disk fault.
func (w *storeHarness) load(plan *rand.Rand) {
	ctx, cancel := context.WithCancel(context.Background())
	var poller sync.WaitGroup
	poller.Go(func() { w.store.PollFree(ctx, 200*time.Millisecond) })
	defer poller.Wait()
	defer cancel()
	if plan.IntN(3) == 0 {
		seeded.Pick(plan, w.disks...).Arm(seeded.Pick(plan, w.faults()...), plan.IntN(80))
	}
	pace := seeded.Pick(plan, 100*time.Microsecond, 2*time.Millisecond, 10*time.Millisecond, 40*time.Millisecond)
	for range 10 + plan.IntN(60) {
		w.locked(func() {
			for range 1 + w.rng.IntN(5) {
				w.issue()
			}
		})
		w.flush()
		w.Sleep(time.Duration(plan.Int64N(int64(pace))))
		switch plan.IntN(30) {
		case 0:
			seeded.Pick(plan, w.disks...).SetScarce(plan.IntN(2) == 0)
		case 1, 2, 3:
			w.Await(seededTimeout, "completion of all work", w.outstanding)
		}
	}
}

// end stops the process, with work in progress, and checks for leaks.
func (w *storeHarness) end(how string) {
	w.Count("end: " + how)
	w.Logf("end: %s", how)
	w.locked(func() { w.stopping, w.dead = true, how != "close" })
	for _, d := range w.disks {
		if how == "power loss" || how == "crash" && d.Failed() {
			d.PowerLoss()
		} else if how == "crash" {
			d.Crash()
		}
	}
	w.Await(seededTimeout, "Do", func() (err error) {
		w.locked(func() {
			if w.callingDo {
				err = errors.New("it has not returned")
			}
		})
		return err
	})
	var err error
	w.Within(seededTimeout, "Close", func() { err = w.store.Close(context.Background()) })
	w.Within(seededTimeout, "release of all pins", w.readers.Wait)
	w.locked(func() { w.checkAfterClose(err) })
	if w.tails.Budget > 0 && !w.faultInjected() {
		w.checkWriteBehindEnded()
	}
	for _, d := range w.disks {
		w.Await(time.Second, "leak check", d.Leaks)
		if how == "close" {
			d.PowerLoss()
		}
	}
}

// flush passes the pending work to Do, unless another goroutine is doing so already.
func (w *storeHarness) flush() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.callingDo {
		return
	}
	w.callingDo = true
	for len(w.work.ops)+len(w.work.stores)+len(w.work.jobs) > 0 {
		work := w.work
		w.work = storeWork{}
		w.mu.Unlock()
		w.store.Do(work.ops, work.stores, work.jobs)
		clear(work.ops) // the caller of Do reuses its slices
		clear(work.stores)
		clear(work.jobs)
		w.mu.Lock()
	}
	w.callingDo = false
}

func (w *storeHarness) complete(events []contract.Event) {
	w.Delay(fmt.Sprint("complete ", events[0].Kind))
	w.locked(func() {
		for i := range events {
			w.observe(&events[i])
		}
	})
	w.flush()
}

// release overwrites the batch, so that a frame that is released before its write corrupts the log.
func (w *storeHarness) release(id record.FrameID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	data, held := w.frames[id]
	if !held {
		w.Errorf("frame %d was released twice", id)
	}
	clear(data)
	delete(w.frames, id)
}
