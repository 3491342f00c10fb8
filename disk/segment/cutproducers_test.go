package segment

import (
	"fmt"
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/vfs/memory"
)

// Retention has deleted all batches of a producer, so its state exists only in snapshots. The log must still recognize
// the producer's retries after a truncation to any offset, whichever snapshots remain.
func TestTruncationKeepsProducersOfDeletedSegments(t *testing.T) {
	id := sid("a")
	state := &contract.LogState{Epochs: []stream.EpochStart{{Epoch: 0, Start: 0}}, Producers: []producer.Entry{{ID: 7,
		Count: 1, Batches: [5]producer.Appended{{LastSequence: 1, LastOffset: 1, Timestamp: 1}}}}}
	plain := func(base record.Offset) contract.DiskOp {
		return contract.DiskOp{Kind: contract.DiskAppend, Stream: id, Batch: build(spec{base: base, n: 1, pid: -1})}
	}
	for _, restart := range []bool{false, true} {
		for to := record.Offset(2); to <= 5; to++ {
			t.Run(fmt.Sprintf("restart=%t,to=%d", restart, to), func(t *testing.T) {
				disk := memory.New()
				d := openDir(disk.Mount())
				d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "orders"},
					{Kind: contract.DiskAppend, Stream: id, Batch: build(spec{n: 2, pid: 7})},
					{Kind: contract.DiskRoll, Stream: id, Base: 2, State: state}, plain(2), plain(3),
					{Kind: contract.DiskRoll, Stream: id, Base: 4, State: state}, plain(4), plain(5),
					{Kind: contract.DiskSync, Stream: id}})
				d.syncAll()
				d.writeAll([]contract.DiskOp{{Kind: contract.DiskDelete, Stream: id, To: 2}})
				if restart {
					disk.Crash()
					d = openDir(disk.Mount())
					_, err := recoverAll(d)
					check(t, err)
				}
				_, events := d.Write([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: id, To: to}}, nil)
				o := events[0].Opened
				if o.LogStart != 2 || !slices.ContainsFunc(o.Producers, func(e producer.Entry) bool {
					return e.ID == 7 && e.Last().Offset == 1
				}) {
					t.Errorf("producer 7 is missing after the truncation: %s", printOpened(o))
				}
			})
		}
	}
}
