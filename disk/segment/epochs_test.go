package segment

import (
	"bytes"
	"testing"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs/memory"
)

func TestEpochWithoutRecordsReplacesNoFile(t *testing.T) {
	type epochs = []stream.EpochStart
	first, newEpoch := epochs{{Epoch: 1}}, epochs{{Epoch: 1}, {Epoch: 3, Start: 1}}
	for name, x := range map[string]struct {
		empty           bool // otherwise the log has one record
		was, now, wants epochs
	}{
		"new empty epoch":       {false, first, newEpoch, first},
		"second empty epoch":    {false, newEpoch, epochs{{Epoch: 1}, {Epoch: 5, Start: 1}}, newEpoch},
		"an empty log":          {true, first, epochs{{Epoch: 3}}, first},
		"epoch with records":    {false, first, epochs{{Epoch: 2}, {Epoch: 3, Start: 1}}, nil},
		"later epoch truncated": {false, newEpoch, epochs{{Epoch: 1}, {Epoch: 2, Start: 1}}, nil},
		"last epoch truncated":  {false, newEpoch, first, nil},
	} {
		disk := memory.New()
		var d *Dir
		if x.empty {
			d = openDir(disk.Mount())
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "a"}})
		} else {
			d, _, _ = newCatchUpFixture(t, disk)
		}
		for _, state := range []epochs{x.was, x.now} {
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskCheckpoint, Stream: sid("a"),
				State: &contract.LogState{Epochs: state}}})
			d.syncAll()
			if x.empty {
				d.logs[sid("a")].files.epochs = nil // as after a restart
			}
		}
		if x.wants == nil {
			x.wants = x.now
		}
		if got, _ := disk.DurableData("a-0/" + formats.EpochsFile); !bytes.Equal(got, formats.FormatEpochs(x.wants)) {
			t.Errorf("%s: the file has %q, want %v", name, got, x.wants)
		}
	}
}
