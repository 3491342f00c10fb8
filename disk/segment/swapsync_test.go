package segment

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// A failed sync can discard the pages of a compacted file. That file must not replace its segment, even before the
// group commit has ended and reported the failure.
func TestNoSwapAfterFailedSync(t *testing.T) {
	for _, fails := range []bool{false, true} {
		w := newCleanLog()
		put := func() {
			var build record.Builder
			build.Reset(record.PlainSpec(0))
			build.Append(w.now, []byte("key"), []byte("value"), nil)
			b, err := build.Build(nil)
			if err != nil {
				t.Fatal(err)
			}
			w.dir.writeAll([]contract.DiskOp{w.append(b)})
		}
		put()
		put()
		w.roll()
		w.dir.WantAll()
		w.dir.syncAll()
		plan, _ := w.plan(0, 1<<20)
		view, _ := w.dir.View(sid("a"))
		c, err := w.dir.Clean(&view, plan, w.codec)
		if err != nil {
			t.Fatal(err)
		}
		for notify := false; !notify; {
			_, notify = c.Step()
		}
		events := w.dir.Keep(1, c, nil)
		file := events[len(events)-1].Compacted.File
		w.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskSwap, Stream: sid("a"), Base: file}})

		put()
		w.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskSync, Stream: sid("a")}})
		round := w.dir.BeginSync()
		if fails {
			w.disk.Before = func(memory.Op) error { return vfs.ErrIO }
		}
		round.Run()
		w.disk.Before = nil
		if began := w.dir.BeginSwap() != nil; began == fails {
			t.Errorf("the sync failed: %t; the swap began: %t", fails, began)
		}
	}
}
