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
	first, ledAnew := epochs{{Epoch: 1}}, epochs{{Epoch: 1}, {Epoch: 3, Start: 1}}
	for name, x := range map[string]struct {
		empty           bool // else the log has one record
		was, now, wants epochs
	}{
		"led anew":             {false, first, ledAnew, first},
		"and once more":        {false, ledAnew, epochs{{Epoch: 1}, {Epoch: 5, Start: 1}}, ledAnew},
		"an empty log":         {true, first, epochs{{Epoch: 3}}, first},
		"an epoch of records":  {false, first, epochs{{Epoch: 2}, {Epoch: 3, Start: 1}}, nil},
		"a later one was cut":  {false, ledAnew, epochs{{Epoch: 1}, {Epoch: 2, Start: 1}}, nil},
		"the last one was cut": {false, ledAnew, first, nil},
	} {
		disk := memory.New()
		var d *Dir
		if x.empty {
			d = openDir(disk.Mount())
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "a"}})
		} else {
			d, _, _ = catchingUp(t, disk)
		}
		for _, state := range []epochs{x.was, x.now} {
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskCheckpoint, Stream: sid("a"),
				State: &contract.LogState{Epochs: state}}})
			d.syncAll()
			if x.empty {
				d.logs[sid("a")].epochs = nil // as after a start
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
