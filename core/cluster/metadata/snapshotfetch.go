package metadata

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/logdir/checkpoint"
	"odradek/core/record"
	"odradek/core/stream"
)

// FetchSnapshot (KIP-630): a replica whose log ends below the leader's log start takes the leader's
// snapshot instead. It is fetched piece by piece, checked, stored as one file, then the log is
// emptied to begin at its end and the image is read anew from it.

// snapshotFetch is a snapshot on its way from the leader.
type snapshotFetch struct {
	snapshot contract.Snapshot
	leader   record.NodeID
	epoch    record.Epoch // of the leader
	bytes    []byte
	kept     bool // the file was there at boot
	// All bytes have come, and are good: the version of the recovery points' file that says nothing
	// of the log.
	needs  uint64
	sent   bool        // its Store is under way, or done
	stored bool        // the file is there: the log is being emptied
	log    *stream.Log // emptied: the snapshot is being read
}

// snapshotFetchMax bounds a snapshot that is taken from a leader: it is held in memory.
const snapshotFetchMax = 2 << 30

// wantSnapshot is called when the leader has a snapshot instead of the next records.
func (l *Log) wantSnapshot(id quorum.SnapshotID) {
	l.snaps.fetching = &snapshotFetch{snapshot: contract.Snapshot{End: id.End, Epoch: id.Epoch},
		leader: l.Quorum.LeaderID(), epoch: l.Quorum.Epoch()}
	l.Note(contract.NoteSnapshotFetched, env.Number("leader", l.Quorum.LeaderID()), env.Number("end", id.End),
		env.Number("from", l.Quorum.Ends.Log))
	l.fetchSnapshotPiece()
}

func (l *Log) fetchSnapshotPiece() {
	w := l.snaps.fetching
	addr, ok := l.Address(w.leader)
	if !ok {
		l.abandonSnapshot("the leader's address is unknown")
		return
	}
	req := kmsg.NewPtrFetchSnapshotRequest()
	req.Version = 0
	req.ClusterID, req.ReplicaID, req.MaxBytes = &l.ClusterID, int32(l.Self), l.Config.Quorum.FetchMaxBytes
	p := kmsg.NewFetchSnapshotRequestTopicPartition()
	p.CurrentLeaderEpoch, p.Position = int32(w.epoch), int64(len(w.bytes))
	p.SnapshotID.EndOffset, p.SnapshotID.Epoch = int64(w.snapshot.End), int32(w.snapshot.Epoch)
	t := kmsg.NewFetchSnapshotRequestTopic()
	t.Topic, t.Partitions = stream.MetadataName, append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	l.Call(w.leader, addr, contract.LaneQuorum, req, env.Continuation{Kind: env.CallSnapshot, Whose: w})
}

// OnSnapshotPiece takes a piece. It counts only if this node still follows the leader that it
// asked.
func (l *Log) OnSnapshotPiece(whose any, resp kmsg.Response) {
	w := l.snaps.fetching
	if w == nil || whose != w {
		return
	}
	r, ok := resp.(*kmsg.FetchSnapshotResponse)
	if !ok || r.ErrorCode != 0 || len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		l.abandonSnapshot("the leader did not respond")
		return
	}
	q, p := l.Quorum, &r.Topics[0].Partitions[0]
	switch code := errcode.Code(p.ErrorCode); {
	case code != errcode.None:
		l.abandonSnapshot(code.String())
	case q.Role() != quorum.Follower || q.Epoch() != w.epoch:
		l.abandonSnapshot("the leader has changed")
	case p.Position != int64(len(w.bytes)) || p.Size > snapshotFetchMax || len(p.Bytes) == 0 && p.Position < p.Size ||
		int64(len(p.Bytes)) > p.Size-p.Position:
		l.abandonSnapshot(fmt.Sprintf("the leader sent %d bytes at position %d of a %d-byte snapshot, but position "+
			"%d was requested", len(p.Bytes), p.Position, p.Size, len(w.bytes)))
	default:
		l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.Receiving(now, w.leader) })
		if w.bytes = append(w.bytes, p.Bytes...); int64(len(w.bytes)) < p.Size {
			l.fetchSnapshotPiece()
			return
		}
		l.storeFetchedSnapshot(w)
	}
}

func (l *Log) storeFetchedSnapshot(w *snapshotFetch) {
	if err := checkBatches(w.bytes); err != nil {
		l.abandonSnapshot(err.Error())
		return
	}
	w.snapshot.Bytes = int64(len(w.bytes))
	l.forgetPoint(w)
}

// forgetPoint has the directory's file say nothing of the log any more, which a snapshot is to
// replace: recovery takes for damage what is missing below a recovery point.
func (l *Log) forgetPoint(w *snapshotFetch) {
	l.Point = 0 // the file may name an earlier one even where this incarnation knows none
	w.needs = l.logdir.Files.Want(contract.MetadataDir, checkpoint.RecoveryPoints)
}

// CarryOnFetchedSnapshot stores a snapshot, or empties the log for one that is stored, once the
// file of recovery points allows it.
func (l *Log) CarryOnFetchedSnapshot() {
	w := l.snaps.fetching
	if w == nil || w.needs == 0 || w.sent || !l.logdir.Files.IsStored(contract.MetadataDir, checkpoint.RecoveryPoints,
		w.needs) || l.Stop != env.Serving {
		return
	}
	if w.sent = true; w.kept {
		l.fetchedSnapshotStored(w)
		return
	}
	l.logdir.Dirs[contract.MetadataDir].Spend(w.snapshot.Bytes)
	l.Effects.Stores = append(l.Effects.Stores, contract.Store{Slot: w.snapshot.Slot(), Version: SnapshotWritten,
		Bytes: w.bytes})
}

// abandonSnapshot goes on with the log as it is. The next fetch tells anew what is missing.
func (l *Log) abandonSnapshot(why string) {
	l.snaps.fetching = nil
	l.Note(contract.NoteFetchRefused, env.Text("topic", stream.MetadataName), env.Number("leader", l.Quorum.LeaderID()),
		env.Text("reason", "snapshot: "+why))
	l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.Abandoned(now, f) })
}

// fetchedSnapshotStored empties the log, now that what was in it is in the file. A node that leads
// by now keeps its log: the file is one more of its snapshots' names and goes with the next
// cleaning.
func (l *Log) fetchedSnapshotStored(w *snapshotFetch) {
	if w.stored || l.Stop != env.Serving {
		return
	}
	w.stored, w.bytes = true, nil
	l.dropWorking()
	l.Tail, l.stale.lineage = nil, lineage{}
	l.stale.wroteFirstRecord = false // nothing is left of the log that this process began
	l.emptyMetadata(w.snapshot.End)
}

func (l *Log) emptyMetadata(base record.Offset) {
	l.Disk(contract.DiskOp{Kind: contract.DiskTruncate, Stream: stream.Metadata,
		Generation: l.Quorum.NewGeneration(), All: true, Base: base})
}

// goOnFrom goes on at boot with what a crash interrupted: a snapshot was fetched and stored, and
// the log is not emptied yet. Of several voters the others have what the log may have had besides;
// a node alone would lose it, and halts instead.
func (l *Log) goOnFrom(snapshot contract.Snapshot) {
	l.snaps.fetching = &snapshotFetch{snapshot: snapshot, kept: true}
	l.forgetPoint(l.snaps.fetching)
}

// readFetchedSnapshot reads the image anew, with the log that begins at its end.
func (l *Log) readFetchedSnapshot(w *snapshotFetch, log stream.Log) {
	w.log = &log
	for _, old := range l.snaps.kept {
		if old.Slot() != w.snapshot.Slot() { // the same may have been fetched before a crash
			l.removeSnapshot(old)
		}
	}
	l.snaps.kept = []contract.Snapshot{w.snapshot}
	l.reading, l.openTransaction = true, nil
	l.readNewest()
}

// fetchedSnapshotRead commits the image that the snapshot holds, and returns the one before.
func (l *Log) fetchedSnapshotRead(w *snapshotFetch) (old *image.Image, done bool) {
	old = l.Committed
	l.snaps.fetching, l.reading, l.replay = nil, false, nil
	img, err := l.Replayer.Image()
	if err != nil {
		l.Halt("metadata snapshot: " + err.Error())
		return nil, false
	}
	l.Committed = img
	l.loadedTo = w.snapshot.End
	l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.Reopened(now, *w.log, w.snapshot.Epoch, f) })
	return old, true
}

// OnFetchSnapshot gives a replica a piece of a snapshot: whole batches from its position on.
func (l *Log) OnFetchSnapshot(r *contract.Request) {
	req := r.Body.(*kmsg.FetchSnapshotRequest)
	response := req.ResponseKind().(*kmsg.FetchSnapshotResponse)
	if len(req.Topics) != 1 || len(req.Topics[0].Partitions) != 1 || req.Topics[0].Topic != stream.MetadataName {
		response.ErrorCode = int16(errcode.InvalidRequest)
		l.Answer(r, response)
		return
	}
	asked := &req.Topics[0].Partitions[0]
	t, p := kmsg.NewFetchSnapshotResponseTopic(), kmsg.NewFetchSnapshotResponseTopicPartition()
	p.SnapshotID.EndOffset, p.SnapshotID.Epoch, p.Position = asked.SnapshotID.EndOffset, asked.SnapshotID.Epoch,
		asked.Position
	snapshot, code := l.snapshotAsked(req, asked)
	p.ErrorCode, p.Size = int16(code), snapshot.Bytes
	t.Topic, t.Partitions = stream.MetadataName, append(t.Partitions, p)
	response.Topics = append(response.Topics, t)
	if code != errcode.None {
		l.Answer(r, response)
		return
	}
	l.QuorumStep(func(q *quorum.Quorum, now int64, _ *quorum.Facts) {
		q.SnapshotRequested(now, quorum.Key{ID: record.NodeID(req.ReplicaID), Directory: asked.ReplicaDirectoryID})
	})
	l.Load(contract.Job{Slot: snapshot.Slot(), Pos: asked.Position},
		env.Continuation{Kind: env.LoadForOthers, Whose: &snapshotReply{r, response}})
}

// snapshotReply is the answer to a replica that waits for its bytes.
type snapshotReply struct {
	request  *contract.Request
	response *kmsg.FetchSnapshotResponse
}

// OnLoadedForOthers sends a piece of a snapshot to the replica that has asked for it.
func (l *Log) OnLoadedForOthers(whose any, loaded *contract.Loaded) {
	w := whose.(*snapshotReply)
	p := &w.response.Topics[0].Partitions[0]
	if p.ErrorCode = int16(loaded.Err); loaded.Err == errcode.None {
		if p.Bytes = loaded.Bytes; int64(len(p.Bytes)) < p.Size {
			l.holdSnapshot(record.Offset(p.SnapshotID.EndOffset))
		}
	}
	isAsked := func(s contract.Snapshot) bool { return s.End == record.Offset(p.SnapshotID.EndOffset) }
	if i := slices.IndexFunc(l.snaps.kept, isAsked); i >= 0 {
		if err := checkPiece(loaded); err != nil {
			l.replaceAll(l.snaps.kept[i].Name() + ": " + err.Error())
		}
	}
	r := w.request
	l.Answer(r, w.response)
}

// snapshotAsked finds the snapshot that a request names, or the code with which it is refused.
func (l *Log) snapshotAsked(req *kmsg.FetchSnapshotRequest,
	p *kmsg.FetchSnapshotRequestTopicPartition) (contract.Snapshot, errcode.Code) {
	q := l.Quorum
	switch epoch := record.Epoch(p.CurrentLeaderEpoch); {
	case req.ClusterID != nil && *req.ClusterID != l.ClusterID:
		return contract.Snapshot{}, errcode.InconsistentClusterID
	case p.Partition != 0:
		return contract.Snapshot{}, errcode.UnknownTopicOrPartition
	case epoch < q.Epoch():
		return contract.Snapshot{}, errcode.FencedLeaderEpoch
	case epoch > q.Epoch():
		return contract.Snapshot{}, errcode.UnknownLeaderEpoch
	case !q.Active():
		return contract.Snapshot{}, errcode.NotLeaderOrFollower
	}
	for _, s := range l.snaps.kept {
		if s.End != record.Offset(p.SnapshotID.EndOffset) || s.Epoch != record.Epoch(p.SnapshotID.Epoch) {
			continue
		}
		if p.Position < 0 || p.Position >= s.Bytes {
			return s, errcode.PositionOutOfRange
		}
		return s, errcode.None
	}
	return contract.Snapshot{}, errcode.SnapshotNotFound
}
