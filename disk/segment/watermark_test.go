package segment

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/vfs/memory"
)

// What is durable here need not be on other replicas: a log is committed up to the stored high watermark, wherever its recovery point is.
func TestRecoveryPointIsNotCommitted(t *testing.T) {
	for _, watermark := range []record.Offset{0, 1, 3} {
		disk := memory.New()
		d, id := openDir(disk.Mount()), sid("a")
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "orders"}, {Kind: contract.DiskAppend, Stream: id, Batch: build(spec{n: 1, pid: -1})},
			{Kind: contract.DiskAppend, Stream: id, Batch: build(spec{base: 1, n: 2, pid: -1})}, {Kind: contract.DiskCheckpoint, Stream: id, State: &contract.LogState{}}})
		d.syncAll()
		for name, at := range map[string]record.Offset{contract.RecoveryPointCheckpoint: 3, contract.HighWatermarkCheckpoint: watermark} { // any order: two files
			d.Store(contract.Store{Slot: contract.Slot{Name: name}, Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "orders", Offset: at}})})
		}
		disk.PowerLoss(func(int) int { return 0 })
		all, err := recoverAll(openDir(disk.Mount()))
		check(t, err)
		if o := all[0]; o.HighWatermark != watermark || o.LogEnd != 3 || o.Durable != 3 {
			t.Errorf("stored %d: %s", watermark, printOpened(o))
		}
	}
}
