package metadata

import (
	"fmt"
	"slices"

	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
)

// Raft assumes that a voter keeps its disk. Controllers that start from a backup or an empty disk can
// commit a second history. When the two meet, the node that started from older state stops, and every
// other node keeps its log. history.go compares the logs, verdict.go chooses an action, and this file
// executes it. See decision 36.

// staleness holds the evidence that shows whether this node's metadata is outdated, and the node's response.
type staleness struct {
	consent  consent
	start    startingPoint
	progress progress

	lineage          lineage
	wroteFirstRecord bool              // this process has written the first record of the log
	hadPeers         bool              // its voter set has had another voter
	registered       []record.UUID     // incarnations of this controller that its log has registered
	voterCommitted   evidence.Point    // by the latest request of a candidate or leader
	voterOrigin      record.UnixMillis // likewise

	lostOnlyVote bool // the conflict is Behind only because quorum-state was corrupt

	conflict   evidence.Conflict // the contents of the conflict file
	version    uint64            // of the latest Store of that file
	stopReason string            // why the node stops once that file is stored

	suspectedConflict *suspectedConflict
	laterEpoch        laterEpoch
	reported          []record.NodeID                  // peers whose conflict this node has logged
	pausedFor         map[record.NodeID]evidence.Point // each peer's newer metadata that has paused deletions
	pauseDue          bool                             // deletions are to be paused once this controller is active
}

// progress tells how far a node has come since its start. It never decreases.
type progress uint8

const (
	catchingUp      progress = iota
	votingAfterLoss          // it would abstain without the operator's consent
	caughtUp                 // it has led, or has had all committed records
	recovered                // it was found to be behind, and has caught up since
)

func (p *progress) reach(next progress) { *p = max(*p, next) }

// awaitsCatchUp reports whether the conflict file shows that the log lacks records that this node has confirmed.
func (s *staleness) awaitsCatchUp() bool {
	return s.conflict == evidence.Behind || s.conflict == evidence.Discarded
}

// suspectedConflict describes a peer in a later epoch that has committed records which this leader lacks. That is
// normal for a deposed leader. It is a conflict if this leader can still commit a record.
type suspectedConflict struct {
	peer      record.NodeID
	epoch     record.Epoch
	committed evidence.Point
	provenAt  record.Offset
	origin    record.UnixMillis // of the peer's log
}

const (
	remedyForked = "To keep the newer metadata, start this node with its newest directories. If those directories " +
		"are lost and another controller has the newer metadata, stop all restored or wiped controllers, then start " +
		"each once with --discard-metadata --accept-data-loss. To continue with this node's older metadata, start " +
		"it once with --accept-data-loss. See docs/operations/backup.md#restored-or-wiped-controllers"
	remedyDiverged = "if the leader was restored or wiped, stop it and see " +
		"docs/operations/backup.md#restored-or-wiped-controllers; to " +
		"give up this node's metadata and follow the leader, restart this node once with --discard-metadata"
	remedyBehind = "start the other controllers; if a majority of them have lost their disks, restart this one " +
		"once with --accept-data-loss"
)

// bootConflict loads the conflict file. It returns false if the node must not start.
func (l *Log) bootConflict(b *contract.Boot) bool {
	end := b.Metadata.LogEnd
	for _, s := range b.Snapshots {
		end = max(end, s.End)
	}
	s := &l.stale
	conflict, explanation := evidence.ParseConflict(b.Quorum.Conflict)
	s.conflict = conflict
	s.start = startingPoint{time: l.Now.Wall, noHistory: len(b.Dirs[contract.MetadataDir].History) == 0}
	recorded := l.logdir.BootHistories(b.Dirs, end)
	if recorded > end {
		s.start.formerEnd, recorded = recorded, 0
	}
	s.start.committed = max(recorded, b.Metadata.Committed)
	if b.Quorum.AcceptsLoss {
		s.consent = toVote
		if conflict != evidence.Discarded {
			s.consent |= toKeepMetadata | toKeepCluster
		}
	}
	if l.logdir.LossAccepted() && end > 0 {
		s.consent |= toKeepCluster
	}
	l.logdir.SetLossAccepted(s.consent.has(toKeepCluster))
	if s.consent.has(toVote) && (conflict == evidence.Forked || conflict == evidence.Behind) {
		l.setConflict(evidence.NoConflict, "")
	}
	if s.conflict == evidence.Forked {
		l.Halt(explanation)
	}
	return !l.Halted
}

// Loaded is called when the log has been read at a start, before the node takes part in the quorum.
func (l *Log) Loaded() {
	s := &l.stale
	s.start.end = l.pointAt(l.Quorum.Ends.Log)
	if s.lostOnlyVote && l.Quorum.Alone() { // It cannot have voted for another node.
		l.setConflict(evidence.NoConflict, "")
	}
	switch alone := l.Quorum.Alone(); {
	case alone && s.conflict == evidence.Discarded && s.start.end.End == 0:
		l.Halt("this node's metadata was discarded, and there is no other controller to copy it from. Rename the " +
			"directory __cluster_metadata-0.*-stray back and remove " + evidence.ConflictFile + ", or restore a backup")
	case s.consent.has(toVote) || !l.Lost() || !l.Config.Controller:
	case alone:
		l.Halt("the metadata log is older than this node's log directories, because it has lost its end or only the " +
			"metadata was restored. Start the node with its newest metadata directory. To continue with the older " +
			"metadata, start it once with --accept-data-loss")
	default:
		l.abstainUntilCaughtUp(l.Self)
	}
	if l.Halted {
		return
	}
	l.logdir.StoreHistories()
	if !s.consent.has(toVote) && l.Config.Controller && s.awaitsCatchUp() {
		l.abstainUntilCaughtUp(l.Self)
	}
}

func (l *Log) setConflict(c evidence.Conflict, explanation string) {
	s := &l.stale
	s.conflict, s.version = c, s.version+1
	store := contract.Store{Slot: contract.ConflictSlot, Version: s.version, Remove: c == evidence.NoConflict}
	if !store.Remove {
		store.Bytes = c.File(explanation)
	}
	l.Effects.Stores = append(l.Effects.Stores, store)
}

// ConflictStored is called when a version of the conflict file is on the disk.
func (l *Log) ConflictStored(version uint64) {
	if s := &l.stale; s.stopReason != "" && version == s.version {
		l.Halt(s.stopReason)
	}
}

// Lost reports whether this node's log directories were written under newer metadata than it started with.
func (l *Log) Lost() bool { return l.stale.start.formerEnd > 0 }

// OlderThanDirectories reports whether the committed metadata still ends before an offset that this node's log
// directories have recorded. After the node has registered, that proves that the cluster has lost metadata.
func (l *Log) OlderThanDirectories() bool { return l.committedEnd() < l.stale.start.formerEnd }

// Diverged reports whether this node must not talk to the active controller: their logs conflict.
func (l *Log) Diverged() bool {
	return l.stale.conflict == evidence.Diverged || l.stale.stopReason != ""
}

// abstainUntilCaughtUp makes this controller abstain until it has caught up. from is the node that had the proof.
func (l *Log) abstainUntilCaughtUp(from record.NodeID) {
	if l.Quorum.DiskOutdated() {
		return
	}
	const description = "this controller's disk was restored, wiped or corrupt, so it does not vote until it has " +
		"caught up"
	l.Note(contract.NoteVoterBehind, env.Number("detectedBy", from), env.Text("description", description),
		env.Text("remedy", remedyBehind))
	if l.stale.conflict == evidence.NoConflict {
		l.setConflict(evidence.Behind, description)
	}
	l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.MarkDiskOutdated(now, f) })
}

// removesCommitted reports whether a truncation would remove a committed record. After a crash, a node may not know any
// high watermark. A controller writes metadata records only after a commit, so they prove that offset 0 is committed.
func (l *Log) removesCommitted(to record.Offset) bool {
	return to < l.committedEnd() ||
		to == 0 && slices.ContainsFunc(l.Tail, func(b TailBatch) bool { return len(b.Records) > 0 })
}

// joinsOtherCluster reports whether a fetch response would continue or replace the log of this node's own cluster. An
// only voter has all committed records, so no leader of its cluster has a snapshot beyond its log. Any other leader
// belongs to another cluster, although its offsets and epochs may fit this log.
func (l *Log) joinsOtherCluster(f *quorum.Facts) bool {
	l.stale.hadPeers = l.stale.hadPeers || len(l.Quorum.VoterIDs()) > 1
	return l.founding() == ownClusterBegun && f.Records != nil ||
		f.Empty != nil && l.Quorum.Alone() && l.committedEnd() > 0
}

// mayHaveCopiedSecondCluster reports whether this node is an observer of a dynamic quorum whose founder has always been
// the only voter. That founder may be a wiped controller of another quorum.
func (l *Log) mayHaveCopiedSecondCluster() bool {
	return !l.stale.lineage.Founder.IsZero() && l.Quorum.Observer()
}

// stopForked stops this node permanently, because it has appended records to outdated metadata.
func (l *Log) stopForked(peer record.NodeID, p evidence.Point) {
	if s := &l.stale; s.stopReason == "" {
		s.stopReason = fmt.Sprintf("this controller started with outdated metadata, from a backup or an empty disk: "+
			"its log ended at offset %d, and node %d has the cluster's log up to offset %d. %s", s.start.end.End, peer,
			p.End, remedyForked)
		l.setConflict(evidence.Forked, s.stopReason)
		l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.MarkDiskOutdated(now, f) })
	}
}

// act executes the action for the findings about a peer in some epoch, and returns that action.
func (l *Log) act(peer record.NodeID, epoch record.Epoch, found ...finding) action {
	s := &l.stale
	chosen, at := s.consent.decide(found...)
	switch chosen {
	case abstain:
		l.abstainUntilCaughtUp(peer)
	case voteAfterLoss:
		if s.consent.has(toKeepMetadata) { // a discarded log cannot become the cluster's
			s.progress.reach(votingAfterLoss)
		}
	case keepLog:
		l.reportDivergence(at.End)
	case stop:
		l.stopForked(peer, at)
	case rejectPeer:
		l.reportConflict(peer, at)
	case rejectAndPause:
		l.reportConflict(peer, at)
		l.pauseForConflict(peer, at)
	case probe:
		if s.suspectedConflict == nil && l.Active {
			s.suspectedConflict = &suspectedConflict{peer: peer, epoch: epoch, committed: at,
				provenAt: l.Append([]image.Record{&image.NoOpRecord{}})}
		}
	}
	return chosen
}

// checkPeerConflict reports whether a peer in some epoch has committed records that this leader lacks, and
// acts on that.
func (l *Log) checkPeerConflict(peer record.NodeID, epoch record.Epoch, p *evidence.Position) bool {
	if !l.Quorum.Active() || l.Lead || l.Stop != env.Serving {
		return false
	}
	own, theirs := l.history(p.Origin), l.peerHistory(peer, epoch, p, false)
	chosen := l.act(peer, epoch, own.compareAsLeader(&theirs)...)
	if chosen == proceed {
		l.noteEpoch(epoch)
	}
	if x := l.stale.suspectedConflict; chosen == probe && x != nil && x.peer == peer {
		x.origin = p.Origin
	}
	return chosen != proceed && chosen != probe
}

// laterEpoch records when a leader began to receive requests from a later epoch than its own.
type laterEpoch struct {
	own   record.Epoch
	since contract.Instant
}

// laterEpochWait is how long a leader ignores such requests, in nanoseconds. An election in that epoch
// would have deposed it by then.
const laterEpochWait = 5_000_000_000

// noteEpoch moves the quorum past the epoch of a peer that keeps using a later one. That peer has learned
// its epoch from a second history that was discarded since, and would reject this leader forever.
func (l *Log) noteEpoch(epoch record.Epoch) {
	own, seen := l.Quorum.Epoch(), &l.stale.laterEpoch
	switch {
	case epoch <= own:
	case seen.own != own:
		*seen = laterEpoch{own, l.Now.Mono}
	case l.Now.Mono-seen.since >= laterEpochWait:
		l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.StepDownToEpoch(now, epoch, f) })
	}
}

// reportConflict logs, once for each peer, that the peer cannot follow this leader.
func (l *Log) reportConflict(peer record.NodeID, committed evidence.Point) {
	if s := &l.stale; !slices.Contains(s.reported, peer) && len(s.reported) < maxReportedConflicts {
		s.reported = append(s.reported, peer)
		l.Note(contract.NoteMetadataConflict, env.Number("node", peer), env.Number("committed", committed.End),
			env.Text("description", "the other node has committed metadata that this quorum leader lacks, so the "+
				"other node cannot follow this leader"),
			env.Text("remedy", "see the metadata-conflict event in the log of the other node"))
	}
}

// maxReportedConflicts limits the number of peers for which a leader logs a conflict.
const maxReportedConflicts = 1000

// rejectTruncation keeps committed records that the leader lacks. The logs diverge at the offset at.
func (l *Log) rejectTruncation(at record.Offset) {
	q := l.Quorum
	q.RejectTruncation(int64(l.Now.Mono))
	var theirs evidence.Point
	if !q.Observer() {
		theirs = l.stale.voterCommitted
	}
	own := l.history(l.stale.voterOrigin)
	l.act(q.LeaderID(), q.Epoch(), own.compareAsFollower(theirs, at)...)
}

// reportDivergence logs and stores that this node does not follow its leader.
func (l *Log) reportDivergence(at record.Offset) {
	q, s := l.Quorum, &l.stale
	description := fmt.Sprintf("this node has committed metadata up to offset %d that the leader, controller %d, "+
		"lacks; it keeps its metadata and does not follow that leader", l.committedEnd(), q.LeaderID())
	if l.mayHaveCopiedSecondCluster() {
		description += "; one of the two logs may belong to a second cluster that a wiped controller has started " +
			"with --standalone"
	}
	if !slices.Contains(s.reported, q.LeaderID()) {
		s.reported = append(s.reported, q.LeaderID())
		l.Note(contract.NoteMetadataConflict, env.Number("node", q.LeaderID()), env.Number("from", at),
			env.Text("description", description), env.Text("remedy", remedyDiverged))
	}
	if s.conflict != evidence.Diverged {
		l.setConflict(evidence.Diverged, description+"; "+remedyDiverged)
	}
}

// reviewConflict clears a resolved conflict, and handles a suspected conflict that is now proven.
func (l *Log) reviewConflict(f *quorum.Facts) {
	q, s := l.Quorum, &l.stale
	if x := s.suspectedConflict; x != nil && q.Role() != quorum.Leader {
		s.suspectedConflict = nil
	} else if x != nil && q.HighWatermark() >= x.provenAt {
		s.suspectedConflict = nil
		own := l.history(x.origin)
		l.act(x.peer, x.epoch, own.attributeFork(x.committed))
		if s.stopReason == "" {
			l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.StepDownToEpoch(now, x.epoch, f) })
		}
	}
	if q.Role() == quorum.Prospective {
		l.checkOwnRegistration()
	}
	if !q.CaughtUp() && !q.Ready() {
		return
	}
	s.progress.reach(caughtUp)
	if s.conflict != evidence.NoConflict && s.stopReason == "" {
		if s.conflict == evidence.Behind && !f.Replaced {
			l.Note(contract.NoteVotesAgain, env.Number("committed", q.HighWatermark()))
		}
		if s.awaitsCatchUp() {
			l.rememberCatchUp()
		}
		if s.conflict == evidence.Behind {
			s.progress.reach(recovered)
		}
		s.reported = nil
		l.setConflict(evidence.NoConflict, "")
	}
}
