package store

import (
	"runtime"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/vfs/osfs"
)

// With several writers, a blocked append holds up neither Do nor the appends and syncs of another partition.
func TestWritersAppendInParallel(t *testing.T) {
	for _, synced := range []bool{false, true} {
		blocked, proceed := make(chan struct{}, 1), make(chan struct{})
		fs := &watchedFS{FS: osfs.New(t.TempDir()), hastens: func(string, int64, int64) {},
			writes: func(path string, off int64) {
				if strings.HasPrefix(path, "orders-0") && off > 0 {
					blocked <- struct{}{}
					<-proceed
				}
			}}
		k := newSink(t)
		s, _, err := Open(Options{Dirs: []*segment.Dir{segment.OpenDir(fs, 0)}, Complete: k.complete, Writers: 2})
		if err != nil {
			t.Fatal(err)
		}
		slow, other := sid(0), stream.ID{Topic: sid(0).Topic, Partition: 1}
		for _, id := range []stream.ID{slow, other} {
			s.Do([]contract.DiskOp{createOp(id, "orders"), appendOp(t, id, 0, 1, true)}, nil, nil)
			k.durable(id, 0, 1)
		}
		awaitDirStage(s.dirs[0])
		s.Do([]contract.DiskOp{appendOp(t, slow, 1, 1, synced)}, nil, nil)
		<-blocked
		s.Do([]contract.DiskOp{appendOp(t, other, 1, 1, true)}, nil, nil)
		k.durable(other, 0, 2)
		close(proceed)
		s.Do([]contract.DiskOp{{Kind: contract.DiskSync, Stream: slow}}, nil, nil)
		k.durable(slow, 0, 2)
		closeStore(t, s)
	}
}

// awaitDirStage returns when the directory stage has no operations, so that further appends go to the writers.
func awaitDirStage(l *lane) {
	for busy := true; busy; runtime.Gosched() {
		l.queueMu.Lock()
		busy = len(l.folders.pendingByStream) > 0
		l.queueMu.Unlock()
	}
}

func TestPartitionsSpreadOverAllWriters(t *testing.T) {
	l := newLane(nil, segment.OpenDir(nil, 0), 8)
	used := map[*writer]bool{}
	for p := range int32(8) {
		used[l.writerOf(stream.ID{Topic: sid(3).Topic, Partition: p})] = true
	}
	if len(used) != 8 {
		t.Errorf("8 partitions use %d of 8 writers", len(used))
	}
}
