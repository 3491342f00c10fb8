// Package metadata manages the metadata log. It drives the quorum state machine, replays records into metadata images,
// and writes and loads snapshots. Start with Log and Log.Boot.
package metadata

import (
	"fmt"

	"odradek/core/cluster/joining"
	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/stream"
)

// Log is this node's metadata log, with the requests that are waiting for it.
type Log struct {
	*env.Env
	logdir  *logdir.Dirs
	joining *joining.Joining

	Quorum         *quorum.Quorum
	dirCreated     bool           // the log's directory exists
	deferredState  contract.Store // a quorum-state write that waits for the directory
	Point          record.Offset  // the recovery point, which is always committed
	Asked          bool           // a Checkpoint of the log is in progress
	builder        record.Builder
	Lead           bool // this node was elected, and appends LeaderChange once Tail is applied
	leadershipLost bool // leadership has ended, and the controller has not been notified yet
	Replayer       *image.Replayer

	leavesOnShutdown, hasLeft bool         // Leave removes this node from the voters; the result for HasLeft
	loggedVoters              *image.Voter // the first element of the voter list that was logged last

	// Tail holds the batches above the high watermark, in log order.
	Tail            []TailBatch
	Applied         int                // the number of batches of Tail in the working metadata image
	appliedRecords  int                // the number of records of Tail[Applied] in the working metadata image
	committed       int                // the batches of Tail in the committed metadata image, during notification
	openTransaction []positionedRecord // committed records of an unfinished metadata transaction

	// These fields track the loading of the log at startup, or of a fetched snapshot.
	reading  bool
	replay   []positionedRecord // records of a snapshot, not yet replayed
	loading  contract.JobID     // the Load in flight, 0 for none
	loadedTo record.Offset

	loadedEpoch record.Epoch // of the record before loadedTo, or 0 if that is unknown

	// bootstrap holds the initial records from bootstrap.checkpoint, or nil to use the defaults. The users are added in
	// both cases.
	bootstrap []image.Record
	users     []*image.UserScramCredentialRecord

	mayCopy bool // see mayCopyFromOthers

	stale staleness
	links map[record.NodeID]lastFetch // used by the leader

	snaps           snapshots
	deferredReplies []deferredReply              // wait for a commit
	peers           map[uint64]*contract.Request // pending quorum requests by token, at most one per connection
	delayedFetches  []*delayedFetch
	Reads           map[contract.JobID]*metadataRead
}

// New returns a Log that uses the given components.
func New(env *env.Env, logdir *logdir.Dirs, joining *joining.Joining) *Log {
	return &Log{Env: env, logdir: logdir, joining: joining}
}

// positionedRecord is a record with its position in the log.
type positionedRecord struct {
	at     image.At
	Record image.Record
}

// loadLog reads the next chunk of the metadata log.
func (l *Log) loadLog() {
	l.loading = l.Load(contract.Job{Stream: stream.Metadata, From: l.loadedTo},
		env.Continuation{Kind: env.LoadMetadata})
}

// OnPieceLoaded decodes a chunk of the metadata log. Recovery has verified the CRCs, but data from disk is verified
// again when it is used.
func (l *Log) OnPieceLoaded(loaded *contract.Loaded) {
	if l.Halted {
		return
	}
	l.loading = 0
	it := record.Batches(loaded.Bytes)
	for it.Next() {
		b := it.Batch
		if err := l.checkLoaded(&b); err != nil {
			l.cannotLoad(fmt.Sprintf("cannot decode the metadata log at offset %d: %v", b.BaseOffset, err))
			return
		}
		if err := l.decode(&b); err != nil { // The batch is intact, so another copy would not help.
			l.Halt(fmt.Sprintf("cannot decode the metadata log at offset %d: %v", b.BaseOffset, err))
			return
		}
		l.loadedTo, l.loadedEpoch = b.NextOffset(), b.LeaderEpoch
	}
	switch {
	case loaded.Err != errcode.None:
		l.cannotLoad(fmt.Sprintf("cannot read the metadata log at offset %d: %v", l.loadedTo, loaded.Err))
	case it.Err() != nil:
		l.cannotLoad(fmt.Sprintf("cannot decode the metadata log at offset %d: %v", l.loadedTo, it.Err()))
	case len(loaded.Bytes) == 0 && l.loadedTo < l.Quorum.Ends.Log:
		l.cannotLoad(fmt.Sprintf("the metadata log ends at offset %d, but recovery found records up to offset %d",
			l.loadedTo, l.Quorum.Ends.Log))
	}
}

// checkLoaded verifies that a batch is intact, and is the next one.
func (l *Log) checkLoaded(b *record.Batch) error {
	if b.BaseOffset > l.loadedTo || b.NextOffset() <= l.loadedTo { // a snapshot may end within a batch
		return fmt.Errorf("expected offset %d", l.loadedTo)
	}
	// No checksum covers the epoch, and a wrong one could win an election. But each epoch begins with a control batch.
	if l.mayCopy && l.loadedEpoch > 0 && b.LeaderEpoch != l.loadedEpoch && !b.Control() {
		return fmt.Errorf("expected epoch %d, but found %d", l.loadedEpoch, b.LeaderEpoch)
	}
	return b.CheckCRC()
}

// decode adds a batch that was read from disk to Tail.
func (l *Log) decode(b *record.Batch) error {
	t, err := l.decodeBatch(b, l.loadedTo)
	if err == nil {
		t.Back = true
		l.stale.lineage.add(b)
		l.snaps.bytes += t.bytes
		l.Tail = append(l.Tail, t)
		l.Quorum.Take(t.at.Offset, t.controls)
	}
	return err
}

// checkLevel rejects a metadata.version that this release does not support.
func checkLevel(r image.Record) error {
	f, ok := r.(*image.FeatureLevelRecord)
	if ok && f.Name == image.MetadataVersion && (f.Level < image.MetadataVersionMin ||
		f.Level > image.MetadataVersionLatest) {
		return fmt.Errorf("the cluster has finalized metadata.version %d, but this release supports %d to %d: run a "+
			"newer release, or downgrade metadata.version with Apache Kafka",
			f.Level, image.MetadataVersionMin, image.MetadataVersionLatest)
	}
	return nil
}

// ReplaySlice replays up to n records of the snapshot or log that is being loaded, and then reads more. It returns true
// when loading is complete. For a fetched snapshot, it also returns the previous metadata image.
func (l *Log) ReplaySlice(n int) (old *image.Image, done bool) {
	if !l.reading {
		return nil, false
	}
	n = min(n, len(l.replay))
	for i := range l.replay[:n] {
		r := &l.replay[i]
		if err := l.Replayer.Apply(r.Record, r.at); err != nil {
			l.snapshotFailed(err)
			return nil, false
		}
	}
	l.replay = l.replay[n:]
	if len(l.replay) > 0 || l.loading != 0 || l.canApply() {
		return nil, false
	}
	if r := l.snaps.reading; r != nil && !r.footer {
		l.loadSnapshot()
		return nil, false
	} else if r != nil {
		l.snapshotRead()
	}
	if w := l.snaps.fetching; w != nil {
		if w.log != nil {
			return l.fetchedSnapshotRead(w)
		}
		return nil, false
	}
	if l.loadedTo < l.Quorum.Ends.Log {
		l.loadLog()
		return nil, false
	}
	l.reading, l.replay = false, nil
	return nil, true
}
