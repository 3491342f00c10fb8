package segment

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

var spreadTopics = []string{"a", "b", "c"}

// newParallelWriteFixture returns a Dir that writes to its three logs in reverse order, their next Appends, and the
// expected contents of each file.
func newParallelWriteFixture(t *testing.T, disk *memory.Disk) (d *Dir, ops []contract.DiskOp, want []byte) {
	_, appends, all := newCatchUpFixture(t, memory.New())
	d = openDir(disk.Mount())
	d.SpreadWrites(len(spreadTopics), func(n int, do func(int)) {
		for i := n - 1; i >= 0; i-- {
			do(i)
		}
	})
	for _, topic := range spreadTopics {
		for i := range appends {
			appends[i].Stream, appends[i].CatchesUp = sid(topic), false
		}
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid(topic), Topic: topic}, appends[0]})
		ops = append(ops, appends[1:]...)
	}
	return d, ops, all[len(all)/4:]
}

func TestSpreadWritesEachLogOnce(t *testing.T) {
	disk := memory.New()
	d, ops, want := newParallelWriteFixture(t, disk)
	var written []string
	disk.Before = func(op memory.Op) error {
		if op.Kind == memory.OpWrite && strings.HasSuffix(op.Path, ".log") {
			written = append(written, op.Path[:1])
		}
		return nil
	}
	if events := d.writeAll(ops); len(events) != len(spreadTopics) || !slices.Equal(written, []string{"c", "b", "a"}) {
		t.Errorf("got events %v after writes to %v", events, written)
	}
	d.WantAll()
	d.syncAll()
	for _, topic := range spreadTopics {
		if got, _ := disk.DurableData(topic + "-0/" + formats.LogName(1)); !bytes.Equal(got, want) {
			t.Errorf("%s has %q", topic, got)
		}
	}
}

// A failed write is not retried, and its log's append is not reported as written.
func TestFailedSpreadWriteFences(t *testing.T) {
	disk := memory.New()
	d, ops, _ := newParallelWriteFixture(t, disk)
	failed := false
	disk.Before = func(op memory.Op) error {
		if !failed && strings.HasPrefix(op.Path, "b-") {
			failed = true
			return vfs.ErrIO
		}
		return nil
	}
	events := d.writeAll(ops)
	if len(events) != 2 || events[0].Stream != sid("a") || events[1].Kind != contract.EvIOFailed ||
		events[1].Stream != sid("b") {
		t.Errorf("unexpected events %v", events)
	}
}
