package store

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"odradek/core/contract"
	"odradek/disk/segment"
	"odradek/disk/vfs/osfs"
)

// An append without sync is written inline, or queued if the directory is busy. In both cases it must precede the later
// operations of the same Do, including those that the directory stage executes.
func TestInlineAppendKeepsItsPlace(t *testing.T) {
	id := sid(0)
	catchingUp := appendOp(t, id, 2, 1, false)
	catchingUp.CatchesUp = true
	for name, next := range map[string]contract.DiskOp{
		"synced append":   appendOp(t, id, 2, 1, true),
		"catch-up append": catchingUp,
		"catch-up roll":   {Kind: contract.DiskRoll, Stream: id, Base: 2, CatchesUp: true},
		"deletion":        {Kind: contract.DiskDelete, Stream: id, All: true},
		"stray":           {Kind: contract.DiskDelete, Stream: id, All: true, Stray: true},
	} {
		onBothPaths(t, name, func(t *testing.T, o segment.Options) {
			fs, k := osfs.New(t.TempDir()), newSink(t)
			s, _ := open(t, fs, k)
			s.Do([]contract.DiskOp{createOp(id, "orders"), appendOp(t, id, 0, 1, true)}, nil, nil)
			closeStore(t, s)
			// Now nothing of the log is queued.
			s, _, err := Open(Options{Dirs: []*segment.Dir{segment.OpenDirWith(fs, 0, o)}, Complete: k.complete})
			if err != nil {
				t.Fatal(err)
			}
			s.dirs[0].dirMu.Lock()
			s.Do([]contract.DiskOp{appendOp(t, id, 1, 1, o.Tails != nil), next}, nil, nil)
			s.dirs[0].dirMu.Unlock()
			if err := s.Close(context.Background()); err != nil {
				t.Error(err)
			}
		})
	}
}

// A swap that follows a catch-up append is executed by the directory stage. It must begin without any further write to
// the log directory.
func TestSwapBehindCatchUpBegins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, id := newSink(t), sid(0)
		s, _ := open(t, osfs.New(t.TempDir()), k)
		defer closeStore(t, s)
		compactTwoSegments(t, s, k)
		synctest.Wait() // the end of a sync would begin the swap too
		catchingUp := appendOp(t, id, 3, 1, false)
		catchingUp.CatchesUp = true
		s.Do([]contract.DiskOp{catchingUp, {Kind: contract.DiskSwap, Stream: id}}, nil, nil)
		k.wait("the swap", func(ev *contract.Event) bool { return ev.Kind == contract.EvSwapped })
	})
}

// The core must receive a log's truncations and swaps in the order of their execution, although
// different goroutines report them.
func TestTruncationIsNotOvertaken(t *testing.T) {
	id := sid(0)
	catchingUp := appendOp(t, id, 4, 1, false)
	catchingUp.CatchesUp = true // routes the following operations to the directory stage too
	for name, next := range map[string][]contract.DiskOp{
		"truncation": {catchingUp, {Kind: contract.DiskTruncate, Stream: id, To: 3}},
		"swap":       {{Kind: contract.DiskSwap, Stream: id}},
	} {
		onBothPaths(t, name, func(t *testing.T, o segment.Options) {
			synctest.Test(t, func(t *testing.T) { truncateBefore(t, o, next) })
		})
	}
}

// truncateBefore issues a truncation followed by next, delays the report of the truncation, and checks the order of
// events.
func truncateBefore(t *testing.T, o segment.Options, next []contract.DiskOp) {
	k, id := newSink(t), sid(0)
	first := func(ev contract.Event) bool { return ev.Kind == contract.EvTruncated && ev.Opened.LogEnd == 4 }
	s, _, err := Open(Options{Dirs: []*segment.Dir{segment.OpenDirWith(osfs.New(t.TempDir()), 0, o)},
		Complete: func(events []contract.Event) {
			if slices.ContainsFunc(events, first) {
				time.Sleep(time.Minute) // virtual time: waits until all other work has finished
			}
			k.complete(events)
		}})
	if err != nil {
		t.Fatal(err)
	}
	compactTwoSegments(t, s, k)
	s.Do([]contract.DiskOp{appendOp(t, id, 3, 1, false), appendOp(t, id, 4, 1, false)}, nil, nil)
	s.Do(append([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: id, To: 4}}, next...), nil, nil)
	time.Sleep(2 * time.Minute)
	closeStore(t, s)
	order := slices.DeleteFunc(k.all, func(ev contract.Event) bool {
		return ev.Kind != contract.EvTruncated && ev.Kind != contract.EvSwapped
	})
	if len(order) != 2 || !first(order[0]) {
		t.Errorf("%d events, and the first truncation is not the first of them", len(order))
	}
}
