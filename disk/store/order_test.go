package store

import (
	"context"
	"testing"
	"testing/synctest"

	"odradek/core/contract"
	"odradek/disk/vfs/osfs"
)

// An append without sync is written inline, or queued if the directory is busy. In both cases it
// must precede the later operations of the same Do, including those that the folder stage executes.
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
		t.Run(name, func(t *testing.T) {
			fs, k := osfs.New(t.TempDir()), newSink(t)
			s, _ := open(t, fs, k)
			s.Do([]contract.DiskOp{createOp(id, "orders"), appendOp(t, id, 0, 1, true)}, nil, nil)
			closeStore(t, s)
			s, _ = open(t, fs, k) // now nothing of the log is queued
			s.dirs[0].dirMu.Lock()
			s.Do([]contract.DiskOp{appendOp(t, id, 1, 1, false), next}, nil, nil)
			s.dirs[0].dirMu.Unlock()
			if err := s.Close(context.Background()); err != nil {
				t.Error(err)
			}
		})
	}
}

// A swap behind a catch-up append goes through the folder stage. It must begin without any further
// write to the directory.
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
