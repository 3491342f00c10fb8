package store

import (
	"context"
	"testing"
	"testing/synctest"

	"odradek/core/contract"
	"odradek/disk/segment"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
	"odradek/disk/vfs/osfs"
)

// An operation that waits for a sync must not wait forever if the preceding write fails, although a failed log
// directory starts no more syncs. Otherwise the operation's request buffers would never be released, and Close would
// hang.
func TestFailedWriteEndsAllWaiting(t *testing.T) {
	id := sid(0)
	move := &contract.Move{Future: contract.Future{Stream: id, Topic: "orders", Dir: 1}, Step: contract.MoveSwap}
	synctest.Test(t, func(t *testing.T) {
		disk := memory.New()
		dirs := []*segment.Dir{segment.OpenDir(disk.Mount(), 0), segment.OpenDir(memory.New().Mount(), 1)}
		s, _, err := Open(Options{Dirs: dirs, Complete: func([]contract.Event) {}})
		if err != nil {
			t.Fatal(err)
		}
		s.Do([]contract.DiskOp{createOp(id, "orders")}, nil, nil)
		synctest.Wait()
		disk.FailWrite("orders-0/00000000000000000000.log", 0)
		waiting := contract.DiskOp{Kind: contract.DiskMove, Stream: id, Move: move}
		s.Do([]contract.DiskOp{appendOp(t, id, 0, 1, true), waiting}, nil, nil)
		ctx, cancel := context.WithTimeout(context.Background(), seededTimeout)
		defer cancel()
		if err := s.Close(ctx); err == nil || ctx.Err() != nil {
			t.Errorf("Close returns %v, want the failed write", err)
		}
	})
}

// createdFS remembers the files that it has created.
type createdFS struct {
	vfs.FS
	files chan vfs.File
}

func (f createdFS) Create(path string) (vfs.File, error) {
	file, err := f.FS.Create(path)
	if err == nil {
		f.files <- file
	}
	return file, err
}

func TestCloseClosesCompactedFiles(t *testing.T) {
	fs, k := createdFS{osfs.New(t.TempDir()), make(chan vfs.File, 100)}, newSink(t)
	s, _ := open(t, fs, k)
	compactTwoSegments(t, s, k)
	closeStore(t, s)
	close(fs.files)
	for file := range fs.files {
		if size, err := file.Size(); err == nil {
			t.Errorf("a file of %d bytes is open after Close", size)
		}
	}
}

// compactTwoSegments leaves a log of three records whose compacted file waits for its swap.
func compactTwoSegments(t *testing.T, s *Store, k *sink) {
	id := sid(0)
	s.Do([]contract.DiskOp{createOp(id, "orders"), appendOp(t, id, 0, 1, true),
		{Kind: contract.DiskRoll, Stream: id, Base: 1}, appendOp(t, id, 1, 1, true),
		{Kind: contract.DiskRoll, Stream: id, Base: 2}, appendOp(t, id, 2, 1, true)}, nil, nil)
	k.durable(id, 0, 3)
	plan := &contract.Compaction{To: 2, MapBytes: 1 << 10, Segment: 1 << 20, Rate: 1 << 40}
	s.Do(nil, nil, []contract.Job{{Kind: contract.JobCompact, ID: 1, Stream: id, Compact: plan}})
	k.wait("a compacted file", func(ev *contract.Event) bool { return ev.Kind == contract.EvCompacted })
}
