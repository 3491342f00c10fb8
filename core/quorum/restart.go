package quorum

import "odradek/core/record"

// A voter that has just started may have a restored or wiped disk. Two such voters could elect each other while a third
// one has the newer log. So a voter that has had no contact with a leader since its start waits for all pre-vote
// responses, and yields for a while to a voter that rejects it.

// restart is the state of that caution.
type restart struct {
	over    bool  // this process has followed a leader, or has led
	pending int   // pre-vote requests of this round without a response
	until   int64 // when the caution ends; 0: this node has not had a majority yet
}

// cautious reports whether a node with a majority of pre-votes still gives the other voters time to
// win the election. Their election timeout is at most twice ElectionMs.
func (q *Quorum) cautious(now int64) bool {
	r := &q.restart
	if r.until == 0 {
		r.until = now + q.cfg.ElectionMs*5/2*1_000_000
	}
	return !r.over && now < r.until
}

// hesitates reports whether a prospective voter with a majority must not become candidate yet.
func (q *Quorum) hesitates(now int64) bool {
	return q.cautious(now) && (q.restart.pending > 0 || len(q.rejected) > 0)
}

// wonPreVote reports whether this node has a majority of pre-votes and no reason to yield.
func (q *Quorum) wonPreVote(now int64) bool {
	return q.role == Prospective && len(q.granted) >= q.majority() && !q.stopping && q.mayBeCandidate() && !q.cutting &&
		(len(q.rejected) == 0 || !q.cautious(now))
}

// preVoteEnded is called for each pre-vote request that has a response or has failed.
func (q *Quorum) preVoteEnded(now int64, f *Facts) {
	if q.restart.pending = max(q.restart.pending-1, 0); q.restart.pending == 0 && q.wonPreVote(now) {
		q.becomeCandidate(now, f)
	}
}

// Distrust makes this node step down, and abstain until it has caught up. Its disk lacks what an earlier process of
// this node has acknowledged.
func (q *Quorum) Distrust(now int64, f *Facts) {
	if q.distrusted = true; q.role == Prospective || q.role == Candidate || q.role == Leader {
		q.becomeUnattached(now, q.epoch, f)
	}
}

// Distrusted reports whether this node abstains because its disk was found to be old.
func (q *Quorum) Distrusted() bool { return q.distrusted }

// CaughtUp reports whether this node has, on its disk, all records up to its leader's high watermark.
func (q *Quorum) CaughtUp() bool { return q.Current() && q.Ends.Durable >= q.pull.known }

// Votes reports whether this node is in the committed voter set and takes part in elections.
func (q *Quorum) Votes() bool {
	return q.voter && (q.Alone() || q.sets[q.setIndexAt(q.hw)].has(q.self())) && q.mayBeCandidate()
}

// ShouldVote reports whether the operator counts on this node as a voter: its id is in the voter set,
// or it is about to join automatically.
func (q *Quorum) ShouldVote() bool {
	joins := q.cfg.AutoJoin && q.set().level > 0 && !q.member.served
	return !q.cfg.BrokerOnly && (q.set().find(q.cfg.Self) != nil || joins)
}

// Holds reports whether the log of a leader has the record before end, in that epoch. For a record that a snapshot has
// replaced, it can only check that its epoch is possible.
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

// Overtake ends a leadership whose epoch is lower than that of a node which cannot follow it. That
// node would ignore this leader, and so never learn that their logs conflict.
func (q *Quorum) Overtake(now int64, epoch record.Epoch, f *Facts) {
	if epoch > q.epoch {
		q.becomeUnattached(now, epoch, f)
	}
}

// RefuseCut ends a truncation that would remove committed records. The log stays as it is.
func (q *Quorum) RefuseCut(now int64) {
	q.cutting, q.refused = false, true
	q.pull.known, q.pull.retry = 0, now+int64(q.fetchWait())*1_000_000
}
