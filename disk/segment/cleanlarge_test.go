package segment

import (
	"bytes"
	"fmt"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
)

// The cleaner reads a log in pieces, and enlarges its buffer for a batch that exceeds one.
func TestCleanerReadsLargeBatchesInAnyOrder(t *testing.T) {
	const small, large, larger = 100, cleanerChunkBytes + 1000, cleanerChunkBytes + 9000
	for _, sizes := range [][]int{{large, large}, {larger, large}, {large, larger}, {larger, small, large}} {
		t.Run(fmt.Sprint(sizes), func(t *testing.T) {
			w := newCleanLog()
			for _, size := range sizes {
				var builder record.Builder
				builder.Reset(record.PlainSpec(0))
				builder.Append(w.now, []byte("key"), make([]byte, size), nil)
				b, err := builder.Build(xorCompressor{})
				check(t, err)
				b.Data = bytes.Clone(b.Data)
				w.dir.writeAll([]contract.DiskOp{w.append(b)})
			}
			w.roll()
			w.dir.WantAll()
			w.dir.syncAll()
			plan, _ := w.plan(0, 1<<20)
			check(t, w.clean(plan))
			if v, _ := w.dir.View(sid("a")); int(v.segment(0).size) > sizes[len(sizes)-1]+small+record.HeaderSize {
				t.Errorf("the compacted segment has %d bytes, want only the last record", v.segment(0).size)
			}
		})
	}
}
