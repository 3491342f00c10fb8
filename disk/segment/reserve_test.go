package segment

import (
	"bytes"
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/prewrite"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// The log must contain all batches, whichever other work runs between the steps of a prewrite.
func TestPrewriteWithOtherWorkInBetween(t *testing.T) {
	others := map[string]func(*Dir){
		"nothing": func(*Dir) {},
		"sync":    func(d *Dir) { d.syncAll() },
		"reclaim": func(d *Dir) {
			d.SetScarce(true)
			d.Reclaim(func(stream.ID) bool { return false }, nil)
		},
	}
	for name, other := range others { // any order: independent
		for after := range 3 {
			disk := memory.New()
			d, ops, want := newCatchUpFixture(t, disk)
			var set prewrite.Set
			set.Gather(ops)
			steps := []func(){func() { d.Reserve(set.Runs) }, set.Runs[0].Write, func() { d.Confirm(set.Runs, nil) }}
			for _, step := range slices.Insert(steps, after+1, func() { other(d) }) {
				step()
			}
			d.writeAll(ops)
			events := d.syncAll()
			got, _ := disk.DurableData("a-0/" + formats.LogName(0))
			if set.Runs[0].File == nil || len(events) != 1 || events[0].UpTo != 4 || !bytes.HasPrefix(got, want) {
				t.Errorf("%s after step %d: events %v, %d of %d bytes", name, after, events, len(got), len(want))
			}
		}
	}
}

func TestFailedPrewriteTakesDirectoryOffline(t *testing.T) {
	d, ops, _ := newCatchUpFixture(t, memory.New())
	var set prewrite.Set
	set.Gather(ops)
	d.Reserve(set.Runs)
	set.Runs[0].Err = vfs.ErrIO
	_, events := d.Write(ops, d.Confirm(set.Runs, nil))
	if len(events) != 1 || events[0].Kind != contract.EvIOFailed {
		t.Errorf("events %v, want only IOFailed", events)
	}
}
