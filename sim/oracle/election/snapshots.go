package election

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/base/limit"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
)

// snapshotHold is how long retention spares a snapshot after the node has sent a part of it.
const snapshotHold = 30 * clock.Second

// snapshot is a metadata snapshot on the node's disk.
type snapshot struct {
	contract.Snapshot
	doubtful  bool // the node has reported it as corrupt, or the recovered log does not continue it
	fetched   bool
	heldUntil clock.Time
}

// batchSize is the size of a metadata batch, and its end offset.
type batchSize struct {
	next  record.Offset
	bytes int64
}

// segmentSize is the base offset of a segment of the metadata log, and an upper bound of its size.
type segmentSize struct {
	base  record.Offset
	bytes int64
}

// snapshots tracks a node's metadata snapshots (KIP-630).
type snapshots struct {
	kept      []snapshot // durable, and sorted by end offset
	writing   []snapshot
	offered   []record.Offset // the end offsets of the snapshots that leaders have offered
	fetching  bool
	logStart  record.Offset // a lower bound
	changedAt clock.Time    // when kept or logStart last changed

	appended   []batchSize       // since its last own snapshot; the recovered log counts as one batch at offset 0
	segments   []segmentSize     // not empty after the boot
	counted    record.Offset     // the high watermark when it last stored a snapshot
	durable    record.Offset     // a lower bound
	generation stream.Generation // of the last append or truncation
	byTime     int64             // the number of snapshots that only the interval justifies
	owed       bool              // it has committed enough bytes for a snapshot
	possibleAt clock.Time        // since when it could write a newer snapshot at any moment, or 0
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

// bytesIn returns the size of the batches that end after one offset, up to another.
func (s *snapshots) bytesIn(after, upTo record.Offset) (sum int64) {
	for _, b := range s.appended {
		if b.next > after && b.next <= upTo {
			sum += b.bytes
		}
	}
	return sum
}

// logBytes returns an upper bound of the size of the log.
func (s *snapshots) logBytes() (sum int64) {
	for _, segment := range s.segments {
		sum += segment.bytes
	}
	return sum
}

// truncate removes the segments from an offset on. Their bytes still count, because the disk truncates them later.
func (s *snapshots) truncate(to record.Offset) {
	for n := len(s.segments) - 1; n > 0 && s.segments[n].base >= to; n-- {
		s.segments[n-1].bytes += s.segments[n].bytes
		s.segments = s.segments[:n]
	}
}

func (c *Checker) checkSnapshots() {
	s, ev, fx := &c.snapshots, c.step.Event, c.step.Effects
	c.trackLog()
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
	for i := range fx.Stores {
		store, w := &fx.Stores[i], snapshot{}
		if !strings.HasSuffix(store.Slot.Name, ".checkpoint") {
			continue
		}
		if store.Remove {
			c.checkDeletion(store.Slot)
		} else if n, _ := fmt.Sscanf(store.Slot.Name, contract.SnapshotFolder+"/%d-%d", &w.End, &w.Epoch); n == 2 {
			c.checkNewSnapshot(w, store.Bytes)
		}
	}
	if oldest := first(s.kept); stored >= 0 && len(s.kept) > 1 && !s.fetching && !c.stopping && !oldest.doubtful &&
		c.now >= oldest.heldUntil && c.exceedsRetention(oldest, 0) {
		c.fail("keeps the metadata snapshot at offset %d beyond its retention limits", oldest.End)
	}
	end := c.is.Applied + 1
	able := c.life.readyAt > 0 && len(s.writing) == 0 && !s.fetching && s.durable >= end
	if able && fx.Publish != nil && s.bytesIn(s.counted, end) >= max(c.config.Metadata.SnapshotBytes, 1) {
		s.owed = true
	}
	if img := c.step.Image; !able || img == nil || img.At().Offset < first(s.kept[max(len(s.kept)-1, 0):]).End {
		s.possibleAt = 0
	} else if s.possibleAt == 0 {
		s.possibleAt = c.now
	}
}

func (c *Checker) trackLog() {
	s, ev := &c.snapshots, c.step.Event
	if ev.Kind == contract.EvBoot {
		for _, found := range ev.Boot.Snapshots {
			s.kept = append(s.kept, snapshot{Snapshot: found, doubtful: found.End < ev.Boot.Metadata.LogStart})
		}
		s.segments = []segmentSize{{}}
		for _, segment := range ev.Boot.Metadata.Segments {
			s.segments = append(s.segments, segmentSize{segment.Base, int64(segment.Size)})
		}
		s.appended = []batchSize{{0, s.logBytes()}}
	} else if ev.Kind == contract.EvDurable && ev.Stream == stream.Metadata && ev.Generation == s.generation &&
		(c.was.Role != leader || c.was.Active) {
		s.durable = min(ev.UpTo, c.is.LogEnd)
	}
	for i := range c.step.Effects.Disk {
		switch op := &c.step.Effects.Disk[i]; {
		case op.Stream != stream.Metadata:
		case op.Kind == contract.DiskAppend:
			s.appended = append(s.appended, batchSize{op.Batch.NextOffset(), int64(op.Batch.Size)})
			s.segments[len(s.segments)-1].bytes += int64(op.Batch.Size)
			s.generation = op.Generation
		case op.Kind == contract.DiskRoll:
			s.segments = append(s.segments, segmentSize{base: op.Base})
		case op.Kind == contract.DiskDelete:
			s.logStart, s.changedAt = op.To, c.now
		case op.Kind == contract.DiskTruncate: // the removed batches must not make a snapshot due
			s.logStart, s.durable, s.counted, s.generation = 0, 0, max(s.counted, c.was.LogEnd), op.Generation
			if op.All {
				s.truncate(op.Base)
				s.segments = append(s.segments, segmentSize{base: op.Base})
			} else {
				s.truncate(op.To)
			}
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

// checkNewSnapshot: a ready node writes a snapshot after enough bytes of the log, and once in each interval.
func (c *Checker) checkNewSnapshot(w snapshot, file []byte) {
	s, limits := &c.snapshots, &c.config.Metadata
	w.Bytes, w.fetched = int64(len(file)), s.fetching && slices.Contains(s.offered, w.End)
	if it := record.Batches(file); it.Next() {
		if records := it.Batch.Records(nil, nil); records.Next() {
			header, _ := image.ParseControl(record.ControlSnapshotHeader, records.Record.Value)
			w.Last = header.(*image.SnapshotHeader).LastContainedTimestamp
		}
	}
	s.writing, s.owed, s.counted = append(s.writing, w), false, max(s.counted, c.is.HighWatermark)
	if w.fetched {
		return
	}
	var previous record.Offset
	for i := range s.kept {
		if !s.kept[i].doubtful {
			previous = s.kept[i].End
		}
	}
	if s.bytesIn(record.NoOffset, c.is.HighWatermark) < limits.SnapshotBytes &&
		!c.config.Limits.Chooses(limit.EarlySnapshot, int64(w.End-1)) && !c.precedesDowngrade(previous) {
		if s.byTime++; limits.SnapshotMs <= 0 || s.byTime > int64((c.now-c.life.readyAt)/millis(limits.SnapshotMs)) {
			c.fail("writes the metadata snapshot at offset %d before its size limit or interval", w.End)
		}
	}
	s.appended = slices.DeleteFunc(s.appended, func(b batchSize) bool { return b.next <= w.End })
}

// snapshotDue: a node writes a snapshot after enough bytes, and if it could have done so for a whole interval.
func (c *Checker) snapshotDue() string {
	s, interval := &c.snapshots, millis(c.config.Metadata.SnapshotMs)
	late := interval > 0 && s.possibleAt > 0 && c.now > s.possibleAt+interval+timerSlack
	return unless(!s.owed && !late, "it must have written a metadata snapshot")
}

func (c *Checker) exceedsRetention(oldest *snapshot, logBytes int64) bool {
	total := logBytes
	for i := range c.snapshots.kept {
		if k := &c.snapshots.kept[i]; !k.doubtful {
			total += k.Bytes
		}
	}
	limits := &c.config.Metadata
	return limits.RetentionBytes >= 0 && total > limits.RetentionBytes ||
		limits.RetentionMs >= 0 && int64(c.step.Wall-oldest.Last) > limits.RetentionMs
}

// checkDeletion: retention deletes the oldest snapshot, unless it is the only one or is being downloaded. A fetched
// snapshot replaces all others. The segments below the next snapshot then no longer count toward the size limit.
func (c *Checker) checkDeletion(slot contract.Slot) {
	s := &c.snapshots
	i := slices.IndexFunc(s.kept, func(k snapshot) bool { return k.Slot() == slot })
	if i < 0 {
		return
	}
	switch k := &s.kept[i]; {
	case c.step.Event.Kind == contract.EvTruncated && len(s.kept) > 1:
	case k.heldUntil > c.now:
		c.fail("deletes the metadata snapshot at offset %d while another node downloads it", k.End)
	case k.doubtful && len(s.kept) > 1:
	case i == len(s.kept)-1 || !c.exceedsRetention(k, s.logBytes()) && !c.precedesDowngrade(k.End):
		c.fail("deletes the metadata snapshot at offset %d, which its retention limits cover", k.End)
	}
	for !s.kept[i].doubtful && i+1 < len(s.kept) && len(s.segments) > 1 && s.segments[1].base <= s.kept[i+1].End {
		s.segments = s.segments[1:]
	}
	s.kept, s.changedAt = slices.Delete(s.kept, i, i+1), c.now
}
