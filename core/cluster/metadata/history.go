package metadata

import (
	"odradek/core/evidence"
	"odradek/core/record"
)

// This file compares this node's metadata history with a peer's. The comparisons are pure functions, and do not depend
// on the operator's consent. Each returns its findings in order of precedence, or none if the histories agree.

// startingPoint describes the metadata directory at the start of this process.
type startingPoint struct {
	time      record.UnixMillis
	end       evidence.Point
	committed record.Offset
	formerEnd record.Offset // the later end that another log directory has recorded, or 0
	noHistory bool          // the directory listed no incarnations
}

// founding tells whether this process has begun the log.
type founding uint8

const (
	inherited       founding = iota // another process has written the first record
	begunHere                       // this process has
	ownClusterBegun                 // it has also committed records, and has always been the only voter
)

// history describes this node's log at the time of a comparison.
type history struct {
	start           startingPoint
	lineage         *lineage
	founding        founding
	directory       record.UUID
	epoch           record.Epoch
	committed, last evidence.Point

	controller, onlyVoter bool
	recovered             bool // it has abstained and caught up, so it has all committed records
	// predatesPeer is set if this log existed before the peer's began. The peer then follows a second cluster, and its
	// records do not show that this node's disk is outdated.
	predatesPeer bool
}

// presence tells whether this node's log has a point of another log.
type presence uint8

const (
	present     presence = iota
	absent               // the log ends earlier, or has a record of another epoch there
	overwritten          // two leaders have written in the point's epoch
)

// peerHistory describes a peer's log in relation to this node.
type peerHistory struct {
	evidence.Position
	epoch                   record.Epoch
	committedHere, lastHere presence

	// lostIncarnation is set if the peer knows an incarnation of this controller that has left no trace on its disk.
	// sameVoter is set if the quorum does not distinguish the disk of that incarnation from the current one.
	lostIncarnation, sameVoter bool
	wasMember                  bool // the peer has committed its own registration in this node's log
}

// provesLoss reports whether the peer proves that this voter's disk was restored or wiped.
func (p *peerHistory) provesLoss() bool { return p.lostIncarnation && p.sameVoter }

// compareAsLeader compares the log of an active leader with that of any peer.
func (h *history) compareAsLeader(p *peerHistory) []finding {
	switch {
	case h.foundedAfter(p) || h.splitFromQuorum(p):
		return []finding{{leadsSecondCluster, p.Last}}
	case p.committedHere != present:
		return h.compareCommitted(p)
	case h.lineage.hasUnknownOrigin() && h.knownFromOtherQuorum(p) && !p.wasMember:
		return []finding{{unknown, p.Last}}
	}
	return h.compareUncommitted(p)
}

// compareCommitted explains why a leader lacks records that a peer has committed.
func (h *history) compareCommitted(p *peerHistory) (found []finding) {
	if h.founding == ownClusterBegun && p.provesLoss() && !h.predatesPeer {
		// The peer's cluster has known this node before its empty disk, however late its records were written.
		found = append(found, finding{builtOnLoss, p.Committed})
	}
	if p.epoch > h.epoch {
		return append(found, finding{possiblyDeposed, p.Committed})
	}
	return append(found, h.attributeFork(p.Committed))
}

// compareUncommitted checks the end of a peer's log. After a crash, the peer may not know what is committed, but it can
// still prove a restore.
func (h *history) compareUncommitted(p *peerHistory) []finding {
	lost := p.lastHere != present && p.provesLoss()
	switch {
	case p.lastHere == overwritten, lost && h.founding != inherited:
		return []finding{h.attributeFork(p.Last)}
	case lost && !h.recovered && h.startedWithout(p.Last):
		return []finding{{builtOnLoss, p.Last}}
	}
	return nil
}

// compareOrigins compares the beginning of a voter's log with that of a candidate or a new leader. The later epoch of
// the original quorum may already have ended this node's leadership of a second cluster.
func (h *history) compareOrigins(p *peerHistory, leads bool) (found []finding) {
	if h.founding != inherited && !leads && p.provesLoss() && h.startedWithout(p.Last) {
		// The first batch of its second cluster has the offset and epoch of the real first batch, so following the real
		// leader would not replace it.
		found = append(found, finding{builtOnLoss, p.Last})
	}
	if h.committed.End > 0 && h.splitFromQuorum(p) {
		found = append(found, finding{foundedSecondCluster, p.Last})
	}
	return found
}

// compareAsVoter compares the log of a voter that does not lead with that of a candidate or a new leader.
func (h *history) compareAsVoter(p *peerHistory) []finding {
	if p.provesLoss() && !h.last.After(p.Last) {
		return []finding{{behind, p.Last}}
	}
	return nil
}

// compareAsFollower explains why the leader lacks this node's committed records from an offset on. theirs is what the
// other voters have committed, or zero on an observer.
func (h *history) compareAsFollower(theirs evidence.Point, from record.Offset) (found []finding) {
	if h.startedWithout(theirs) && h.committed.Time >= h.start.time {
		found = append(found, finding{builtOnLoss, theirs})
	}
	return append(found, finding{ahead, evidence.Point{End: from}})
}

// attributeFork decides which side of a proven fork is outdated. Clocks decide only that.
func (h *history) attributeFork(theirs evidence.Point) finding {
	if h.startedWithout(theirs) {
		return finding{forked, theirs}
	}
	return finding{peerForked, theirs}
}

// startedWithout reports whether this controller started from a disk that lacked a peer's record, although that record
// had been written already.
func (h *history) startedWithout(p evidence.Point) bool {
	return h.controller && !h.predatesPeer && p.After(h.start.end) &&
		h.start.end.Time <= p.Time && p.Time < h.start.time
}

// foundedAfter reports whether this node is the only voter of a log that began after a peer's batch, although that
// peer knows another incarnation of this node. Unlike ownClusterBegun, it also holds after a restart.
func (h *history) foundedAfter(p *peerHistory) bool {
	theirs, here := p.Committed, p.committedHere
	if theirs.End == 0 { // After a crash, the peer may not know what is committed.
		theirs, here = p.Last, p.lastHere
	}
	return h.onlyVoter && h.lineage.beganAfter(theirs.Time) && here != present && p.lostIncarnation
}

// splitFromQuorum reports whether this node began its log on its current directory and has always been the only
// voter, although it is known to a peer from another quorum. The check uses no offsets or timestamps, because those of
// both logs can overlap while the original quorum keeps committing records.
func (h *history) splitFromQuorum(p *peerHistory) bool {
	return !h.lineage.Founder.IsZero() && h.lineage.Founder == h.directory && h.knownFromOtherQuorum(p)
}

// knownFromOtherQuorum reports whether this node is the only voter, although a peer's log has other voters and last
// registered this node with another directory.
func (h *history) knownFromOtherQuorum(p *peerHistory) bool {
	return h.onlyVoter && p.OtherVoters && p.lostIncarnation && p.Directory != evidence.Fingerprint(h.directory)
}
