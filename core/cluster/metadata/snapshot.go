package metadata

import (
	"errors"
	"fmt"

	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

func newestEpoch(list []contract.Snapshot) record.Epoch {
	if len(list) == 0 {
		return record.NoEpoch
	}
	return list[len(list)-1].Epoch
}

// SurvivesStart reports whether the next start would find any metadata, whatever happens.
func (l *Log) SurvivesStart() bool { return l.Quorum.Ends.Durable > 0 || len(l.snaps.kept) > 0 }

// snapshots are those of the metadata log: read at boot, written and cleaned from then on.
//
// Invariants: kept are on disk, whole, by rising end; the log reaches back to the first of them, or
// to offset 0. The log start is never above the last.
type snapshots struct {
	kept     []contract.Snapshot
	bad      []contract.Snapshot // found damaged at boot: they go when a newer one is stored
	reading  *snapshotReader
	writing  *snapshotWriter
	fetching *snapshotFetch   // on its way from the leader
	bytes    int64            // of the log since the last one ends, committed or read back
	since    contract.Instant // when the last one was begun, or the node

	held map[record.Offset]contract.Instant // until when each snapshot in transfer is kept, by its end

	// tierEnd is where tier.Feature was lowered or corrupt data ends, until everything before it is deleted.
	tierEnd record.Offset
}

// snapshotReader is a file of a snapshot's layout on its way into memory.
type snapshotReader struct {
	slot      contract.Slot
	snapshot  contract.Snapshot
	bootstrap bool
	pos       int64
	next      record.Offset
	last      record.UnixMillis // by the header
	lineage   lineage           // by the header
	header    bool
	footer    bool
	later     bool            // it has a metadata.version of a later release
	records   []image.Record  // of a bootstrap file, or of the snapshot at offset 0
	controls  []image.Control // that say who votes
}

var errSnapshotEnd = errors.New("the snapshot has no footer")

// bootSources begins to read what the metadata starts from: the bootstrap file for an empty log,
// the newest snapshot that the log goes on from, the log. It returns false, halted, if nothing
// reaches the log's start.
func (l *Log) bootSources(b *contract.Boot) bool {
	s, log := &l.snaps, &l.Quorum.Log
	s.since = l.Now.Mono
	alone := l.Config.Alone() && l.Quorum.WasNotFollower()
	var newer *contract.Snapshot
	for i, snapshot := range b.Snapshots {
		switch {
		case !alone && i == len(b.Snapshots)-1 && outdated(log, snapshot):
			newer = &b.Snapshots[i]
		case alone && snapshot.End > log.Ends.Log:
			l.Halt(fmt.Sprintf("the metadata log ends at offset %d, but snapshot %s extends to offset %d: the log "+
				"has lost records", log.Ends.Log, snapshot.Name(), snapshot.End))
			return false
		case snapshot.End < log.Start:
			s.bad = append(s.bad, snapshot) // the log does not go on from it
		default:
			s.kept = append(s.kept, snapshot)
		}
	}
	if newer != nil {
		l.goOnFrom(*newer)
		return true
	}
	if b.Bootstrap && log.Ends.Log == 0 {
		s.reading = &snapshotReader{slot: contract.Slot{Dir: contract.MetadataDir, Name: contract.BootstrapName},
			bootstrap: true}
		l.loadSnapshot()
		return true
	}
	return l.readNewest()
}

// readNewest begins to read the newest snapshot that is left, or the log if there is none.
func (l *Log) readNewest() bool {
	s, m := &l.snaps, l
	m.replay, m.Replayer = nil, image.NewReplayer(image.Empty())
	n := len(s.kept)
	switch {
	case n > 0:
		newest := s.kept[n-1]
		s.reading = &snapshotReader{slot: newest.Slot(), snapshot: newest}
		l.loadSnapshot()
	case m.Quorum.Start > 0:
		l.cannotLoad(fmt.Sprintf("the metadata log begins at offset %d, but no valid snapshot covers the earlier "+
			"offsets", m.Quorum.Start))
		return false
	default:
		m.loadedTo = 0 // ReplaySlice loads the log, if there is one
	}
	return true
}

// outdated reports whether a log is behind a snapshot, or is none that goes on from it: its last
// epoch is older than that of the last record contained (Kafka's truncateToLatestSnapshot). A log
// that begins where the snapshot ends, and is empty, goes on from it.
func outdated(log *stream.Log, s contract.Snapshot) bool {
	return s.End > log.Ends.Log || s.Epoch > log.Epochs.Latest() && !(log.Start == s.End && log.Ends.Log == s.End)
}

func (l *Log) loadSnapshot() {
	r := l.snaps.reading
	l.loading = l.Load(contract.Job{Slot: r.slot, Pos: r.pos}, env.Continuation{Kind: env.LoadSnapshot})
}

// OnSnapshotLoaded takes in a piece of the file that is being read.
func (l *Log) OnSnapshotLoaded(loaded *contract.Loaded) {
	if l.Halted {
		return
	}
	l.loading = 0
	r := l.snaps.reading
	err := error(nil)
	if loaded.Err != errcode.None {
		err = errors.New(loaded.Err.String())
	}
	it := record.Batches(loaded.Bytes)
	end := r.pos + int64(len(loaded.Bytes))
	for err == nil && it.Next() {
		b := it.Batch
		err = r.take(l, &b)
		r.pos += int64(b.Size)
	}
	switch {
	case err != nil:
	case it.Err() != nil:
		err = it.Err()
	case r.pos < end: // a piece is whole batches, so this is the end of the file
		err = errors.New("the snapshot's last batch is truncated")
	case len(loaded.Bytes) == 0 && !r.footer:
		err = errSnapshotEnd
	}
	if err != nil {
		l.snapshotFailed(err)
		return
	}
	if !r.footer {
		return // ReplaySlice asks for the next piece
	}
	if r.bootstrap {
		l.bootstrap = r.records
		l.snaps.reading = nil
		l.readNewest()
	}
}

// take decodes a batch: header first, footer last, offsets from 0 without a gap.
func (r *snapshotReader) take(l *Log, b *record.Batch) error {
	if r.footer || b.BaseOffset != r.next {
		return fmt.Errorf("unexpected batch at offset %d: expected offset %d or the end of the snapshot", b.BaseOffset,
			r.next)
	}
	if err := b.CheckCRC(); err != nil {
		return err
	}
	r.next = b.NextOffset()
	records := b.Records(nil, nil)
	for records.Next() {
		var err error
		if b.Control() {
			err = r.control(&records.Record)
		} else {
			err = r.data(l, records.Record.Value)
		}
		if err != nil {
			return err
		}
	}
	return records.Err()
}

func (r *snapshotReader) control(rec *record.Record) error {
	control, err := parseControl(rec)
	if err != nil {
		return err
	}
	switch h := control.(type) {
	case *image.SnapshotHeader:
		if r.header {
			return errors.New("the snapshot has more than one header")
		}
		r.header, r.last = true, h.LastContainedTimestamp
		if h.Lineage != nil {
			r.lineage = lineage(*h.Lineage)
		}
	case *image.SnapshotFooter:
		r.footer = true
	default:
		err = quorum.Check(h)
		r.controls, r.later = append(r.controls, h), err != nil
	}
	if err == nil && !r.header {
		err = errors.New("the snapshot does not begin with a header")
	}
	return err
}

func (r *snapshotReader) data(l *Log, value []byte) error {
	decoded, _, err := image.ParseRecord(value)
	if err == nil {
		err = checkLevel(decoded)
		r.later = err != nil
	}
	switch {
	case err != nil:
		return err
	case !r.header:
		return errors.New("the snapshot does not begin with a header")
	case r.bootstrap || r.snapshot.End == 0: // no record of the log is in it: it says how the log begins
		r.records = append(r.records, decoded)
	default:
		l.noteRegistration(decoded)
		l.replay = append(l.replay, positionedRecord{r.at(), decoded})
	}
	return nil
}

// at is how far the log is contained in what the snapshot's records make.
func (r *snapshotReader) at() image.At {
	return image.At{Offset: r.snapshot.End - 1, Epoch: r.snapshot.Epoch, Timestamp: r.last}
}

func parseControl(r *record.Record) (image.Control, error) {
	kind, err := record.ParseControlKey(r.Key)
	if err != nil {
		return nil, err
	}
	return image.ParseControl(kind, r.Value)
}

// snapshotFailed gives a snapshot up: the one before it serves, with the log from there on.
func (l *Log) snapshotFailed(err error) {
	s, r := &l.snaps, l.snaps.reading
	if r.bootstrap {
		l.Halt(contract.BootstrapName + ": " + err.Error())
		return
	}
	if r.later { // it is whole: without it a cluster that was only formatted would begin with other levels, and without its users
		l.Halt(r.slot.Name + ": " + err.Error())
		return
	}
	l.Note(contract.NoteBadSnapshot, env.Text("file", r.slot.Name), env.Text("reason", err.Error()))
	s.reading = nil
	s.bad = append(s.bad, r.snapshot)
	s.kept = s.kept[:len(s.kept)-1]
	l.readNewest()
}

// snapshotRead ends the reading of a snapshot whose records are all replayed: the log goes on from
// its end. What a snapshot holds is committed: the working image of a leadership that ends goes
// back to it.
func (l *Log) snapshotRead() {
	m, r := l, l.snaps.reading
	l.snaps.reading = nil
	if len(r.records) > 0 {
		l.bootstrap = r.records
	}
	l.stale.lineage = r.lineage
	for i := range l.snaps.kept {
		if s := &l.snaps.kept[i]; s.End == r.snapshot.End {
			s.Last = r.last // only the header has the time of a fetched snapshot, which retention needs
		}
	}
	m.Quorum.Restore(r.snapshot.End, r.controls)
	m.Replayer.Controls(r.controls)
	if r.snapshot.End > 0 {
		m.Replayer.Skip(r.at())
	}
	if l.snaps.fetching == nil { // else the other parts have still to hear what it changes
		l.Committed = l.Working()
	}
	m.loadedTo, m.loadedEpoch = max(r.snapshot.End, m.Quorum.Start), r.snapshot.Epoch
}
