package election

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
)

// snapshot is a metadata snapshot on the node's disk.
type snapshot struct {
	contract.Snapshot
	doubtful bool // the node has reported it as corrupt, or the recovered log does not continue it
}

// snapshots tracks a node's metadata snapshots (KIP-630).
type snapshots struct {
	kept      []snapshot // durable, and sorted by end offset
	writing   []snapshot
	fetching  bool
	logStart  record.Offset // a lower bound
	changedAt clock.Time    // when kept or logStart last changed
}

// find returns the snapshot with an end offset, or an empty one.
func (s *snapshots) find(end record.Offset) *snapshot {
	if i := slices.IndexFunc(s.kept, func(k snapshot) bool { return k.End == end }); i >= 0 {
		return &s.kept[i]
	}
	return &snapshot{}
}

// oldestValid returns the oldest snapshot that the node certainly uses, or else the newest one.
func (s *snapshots) oldestValid() (found contract.Snapshot) {
	for i := range s.kept {
		if found = s.kept[i].Snapshot; !s.kept[i].doubtful {
			break
		}
	}
	return found
}

// trackSnapshots follows the snapshots on the node's disk, which its responses to fetches must match.
func (c *Checker) trackSnapshots() {
	s, ev := &c.snapshots, c.step.Event
	c.trackLogStart()
	c.trackRejections()
	stored := slices.IndexFunc(s.writing, func(w snapshot) bool {
		return ev.Kind == contract.EvStored && ev.Slot == w.Slot()
	})
	if stored >= 0 {
		w := s.writing[stored]
		s.kept = append(slices.DeleteFunc(s.kept, func(k snapshot) bool { return k.End == w.End }), w)
		slices.SortFunc(s.kept, func(a, b snapshot) int { return int(a.End - b.End) })
		s.writing, s.changedAt = slices.Delete(s.writing, stored, stored+1), c.now
	}
	for i := range c.step.Effects.Stores {
		store, w := &c.step.Effects.Stores[i], snapshot{}
		if !strings.HasSuffix(store.Slot.Name, ".checkpoint") {
			continue
		}
		if store.Remove {
			s.kept = slices.DeleteFunc(s.kept, func(k snapshot) bool { return k.Slot() == store.Slot })
			s.changedAt = c.now
		} else if n, _ := fmt.Sscanf(store.Slot.Name, contract.SnapshotFolder+"/%d-%d", &w.End, &w.Epoch); n == 2 {
			w.Bytes = int64(len(store.Bytes))
			s.writing = append(s.writing, w)
		}
	}
}

func (c *Checker) trackLogStart() {
	s, ev := &c.snapshots, c.step.Event
	if ev.Kind == contract.EvBoot {
		for _, found := range ev.Boot.Snapshots {
			s.kept = append(s.kept, snapshot{Snapshot: found, doubtful: found.End < ev.Boot.Metadata.LogStart})
		}
	}
	for i := range c.step.Effects.Disk {
		switch op := &c.step.Effects.Disk[i]; {
		case op.Stream != stream.Metadata:
		case op.Kind == contract.DiskDelete:
			s.logStart, s.changedAt = op.To, c.now
		case op.Kind == contract.DiskTruncate:
			s.logStart = 0
		}
	}
}

// trackRejections marks the snapshots that the node reports as corrupt.
func (c *Checker) trackRejections() {
	for _, note := range c.step.Effects.Notes {
		for i := 0; note.Kind == contract.NoteBadSnapshot && i < len(c.snapshots.kept); i++ {
			k := &c.snapshots.kept[i]
			if slices.Contains(note.Fields, contract.KeyValue{Key: "file", Value: k.Slot().Name}) {
				k.doubtful = true
			}
		}
	}
}
