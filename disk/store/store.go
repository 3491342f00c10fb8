// Package store runs log directories in production: it moves what core decided to segment.Dir and back, and decides nothing.
//
// Each log directory has its own stages, and so has the metadata log. The write stage submits queued operations to the
// segment.Dir, which executes appends at once and turns all maintenance into tasks (tasks.go). The directory stage
// does the same for creations and deletions. The store stage replaces small files. The sync stage runs one round after
// another, each for what was written before it began. The writeback stage starts the writeback of journaled data, and
// swaps run concurrently with all of these (swap.go). The caller of Do writes appends that need no sync, if nothing of
// their log is queued. Readers serve the jobs (readers.go).
//
//	Do ─┬─ inline ────────────────────────┐
//	    └─ queue → write stage ─ BeginSync → sync stage ─┐
//	        ▲   Written ↓                   Durable ↓    │ EndSync, BeginSync, …
//	        └───────────────── leftovers ────────────────┘
//	   ├─ maintenance → backlog of its log → task
//	   └─ small files → store stage → Stored
//
// With Options.Writers, the write stage has that many goroutines, and nothing is written inline (writer.go).
// Write-behind adds two stages, and lets the caller of Do execute small appends that need a sync (writebehind.go).
//
// Locks, in the order they may be taken: lane.dirMu (a segment.Dir), Store.routeMu, lane.queueMu, Store.mu (files and views; never held over a system call but munmap).
// Queues are not bounded here, because Do must not block: what bounds them is the bytes in flight and the requests that the connections admit
// ; each queued append holds bytes of that budget.
package store

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/segment/routing"
	"odradek/disk/vfs"
)

// Options say what a Store runs on.
type Options struct {
	Dirs     []*segment.Dir // by DirID, nothing recovered yet
	Complete func([]contract.Event)
	Codec    record.Codec         // opens compressed batches for lookups by time, and compacts them
	Release  func(record.FrameID) // takes back the frame of a batch that is written, or never will be; nil: batches have none

	// ReadCache executes the jobs that need a file of the tiered storage read cache. It makes no network request.
	ReadCache func(*contract.Job) contract.Event

	// Writers is the number of goroutines that append to the partitions of each directory in parallel. With 0, one
	// goroutine appends while it holds the directory's lock, and Do itself writes the appends that need no sync.
	Writers int
}

// Recovered is a stream that was found on disk.
type Recovered = segment.Found

// Store is the disk of a node. Do is called by one goroutine at a time; everything else by any.
type Store struct {
	dirs     []*lane // by DirID
	metadata *lane   // of the metadata log, which lies in the first directory
	lanes    []*lane // all
	complete func([]contract.Event)
	codec    record.Codec
	release  func(record.FrameID)

	readCache func(*contract.Job) contract.Event

	mu      sync.Mutex
	streams map[stream.ID]*held
	handles map[vfs.File]*handle
	janitor *janitor

	routeMu sync.Mutex
	router  routing.Router
	holds   sync.WaitGroup // operations behind which the router keeps others back
	upkeep  *segment.Upkeep
	futures []contract.Future

	jobs    [readerPools]jobQueue
	readers sync.WaitGroup
	lanesWG sync.WaitGroup

	readAhead  *segment.ReadAhead
	prefetches chan *segment.Prefetch

	watcher   sync.WaitGroup
	closing   context.Context // ends when Close begins
	stopWatch context.CancelFunc

	fsyncs, rounds, synced, widest atomic.Int64
}

// Stats counts sync rounds since Open.
type Stats struct {
	Fsyncs  int64 // system calls of all rounds
	Rounds  int64
	Batches int64 // batches that asked for a sync and were covered by these rounds
	Widest  int64 // most batches of one round
}

// Stats returns the counters.
func (s *Store) Stats() Stats {
	return Stats{Fsyncs: s.fsyncs.Load(), Rounds: s.rounds.Load(), Batches: s.synced.Load(), Widest: s.widest.Load()}
}

// Open recovers all streams of the directories and starts the goroutines. The caller holds the directories' locks.
// Complete is called by several goroutines, by Do's caller too; the slice is its only until it returns. After an error nothing runs.
func Open(o Options) (*Store, []Recovered, error) {
	s := &Store{complete: o.Complete, codec: o.Codec, release: o.Release, streams: map[stream.ID]*held{}, handles: map[vfs.File]*handle{}}
	s.readCache = o.ReadCache
	for _, d := range o.Dirs {
		d.FS().SyncsAll() // before the first write, so that SyncAll hears of every later write-back error
	}
	found, err := segment.RecoverAll(o.Dirs, recoverInParallel)
	if err != nil {
		for _, d := range o.Dirs {
			d.CloseFiles()
		}
		return nil, nil, err
	}
	s.futures, s.janitor = found.Futures, newJanitor()
	s.metadata = newLane(s, o.Dirs[0].Part(stream.Metadata), 0)
	for _, d := range o.Dirs {
		s.dirs = append(s.dirs, newLane(s, d, o.Writers))
		for _, id := range d.Streams() {
			s.router.Found(id, d.ID())
		}
	}
	s.upkeep = segment.NewUpkeep(host{s})
	s.lanes = append([]*lane{s.metadata}, s.dirs...)
	for _, l := range s.lanes {
		l.publish(l.dir.Streams())
		if l.dir.Tails() != nil {
			l.startWriteBehind()
		}
		for _, w := range l.writers {
			s.lanesWG.Go(w.run)
		}
		s.lanesWG.Add(4)
		go l.dirStage()
		go l.syncStage()
		go l.storeStage()
		go l.writebackStage()
	}
	s.closing, s.stopWatch = context.WithCancel(context.Background())
	s.startReadAhead()
	s.startReaders()
	s.startWatching()
	return s, append(found.Logs, found.Missing...), nil
}

// recoveryWorkers is the number of logs that are recovered at once. It does not depend on the number of cores: workers
// often wait for the disk, and each needs buffers and descriptors.
const recoveryWorkers = 8

// DirError is a failure of one directory.
type DirError = segment.DirError

// recoverInParallel runs all recoveries.
func recoverInParallel(recoveries []segment.LogRecovery) {
	var next atomic.Int64
	var wg sync.WaitGroup
	for range min(recoveryWorkers, len(recoveries)) {
		wg.Go(func() {
			var scratch segment.Scratch
			for i := int(next.Add(1)) - 1; i < len(recoveries); i = int(next.Add(1)) - 1 {
				recoveries[i].Run(&scratch)
			}
		})
	}
	wg.Wait()
}

// Do takes what a Step wants done. It copies what it keeps and blocks for no queue; appends that need no sync may be written before it returns.
func (s *Store) Do(ops []contract.DiskOp, stores []contract.Store, jobs []contract.Job) {
	s.routeMu.Lock()
	for i := range ops {
		if l := s.laneOf(&ops[i]); l != nil {
			l.fresh = append(l.fresh, ops[i])
		}
	}
	s.routeMu.Unlock()
	for i := range stores {
		l := s.laneOfSlot(&stores[i].Slot)
		l.freshStores = append(l.freshStores, stores[i])
	}
	for _, l := range s.lanes {
		if len(l.fresh)+len(l.freshStores) > 0 {
			l.submit()
		}
	}
	for i := range jobs {
		s.jobs[poolOf(&jobs[i])].add(&jobs[i])
	}
}

// laneOfSlot finds who replaces a small file: what lies in the metadata log's folder goes with it.
func (s *Store) laneOfSlot(slot *contract.Slot) *lane {
	if slot.Dir == s.metadata.dir.ID() && strings.HasPrefix(slot.Name, contract.SnapshotFolder+"/") {
		return s.metadata
	}
	return s.dirs[slot.Dir]
}

// Free returns the bytes that a directory may still take, after the tails have been written.
func (s *Store) Free(dir stream.DirID) (int64, error) {
	d := s.dirs[dir].dir
	free, err := d.FS().Free()
	return max(free-d.TailBytes(), min(free, vfs.Block)), err // 0 means that the metadata log waits for space
}

// trimTails releases the memory of write-behind that has been unused since the previous call.
func (s *Store) trimTails() {
	if pool := s.dirs[0].dir.Tails(); pool != nil {
		pool.Trim()
	}
}

// PollFree tells the core of every directory's free space, at once and then at each interval, until ctx ends.
func (s *Store) PollFree(ctx context.Context, interval time.Duration) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for ctx.Err() == nil { // also before the first look: it may be over before this goroutine gets to run
		for i := range s.dirs {
			dir := stream.DirID(i)
			ev := contract.Event{Kind: contract.EvSpace, Dir: dir}
			var err error
			if ev.Free, err = s.Free(dir); err != nil {
				ev = contract.Event{Kind: contract.EvIOFailed, Dir: dir, Reason: err.Error()}
			} else {
				s.dirs[i].spaceMeasured(ev.Free)
			}
			s.complete([]contract.Event{ev})
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// Close carries out what is queued, syncs everything that was written, relaxed streams too, cuts indexes to what they hold and closes the files that nobody
// pins. Do must not be called any more. A directory that has failed is a DirError. If ctx ends first, the goroutines are left to end by themselves and nothing is closed.
func (s *Store) Close(ctx context.Context) error {
	for i := range s.jobs {
		s.jobs[i].close()
	}
	s.stopWatch()
	done := make(chan struct{})
	go func() {
		s.watcher.Wait()
		s.holds.Wait() // what they keep back needs the lanes
		for _, l := range s.lanes {
			l.close()
		}
		s.lanesWG.Wait()
		s.readers.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-ctx.Done():
		return fmt.Errorf("closing the log directories: %w: some data was not synced to disk", ctx.Err())
	}
	s.upkeep.Close()
	var errs []error
	for _, l := range s.lanes {
		l.publish(nil)
		if err := l.dir.Err(); err != nil {
			errs = append(errs, &DirError{Dir: l.dir.ID(), Err: err})
		}
		errs = append(errs, l.dir.EndJournal(), l.dir.CloseIndexes())
	}
	errs = append(errs, s.closeHandles())
	s.janitor.end()
	s.trimTails()
	s.trimTails()
	return errors.Join(errs...)
}
