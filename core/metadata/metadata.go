// Package metadata holds the metadata log: the quorum that agrees on it, its images and its
// snapshots.
package metadata

import (
	"fmt"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/joining"
	"odradek/core/logdir"
	"odradek/core/quorum"
	"odradek/core/record"
	"odradek/core/stream"
)

// Log is the metadata log of this node, with everybody who waits for it.
type Log struct {
	*env.Env
	logdir  *logdir.Dirs
	joining *joining.Joining

	Quorum   *quorum.Quorum
	created  bool           // its folder is there
	state    contract.Store // quorum-state that waits for the folder
	Point    record.Offset  // the log's recovery point. Invariant: committed
	Asked    bool           // a Checkpoint of the log is under way
	builder  record.Builder
	Lead     bool // leadership has begun: LeaderChange is appended when all of the tail is applied
	ended    bool // leadership has ended, and the active controller does not know yet
	Replayer *image.Replayer

	leaves, left bool         // a Leave takes this node out of the voters; it has, and the root does not know yet
	toldVoters   *image.Voter // the first of those that operators heard of last

	// The tail is what lies above the high watermark, by rising end.
	Tail      []TailBatch
	Applied   int        // batches of the tail that the working image holds
	within    int        // records of Tail[Applied] that it holds besides
	committed int        // batches that the committed image holds, while the other parts hear of them
	open      []replayed // committed records of a metadata transaction that has not ended

	// What is read back at a start, or of a snapshot that was fetched.
	reading  bool
	replay   []replayed     // records of a snapshot, not yet replayed
	loading  contract.JobID // the Load in flight, 0 for none
	loadedTo record.Offset

	// How an empty log begins: as bootstrap.checkpoint says, or nil: as this node does by itself.
	// With it these users.
	bootstrap []image.Record
	users     []*image.UserScramCredentialRecord

	stale stale
	links map[record.NodeID]voterLink // of a leader

	snaps           snapshots
	deferredReplies []deferredReply              // wait for a commit
	peers           map[uint64]*contract.Request // of other nodes' quorum machines, by token: one for each connection
	delayedFetches  []*delayedFetch
	Reads           map[contract.JobID]*metadataRead
}

// New returns a Log on the parts below it.
func New(env *env.Env, logdir *logdir.Dirs, joining *joining.Joining) *Log {
	return &Log{Env: env, logdir: logdir, joining: joining}
}

// replayed is one record and its place in the log.
type replayed struct {
	at     image.At
	Record image.Record
}

// loadLog asks for the next piece of the metadata log.
func (l *Log) loadLog() {
	l.loading = l.Load(contract.Job{Stream: stream.Metadata, From: l.loadedTo},
		env.Continuation{Kind: env.LoadMetadata})
}

// OnPieceLoaded decodes a piece of the metadata log. Recovery checked the CRCs; bytes from disk are
// checked again where they are used.
func (l *Log) OnPieceLoaded(loaded *contract.Loaded) {
	if l.Halted {
		return
	}
	l.loading = 0
	it := record.Batches(loaded.Bytes)
	for it.Next() {
		b := it.Batch
		if err := l.decode(&b); err != nil {
			l.Halt(fmt.Sprintf("cannot decode the metadata log at offset %d: %v", b.BaseOffset, err))
			return
		}
		l.loadedTo = b.NextOffset()
	}
	switch {
	case loaded.Err != errcode.None:
		l.Halt(fmt.Sprintf("cannot read the metadata log at offset %d: %v", l.loadedTo, loaded.Err))
	case it.Err() != nil:
		l.Halt(fmt.Sprintf("cannot decode the metadata log at offset %d: %v", l.loadedTo, it.Err()))
	case len(loaded.Bytes) == 0 && l.loadedTo < l.Quorum.Ends.Log:
		l.Halt(fmt.Sprintf("the metadata log ends at offset %d, but recovery found records up to offset %d", l.loadedTo,
			l.Quorum.Ends.Log))
	}
}

// decode adds a batch of the log that was read back to the tail.
func (l *Log) decode(b *record.Batch) error {
	from := l.loadedTo // a snapshot may end within a batch
	if b.BaseOffset > from || b.NextOffset() <= from {
		return fmt.Errorf("expected offset %d", from)
	}
	if err := b.CheckCRC(); err != nil {
		return err
	}
	t, err := l.decodeBatch(b, from)
	if err == nil {
		t.Back = true
		l.stale.times.add(b, l.Quorum.Start)
		l.snaps.bytes += t.bytes
		l.Tail = append(l.Tail, t)
		l.Quorum.Take(t.at.Offset, t.controls)
	}
	return err
}

// checkLevel refuses a metadata.version whose records this node may not know.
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

// ReplaySlice replays up to n records of the snapshot and the log that are being read back, then
// asks for more. It returns true when all is read: the log, or a snapshot that was fetched, with
// the image before it.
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
