package store

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
)

// doAndWait submits operations, and waits until all goroutines of the store are blocked.
func doAndWait(s *Store, ops ...contract.DiskOp) {
	s.Do(ops, nil, nil)
	synctest.Wait()
}

// A log must not be truncated before its finished swap has been reported, whichever stage runs in the meantime.
func TestSwapIsNotOvertaken(t *testing.T) {
	id := sid(0)
	catchingUp := appendOp(t, id, 3, 1, false)
	catchingUp.CatchesUp = true
	for stage, op := range map[string]contract.DiskOp{
		"write":  appendOp(t, id, 3, 1, false),
		"sync":   appendOp(t, id, 3, 1, true),
		"folder": catchingUp,
	} {
		onBothPaths(t, stage, func(t *testing.T, o segment.Options) {
			synctest.Test(t, func(t *testing.T) { swapBefore(t, o, op) })
		})
	}
}

// swapBefore delays the report of a swap, and meanwhile submits an operation and a truncation.
func swapBefore(t *testing.T, o segment.Options, op contract.DiskOp) {
	k, id := newSink(t), sid(0)
	swapped := func(ev contract.Event) bool { return ev.Kind == contract.EvSwapped }
	s, _, err := Open(Options{Dirs: []*segment.Dir{segment.OpenDirWith(osfs.New(t.TempDir()), 0, o)}, Writers: 2,
		Complete: func(events []contract.Event) {
			if slices.ContainsFunc(events, swapped) {
				time.Sleep(time.Minute) // virtual time: waits until all other work has finished
			}
			k.complete(events)
		}})
	if err != nil {
		t.Fatal(err)
	}
	compactTwoSegments(t, s, k)
	doAndWait(s, contract.DiskOp{Kind: contract.DiskSwap, Stream: id})
	doAndWait(s, op)
	doAndWait(s, contract.DiskOp{Kind: contract.DiskTruncate, Stream: id, To: 1, Generation: 1})
	time.Sleep(2 * time.Minute)
	closeStore(t, s)
	order := slices.DeleteFunc(k.all, func(ev contract.Event) bool {
		return ev.Kind != contract.EvTruncated && !swapped(ev)
	})
	if len(order) != 2 || !swapped(order[0]) {
		t.Errorf("%d events, and the swap is not the first of them", len(order))
	}
}

// gatedFS injects delays after armed is set. It delays the syncs of the topic "synced", and it delays and then fails
// the writes of the topic "failing".
type gatedFS struct {
	vfs.FS
	armed        atomic.Bool
	sync, writes chan struct{}
}

type gatedFile struct {
	vfs.File
	fs   *gatedFS
	path string
}

func (g *gatedFS) Create(path string) (vfs.File, error) {
	f, err := g.FS.Create(path)
	if err != nil || !strings.HasSuffix(path, ".log") {
		return f, err
	}
	return &gatedFile{f, g, path}, nil
}

func (f *gatedFile) SyncData() error {
	if f.fs.armed.Load() && strings.HasPrefix(f.path, "synced") {
		<-f.fs.sync
	}
	return f.File.SyncData()
}

func (f *gatedFile) WriteAt(bufs [][]byte, off int64) (int64, error) {
	if f.fs.armed.Load() && strings.HasPrefix(f.path, "failing") {
		<-f.fs.writes
		return 0, vfs.ErrIO
	}
	return f.File.WriteAt(bufs, off)
}

// No group commit begins while a writer is resuming. If that writer fails, every stage that waits for a group commit
// must stop waiting.
func TestFailureOfResumedWriterEndsAllWaiting(t *testing.T) {
	for _, stage := range []string{"write", "folder"} {
		t.Run(stage, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { failWhileWaiting(t, stage == "folder") })
		})
	}
}

func failWhileWaiting(t *testing.T, catchesUp bool) {
	fs := &gatedFS{FS: osfs.New(t.TempDir()), sync: make(chan struct{}), writes: make(chan struct{})}
	dir := segment.OpenDirWith(fs, 0, segment.Options{SealAbove: 1, JournalPart: -1})
	s, _, err := Open(Options{Dirs: []*segment.Dir{dir}, Writers: 2, Complete: func([]contract.Event) {}})
	if err != nil {
		t.Fatal(err)
	}
	synced, waiting, failing := sid(0), sid(1), sid(2)
	if l := s.dirs[0]; l.writerOf(synced) == l.writerOf(waiting) {
		waiting.Partition++
	}
	for id, topic := range map[stream.ID]string{synced: "synced", waiting: "waiting", failing: "failing"} {
		doAndWait(s, createOp(id, topic), appendOp(t, id, 0, 1, true))
	}
	fs.armed.Store(true)
	doAndWait(s, appendOp(t, synced, 1, 1, true))
	doAndWait(s, contract.DiskOp{Kind: contract.DiskTruncate, Stream: synced, To: 1, Generation: 1})
	doAndWait(s, appendOp(t, failing, 1, 1, true))
	close(fs.sync)
	synctest.Wait()
	first := appendOp(t, waiting, 1, 1, true)
	first.CatchesUp = catchesUp
	doAndWait(s, first, contract.DiskOp{Kind: contract.DiskRoll, Stream: waiting, Base: 2},
		appendOp(t, waiting, 2, 1, true),
		contract.DiskOp{Kind: contract.DiskCheckpoint, Stream: waiting, State: &contract.LogState{}})
	close(fs.writes)
	ctx, cancel := context.WithTimeout(context.Background(), seededTimeout)
	defer cancel()
	if err := s.Close(ctx); err == nil || ctx.Err() != nil {
		t.Errorf("Close returns %v, want the failed write", err)
	}
}
