package quorum

import "odradek/core/record"

// A voter that has just started may have a restored or wiped disk. Two such voters could elect one of themselves while
// a third voter has a newer log. Therefore, a voter that has had no contact with a leader since it started waits for
// all pre-vote responses. If another voter rejects its pre-vote, it delays its candidacy, so that the other voter can
// win.

// restartDelay holds the state of that delay after a start.
type restartDelay struct {
	hadLeader bool  // this process has already been a follower or a leader, so the delay no longer applies
	pending   int   // the number of pre-vote requests in this round that have no response yet
	until     int64 // the end of the delay, or 0 if this node has not had a majority of pre-votes yet
}

// inRestartDelay reports whether a node with a majority of pre-votes must still give the other voters time to win the
// election. Their election timeout is at most twice ElectionMs.
func (q *Quorum) inRestartDelay(now int64) bool {
	r := &q.restart
	if r.until == 0 {
		r.until = now + q.cfg.ElectionMs*5/2*1_000_000
	}
	return !r.hadLeader && now < r.until
}

// mustDelayCandidacy reports whether a prospective voter with a majority of pre-votes must not become a candidate yet.
func (q *Quorum) mustDelayCandidacy(now int64) bool {
	return q.inRestartDelay(now) && (q.restart.pending > 0 || len(q.rejected) > 0)
}

// hasPreVotes reports whether enough voters have granted their pre-votes. Wiped disks look like a first start, and an
// absent voter may have the cluster's log. An empty voter therefore needs all pre-votes, which only empty voters grant.
func (q *Quorum) hasPreVotes() bool {
	if q.cfg.AwaitsAll && q.Ends.Log == 0 {
		return len(q.granted) == len(q.set().ids)
	}
	return len(q.granted) >= q.majority()
}

// wonPreVote reports whether this node has a majority of pre-votes and no reason to delay its candidacy.
func (q *Quorum) wonPreVote(now int64) bool {
	return q.role == Prospective && q.hasPreVotes() && !q.stopping && q.mayBeCandidate() && !q.cutting &&
		(len(q.rejected) == 0 || !q.inRestartDelay(now))
}

// preVoteEnded is called for each pre-vote request that has a response or has failed.
func (q *Quorum) preVoteEnded(now int64, f *Facts) {
	if q.restart.pending = max(q.restart.pending-1, 0); q.restart.pending == 0 && q.wonPreVote(now) {
		q.becomeCandidate(now, f)
	}
}

// MarkDiskOutdated is called when this node's disk lacks data that an earlier process of this node acknowledged. The
// node steps down, and does not vote until it has caught up.
func (q *Quorum) MarkDiskOutdated(now int64, f *Facts) {
	if q.distrusted = true; q.role == Prospective || q.role == Candidate || q.role == Leader {
		q.becomeUnattached(now, q.epoch, f)
	}
}

// DiskOutdated reports whether this node does not vote because its disk was found to be outdated.
func (q *Quorum) DiskOutdated() bool { return q.distrusted }

// CaughtUp reports whether this node has, on its disk, all records up to its leader's high watermark.
func (q *Quorum) CaughtUp() bool { return q.Current() && q.Ends.Durable >= q.pull.known }

// Votes reports whether this node is in the committed voter set and takes part in elections.
func (q *Quorum) Votes() bool {
	return q.voter && (q.Alone() || q.sets[q.setIndexAt(q.hw)].has(q.self())) && q.mayBeCandidate()
}

// ShouldVote reports whether this node is meant to be a voter: its ID is in the voter set, or it is about to join
// automatically.
func (q *Quorum) ShouldVote() bool {
	joins := q.cfg.AutoJoin && q.set().level > 0 && !q.member.wasVoter
	return !q.cfg.BrokerOnly && (q.set().find(q.cfg.Self) != nil || joins)
}

// Holds reports whether the leader's log contains a record of the given epoch at offset end-1. If a snapshot has
// replaced that record, Holds can only check that the epoch is not later than the first epoch in the log.
func (q *Quorum) Holds(end record.Offset, epoch record.Epoch) bool {
	switch {
	case end > q.Ends.Log:
		return false
	case end > q.Start:
		at := q.Epochs.At(end - 1)
		return at == epoch || at == record.NoEpoch
	}
	first := q.Epochs.At(q.Start)
	return epoch <= first || first == record.NoEpoch
}

// StepDownToEpoch makes this leader step down and move to the given epoch if that epoch is higher than its own. The
// epoch comes from a node that cannot follow this leader. That node would ignore a leader with a lower epoch, and so
// would never detect that their logs conflict.
func (q *Quorum) StepDownToEpoch(now int64, epoch record.Epoch, f *Facts) {
	if epoch > q.epoch {
		q.becomeUnattached(now, epoch, f)
	}
}

// RejectTruncation cancels a truncation that would remove committed records. The log is left unchanged.
func (q *Quorum) RejectTruncation(now int64) {
	q.cutting, q.refused = false, true
	q.pull.known, q.pull.retry = 0, now+int64(q.fetchWait())*1_000_000
}
