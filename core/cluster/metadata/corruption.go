package metadata

import (
	"fmt"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
)

// A node repairs corrupt metadata files in one of two ways (design record 116). If it has the metadata in memory, it
// writes a snapshot and deletes everything before it. If it cannot load the metadata, its host sets the log aside and
// starts it again, and it copies the log from the controllers.

// mayCopyFromOthers reports whether other controllers are configured, and nothing shows that they lack metadata which
// this node has. With --accept-data-loss, the operator has said that they do.
func (l *Log) mayCopyFromOthers(b *contract.Boot) bool {
	conflict, _ := evidence.ParseConflict(b.Quorum.Conflict)
	hasOthers := !l.Config.Alone() || b.Quorum.Joins
	return hasOthers && !b.Quorum.AcceptsLoss && conflict != evidence.Forked && conflict != evidence.Diverged
}

// checkRecovered halts the node if the start needs records that recovery has not found. It returns false in that case.
func (l *Log) checkRecovered(b *contract.Boot) bool {
	l.mayCopy = l.mayCopyFromOthers(b)
	o, covered := &b.Metadata, record.Offset(0)
	if n := len(b.Snapshots); n > 0 {
		covered = b.Snapshots[n-1].End
	}
	if o.Damage != "" {
		l.cannotLoad("metadata log: " + o.Damage)
		return false
	}
	for _, lost := range o.Lost {
		if lost.To > covered {
			l.cannotLoad(fmt.Sprintf("metadata log: offsets %d to %d are corrupt: %s. If other controllers are "+
				"running, start this node once with --discard-metadata --accept-data-loss; otherwise restore it from "+
				"a backup", lost.From, lost.To-1, lost.Why))
			return false
		}
		l.replaceBelow(lost.To, lost.Why)
	}
	conflict, _ := evidence.ParseConflict(b.Quorum.Conflict)
	if isEmpty := o.LogEnd == 0 && len(b.Snapshots) == 0; isEmpty && b.Streams > 0 && conflict != evidence.Discarded {
		// A new cluster would treat all partitions as strays. A new directory may be a mistake in the configuration.
		l.mayCopy = l.mayCopy && len(b.Dirs[contract.MetadataDir].History) > 0
		l.cannotLoad(fmt.Sprintf("the metadata log is empty, but the log directories contain %d partitions: the "+
			"metadata directory (metadata.log.dir, or else the first of log.dirs) was lost or changed. Start the node "+
			"with the original directory or, if other controllers have the metadata, once with --discard-metadata",
			b.Streams))
	}
	return !l.Halted
}

// cannotLoad halts the node, because the files that it needs to load the metadata are corrupt or missing.
func (l *Log) cannotLoad(reason string) {
	l.Halt(reason)
	l.Effects.Halts[len(l.Effects.Halts)-1].CopiesMetadata = l.mayCopy
}

// usableQuorumState returns the contents of the quorum-state file, or nil if the node can do without a corrupt one. A
// controller has then forgotten its vote, so it abstains until it has caught up.
func (l *Log) usableQuorumState(text []byte) []byte {
	_, err := image.ParseQuorumState(text)
	if text == nil || err == nil || !l.mayCopy {
		return text
	}
	l.noteCorruption(err.Error(), "the node writes the file again")
	if l.Config.Controller && l.stale.conflict == evidence.NoConflict {
		l.stale.lostOnlyVote = true
		l.setConflict(evidence.Behind, "this controller's quorum-state file was corrupt")
	}
	return nil
}

// replaceBelow makes the node write a snapshot that reaches the offset end, and delete all earlier ones and the log
// below it.
func (l *Log) replaceBelow(end record.Offset, reason string) {
	if end > l.snaps.tierEnd {
		l.snaps.tierEnd = end
		l.noteCorruption(reason, "the node replaces the corrupt part with a snapshot")
	}
}

// replaceAll is called when the leader cannot read what another node has asked for. That may be its newest snapshot, so
// it appends a record, after which it can write a later one.
func (l *Log) replaceAll(reason string) {
	if l.Active && l.Stop == env.Serving && l.snaps.tierEnd == 0 {
		l.Quorum.RollNext = true // so that the corrupt segment can be deleted
		l.replaceBelow(l.Append([]image.Record{&image.NoOpRecord{}}), reason)
	}
}

func (l *Log) noteCorruption(reason, remedy string) {
	l.Note(contract.NoteMetadataCorrupt, env.Text("reason", reason), env.Text("remedy", remedy))
}

// checkPiece verifies a piece of a snapshot file.
func checkPiece(loaded *contract.Loaded) error {
	if loaded.Err != errcode.None || len(loaded.Bytes) == 0 {
		return fmt.Errorf("the file is missing, too short or unreadable (%v)", loaded.Err)
	}
	return checkBatches(loaded.Bytes)
}

func checkBatches(batches []byte) error {
	it := record.Batches(batches)
	for it.Next() {
		if err := it.Batch.CheckCRC(); err != nil {
			return err
		}
	}
	return it.Err()
}
