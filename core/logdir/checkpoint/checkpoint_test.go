package checkpoint

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/contract"
	"odradek/core/stream"
)

// dir models a directory with at most one partition of topic t, and its checkpoint files.
type dir struct {
	Files
	hasPartition bool
	listed       Set
	inFlight     []contract.Store
	disk         [Kinds]string
}

// build finishes the builds that are due, but defers some of them to the next call.
func (d *dir) build(t *rapid.T, all bool) {
	for b := range d.Builds {
		if !all && rapid.Bool().Draw(t, "goes on") {
			continue
		}
		if d.hasPartition {
			b.Add("t", 0, 1)
			d.listed.Add(b.Kind)
		}
		s := d.Finish(b)
		for i := range d.inFlight {
			if d.inFlight[i].Slot == s.Slot {
				t.Fatalf("two Stores of %s are in flight", s.Slot.Name)
			}
		}
		d.inFlight = append(d.inFlight, s)
	}
}

func (d *dir) store() {
	if len(d.inFlight) > 0 {
		s := d.inFlight[0]
		d.inFlight = d.inFlight[1:]
		d.disk[d.Stored(s.Slot, s.Version)] = string(s.Bytes)
	}
}

// A partition is created only when no stored or in-flight file lists an earlier one, and every waiting partition is
// eventually created.
func TestPartitionIsCreatedOnlyAfterStaleEntriesAreCleared(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := &dir{Files: New(1)}
		d.WantFirst()
		for range rapid.IntRange(1, 80).Draw(t, "steps") {
			switch rapid.IntRange(0, 4).Draw(t, "what") {
			case 0:
				if !d.hasPartition && !d.MayHaveOldEntry(0, "t") {
					d.createPartition(t)
				}
			case 1:
				if d.hasPartition {
					d.Removed(0, "t", d.listed)
					d.hasPartition, d.listed = false, 0
				}
			case 2:
				d.Want(0, Kind(rapid.IntRange(0, int(Kinds)-1).Draw(t, "file")))
			case 3:
				d.build(t, false)
			default:
				d.store()
			}
		}
		for range 9 {
			d.MayHaveOldEntry(0, "t")
			d.build(t, true)
			d.store()
		}
		if !d.AllStored() || d.Due() || !d.hasPartition && d.MayHaveOldEntry(0, "t") {
			t.Fatalf("stored: %t, due: %t", d.AllStored(), d.Due())
		}
	})
}

func (d *dir) createPartition(t *rapid.T) {
	for _, text := range d.disk {
		if strings.Contains(text, "t 0 ") {
			t.Fatalf("a partition was created while %q is on disk", text)
		}
	}
	for _, s := range d.inFlight {
		if strings.Contains(string(s.Bytes), "t 0 ") {
			t.Fatalf("a partition was created while %q is being written", s.Bytes)
		}
	}
	d.hasPartition = true
}

// When a directory fails, its waiting partitions are returned once, and none of its files is built.
func TestFailedDirectoryIsSkipped(t *testing.T) {
	s := New(2)
	s.WantFirst()
	s.Defer(1, stream.ID{Partition: 3})
	if ids := s.TakeDeferred(1); len(ids) != 1 || len(s.TakeDeferred(1)) != 0 {
		t.Errorf("%v waited", ids)
	}
	s.FailDirectory(1)
	s.WantAll()
	for b := range s.Builds {
		if b.Dir == 1 {
			t.Fatalf("file %d of a failed directory is built", b.Kind)
		}
		file := s.Finish(b)
		s.Stored(file.Slot, file.Version)
	}
	if !s.AllStored() {
		t.Error("AllStored waits for a failed directory")
	}
}
