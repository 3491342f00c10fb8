package store

import (
	"strings"
	"sync/atomic"
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
)

// swapFS blocks the syncs of the directory orders-0 once a swap has started there.
type swapFS struct {
	vfs.FS
	swapping atomic.Bool
	held     chan struct{}
}

func (f *swapFS) Rename(from, to string) error {
	if strings.HasSuffix(to, ".log.swap") {
		f.swapping.Store(true)
	}
	return f.FS.Rename(from, to)
}

func (f *swapFS) SyncDir(path string) error {
	if path == "orders-0" && f.swapping.Load() {
		<-f.held
	}
	return f.FS.SyncDir(path)
}

// TestAppendsBypassSwaps checks that appends become durable during a slow swap, even in the same log. An operation on
// the files being replaced must wait, and be reported after the swap.
func TestAppendsBypassSwaps(t *testing.T) {
	k := newSink(t)
	fs := &swapFS{FS: osfs.New(t.TempDir()), held: make(chan struct{})}
	s, _ := open(t, fs, k)
	id, other := sid(0), sid(1)
	s.Do([]contract.DiskOp{createOp(id, "orders"), createOp(other, "others"), appendOp(t, id, 0, 1, true), {Kind: contract.DiskRoll, Stream: id, Base: 1},
		appendOp(t, id, 1, 1, true), {Kind: contract.DiskRoll, Stream: id, Base: 2}, appendOp(t, id, 2, 1, true)}, nil, nil)
	k.durable(id, 0, 3)
	plan := &contract.Compaction{To: 2, MapBytes: 1 << 10, Segment: 1 << 20, Rate: 1 << 40}
	s.Do(nil, nil, []contract.Job{{Kind: contract.JobCompact, ID: 1, Stream: id, Compact: plan}})
	done := k.wait("a compacted file", func(ev *contract.Event) bool { return ev.Kind == contract.EvCompacted })
	if done.Compacted.Err != errcode.None || done.Compacted.File != 0 {
		t.Fatalf("compacted: %+v", done.Compacted)
	}
	s.Do([]contract.DiskOp{{Kind: contract.DiskSwap, Stream: id, Base: 0}}, nil, nil)
	for next := record.Offset(3); next < 6; next++ {
		s.Do([]contract.DiskOp{appendOp(t, id, next, 1, true), appendOp(t, other, next-3, 1, true)}, nil, nil)
		k.durable(id, 0, next+1)
		k.durable(other, 0, next-2)
	}
	s.Do([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: id, To: 1, Generation: 1}}, nil, nil)
	close(fs.held)
	k.truncated(id, 1, 1)
	closeStore(t, s)
	var order []contract.EventKind
	for _, ev := range k.all {
		if ev.Kind == contract.EvSwapped || ev.Kind == contract.EvTruncated {
			order = append(order, ev.Kind)
		}
	}
	if len(order) != 2 || order[0] != contract.EvSwapped {
		t.Errorf("got events %v, want the swap and then the truncation", order)
	}
}
