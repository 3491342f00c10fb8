package metadata

import (
	"slices"

	"odradek/core/base/limit"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// snapshotWriter builds a snapshot of one committed image, some records a Step. The image stays as
// it is, however the log goes on.
type snapshotWriter struct {
	snapshot contract.Snapshot
	level    int16
	cursor   *image.Cursor
	next     record.Offset // within the file
	bytes    []byte
	stored   bool // its Store is under way
}

// snapshotRecords bounds the records of one of its batches, and snapshotBatch the bytes: what one
// Step builds.
const (
	snapshotRecords = env.WorkPerStep
	snapshotBatch   = contract.LoadBytes / 2
)

// MaybeSnapshot begins a snapshot of the committed image when enough of the log, or enough time,
// has passed since the last one (Kafka's metadata.log.max.record.bytes.between.snapshots and
// metadata.log.max.snapshot.interval.ms). One is written at a time.
func (l *Log) MaybeSnapshot(timeUp bool) {
	s, at := &l.snaps, l.Committed.At()
	timeUp = timeUp || l.Config.Limits.Chooses(limit.EarlySnapshot, int64(at.Offset))
	if l.Stage != env.StageReady || l.Stop != env.Serving || s.writing != nil || s.fetching != nil ||
		!timeUp && s.bytes < l.Config.Metadata.SnapshotBytes && !s.needsTierExitSnapshot() {
		return
	}
	end := at.Offset + 1
	if l.Quorum.Ends.Durable < end {
		// Others have it on their disks; this one must not have a snapshot of what its own log may
		// lose. When it has it, too, it comes here again.
		return
	}
	// A controller is ready before it has read anything, and knows no voters then.
	if n := len(s.kept); end == 0 || n > 0 && s.kept[n-1].End >= end {
		return
	}
	s.writing = &snapshotWriter{snapshot: contract.Snapshot{End: end, Epoch: at.Epoch, Last: at.Timestamp},
		level:  l.Committed.Feature(image.MetadataVersion),
		cursor: l.Committed.Cursor()}
	s.bytes, s.since = 0, l.Now.Mono
	header := &image.SnapshotHeader{LastContainedTimestamp: at.Timestamp, Lineage: l.stale.lineage.upTo(end)}
	l.appendSnapshot(record.AttrControl, slices.Concat([]image.Control{header}, l.Quorum.SnapshotControls(end)), nil)
}

// SnapshotDue is the deadline of the interval.
func (l *Log) SnapshotDue() {
	l.MaybeSnapshot(true)
	l.ArmSnapshot()
}

func (l *Log) ArmSnapshot() {
	if ms := l.Config.Metadata.SnapshotMs; ms > 0 {
		l.After(env.Key(env.TimerSnapshot, 0), ms)
	}
}

// BuildingSnapshot reports whether there is a slice to build.
func (l *Log) BuildingSnapshot() bool { return l.snaps.writing != nil && !l.snaps.writing.stored }

// SnapshotSlice builds one batch; after the last one the footer, and the file is stored whole.
func (l *Log) SnapshotSlice() {
	if !l.BuildingSnapshot() {
		return
	}
	w := l.snaps.writing
	if records := w.cursor.Next(l.Config.Limits.Of(snapshotRecords)); len(records) > 0 {
		l.appendSnapshot(0, nil, records)
		return
	}
	l.appendSnapshot(record.AttrControl, []image.Control{&image.SnapshotFooter{}}, nil)
	w.stored = true
	w.snapshot.Bytes = int64(len(w.bytes))
	l.logdir.Dirs[contract.MetadataDir].Spend(w.snapshot.Bytes)
	l.Effects.Stores = append(l.Effects.Stores, contract.Store{Slot: w.snapshot.Slot(), Version: SnapshotWritten,
		Bytes: w.bytes})
}

// appendSnapshot adds records to the file, in a batch or, where they are long, several.
func (l *Log) appendSnapshot(attributes record.Attributes, controls []image.Control, records []image.Record) {
	w, builder := l.snaps.writing, &l.builder
	begin := func() {
		spec := record.PlainSpec(attributes)
		spec.BaseOffset, spec.LeaderEpoch = w.next, w.snapshot.Epoch
		builder.Reset(spec)
	}
	end := func() {
		b, err := builder.Build(nil)
		if err != nil {
			panic("invariant: cannot build a snapshot batch: " + err.Error())
		}
		w.next, w.bytes = b.NextOffset(), append(w.bytes, b.Data...)
	}
	begin()
	for _, r := range controls {
		value, err := image.AppendControl(nil, r)
		if err != nil {
			panic("invariant: cannot encode a control record: " + err.Error())
		}
		builder.Append(l.Now.Wall, record.AppendControlKey(nil, r.ControlType()), value, nil)
	}
	for _, r := range records {
		value, err := image.AppendRecord(nil, r, image.VersionFor(r, w.level))
		if err != nil {
			panic("invariant: cannot encode a metadata record at the current metadata.version: " + err.Error())
		}
		if builder.Count() > 0 && builder.Size()+len(value) > l.Config.Limits.Of(snapshotBatch) {
			end()
			begin()
		}
		builder.Append(l.Now.Wall, nil, value, nil)
	}
	end()
}

// SnapshotStored takes the written snapshot in: it is on disk for good, and older ones and the log
// below may go.
func (l *Log) SnapshotStored(slot contract.Slot) {
	s := &l.snaps
	if w := s.fetching; w != nil && slot == w.snapshot.Slot() {
		l.fetchedSnapshotStored(w)
		return
	}
	if s.writing == nil || slot != s.writing.snapshot.Slot() {
		return
	}
	written := s.writing.snapshot
	s.writing = nil
	if n := len(s.kept); n > 0 && s.kept[n-1].End > written.End { // a fetched snapshot has replaced the log meanwhile
		l.removeSnapshot(written)
		return
	}
	s.kept = append(s.kept, written)
	for _, bad := range s.bad {
		if bad.Slot() != slot {
			l.removeSnapshot(bad)
		}
	}
	s.bad = nil
	l.DeleteOld()
	if s.needsTierExitSnapshot() {
		l.MaybeSnapshot(false)
	}
}

// The versions of a snapshot's slot.
const (
	SnapshotWritten uint64 = 1
	snapshotRemoved uint64 = 2
)

func (l *Log) removeSnapshot(s contract.Snapshot) {
	l.Effects.Stores = append(l.Effects.Stores, contract.Store{Slot: s.Slot(), Version: snapshotRemoved, Remove: true})
}

// DeleteOld lets the oldest snapshot go, and the segments wholly below the end of the next one,
// while log and snapshots are larger than metadata.max.retention.bytes or the oldest is older than
// metadata.max.retention.ms. The last snapshot stays, and so does the log from its end on.
func (l *Log) DeleteOld() {
	if l.Stop != env.Serving {
		return // the log may be closed already: the next life cleans it
	}
	s, q, limits := &l.snaps, l.Quorum, &l.Config.Metadata
	for len(s.kept) >= 2 {
		var total int64
		for i := range s.kept {
			total += s.kept[i].Bytes
		}
		for _, segment := range q.Segments() {
			total += int64(segment.Size)
		}
		bySize := limits.RetentionBytes >= 0 && total > limits.RetentionBytes
		byTime := limits.RetentionMs >= 0 && int64(l.Now.Wall)-int64(s.kept[0].Last) > limits.RetentionMs
		if !bySize && !byTime && s.kept[0].End >= s.tierEnd || !l.releaseSnapshot(s.kept[0].End) {
			break
		}
		l.removeSnapshot(s.kept[0])
		s.kept = slices.Delete(s.kept, 0, 1)
		if start := s.kept[0].End; start > q.Start && q.DeleteBelow(start) {
			l.Disk(contract.DiskOp{Kind: contract.DiskDelete, Stream: stream.Metadata, To: start})
		}
	}
	l.trimTier()
}
