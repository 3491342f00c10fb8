package quorum

import (
	"fmt"
	"math"
	"slices"

	"odradek/core/image"
	"odradek/core/prng"
	"odradek/core/record"
	"odradek/core/stream"
)

// Founding says whether a node with an empty log begins a dynamic quorum of itself.
type Founding uint8

// The ways to begin.
const (
	FoundsNot       Founding = iota
	FoundsAtOnce             // nobody else is known
	FoundsIfUnknown          // unless a bootstrap server knows of an epoch
)

// foundAfter is for how many fetch timeouts a founder asks the bootstrap servers at least.
const foundAfter = 3

// Boot takes up the log that recovery found and the quorum-state file, nil if there is none. facts
// get the state to store. A node whose log was written in a later epoch than its state file says
// has lost the file: it must not reuse that epoch either. snapshot is the epoch of its newest
// snapshot, NoEpoch without one. A state that names other static voters than the configuration is
// refused.
func Boot(cfg Config, log stream.Log, state []byte, snapshot record.Epoch, random prng.Source, now int64,
	f *Facts) (*Quorum, error) {
	q := &Quorum{Log: log, cfg: cfg, random: random, hw: log.Start, leader: record.NoNode, voted: record.NoNode,
		due: never, below: snapshot, abstains: cfg.Replaces, booted: now}
	wasAlone, err := q.recall(state)
	if err != nil {
		return nil, err
	}
	q.Restore(0, nil)
	q.ledLast = state == nil || q.leader == cfg.Self
	if known := max(log.Epochs.Latest(), snapshot); known > q.epoch {
		q.epoch, q.leader, q.voted = known, record.NoNode, cfg.Self // as if it had voted: it may have
	}
	if q.epoch == math.MaxInt32 {
		return nil, fmt.Errorf("the quorum epoch has reached its maximum of %d: no further leader can be elected for "+
			"the metadata log", q.epoch)
	}
	if q.empty() && (cfg.Founds == FoundsAtOnce || cfg.Founds == FoundsIfUnknown && q.leader == cfg.Self) {
		q.found()
	}
	switch {
	case q.Alone() && q.stands() && (wasAlone || q.empty()): // else the log must say whether the quorum has grown
		q.epoch++
		q.role, q.leader, q.voted = Leader, cfg.Self, record.NoNode
		q.peers = map[Key]*peer{}
	case q.leader == cfg.Self: // it led; its working image and who fetched are forgotten
		q.role = Resigned
		q.wait(now, q.electionTime())
	case q.leader != record.NoNode:
		q.role = Follower
		q.wait(now, q.fetchTime())
	default:
		q.role = Unattached
		q.wait(now, q.electionTime())
	}
	q.save(f)
	return q, nil
}

// recall takes over what quorum-state says. It reports whether this node was the only voter of a
// static quorum: then it is still, since the file says otherwise before another one is added.
func (q *Quorum) recall(state []byte) (wasAlone bool, err error) {
	if state == nil {
		return false, nil
	}
	s, err := image.ParseQuorumState(state)
	if err != nil {
		return false, err
	}
	wasAlone = slices.Equal(s.Voters, []record.NodeID{q.cfg.Self})
	switch {
	case len(q.cfg.Voters) == 0 && wasAlone && !q.cfg.BrokerOnly: // whatever bootstrap servers are named by now
		q.cfg.Voters = s.Voters
	case len(q.cfg.Voters) > 0 && len(s.Voters) > 0 && !slices.Equal(s.Voters, q.cfg.Voters):
		return false, fmt.Errorf("the metadata quorum has the voters %v, but controller.quorum.voters lists %v: the "+
			"two must match", s.Voters, q.cfg.Voters)
	}
	q.epoch, q.schema, q.leader, q.voted, q.votedFor = s.Epoch, s.Version, s.Leader, s.Voted, s.VotedDirectory
	return wasAlone, nil
}

// empty reports whether this node has neither records nor a snapshot.
func (q *Quorum) empty() bool { return q.Ends.Log == 0 && q.below == record.NoEpoch }

// LedLast reports whether this node followed nobody when it ran last: then no snapshot of a leader
// was on its way.
func (q *Quorum) LedLast() bool { return q.ledLast }

// found makes this node the only voter of a dynamic quorum. Its first batch writes that down.
func (q *Quorum) found() {
	q.sets, q.schema = []voterSet{newSet(record.NoOffset, image.KRaftDynamic, []image.Voter{q.own()})},
		image.KRaftDynamic
	q.findSelf()
}

// maybeFound begins a quorum when each bootstrap server was asked twice, for long enough, and none
// knows of an epoch.
func (q *Quorum) maybeFound(now int64, f *Facts) {
	if q.cfg.Founds != FoundsIfUnknown || !q.loaded || q.epoch > 0 || !q.empty() || q.voter || q.stopping ||
		q.foreign {
		return
	}
	_, servers := q.informants()
	askedAll := q.cfg.AsksOnce && q.asked >= len(servers) && !q.pull.busy
	if len(servers) == 0 || askedAll || q.asked > 2*len(servers) && now-q.booted >= foundAfter*q.cfg.FetchMs*1_000_000 {
		q.found()
		q.leadAlone(now, f)
	}
}

// leadAlone begins the next epoch of a node that needs no vote but its own.
func (q *Quorum) leadAlone(now int64, f *Facts) {
	q.turn(Leader, q.epoch+1, q.cfg.Self, record.NoNode, f)
	q.due, q.checked, q.peers = never, now, map[Key]*peer{}
}

// Loaded tells that the log is read back up to its recovered end: only now it is known who votes.
func (q *Quorum) Loaded(now int64, f *Facts) {
	q.loaded = true
	q.Settle(now, f)
	at, known := q.Address(q.leader)
	switch {
	case q.role == Leader:
	case q.Alone() && q.stands():
		q.leadAlone(now, f)
	case known:
		q.leaderAt = at
	case q.leader != record.NoNode: // the voters were configured otherwise, or the log does not know it yet
		q.forgetLeader(now, f)
	}
	q.maybeFound(now, f)
	q.maybeBegin(now, f)
	q.maybeFetch(now, f)
}

// Abstains reports whether this node stands in for a lost disk, and has not caught up yet.
func (q *Quorum) Abstains() bool { return q.abstains }

// maybeVoteAgain ends the abstention of a node whose disk was lost, once it has on its new one all
// that a leader says to be committed. Before, it could help to elect somebody who lacks what the
// lost disk had promised.
func (q *Quorum) maybeVoteAgain(f *Facts) {
	if q.CaughtUp() {
		q.abstains, q.distrusted, f.Replaced = false, false, f.Replaced || q.abstains
	}
}
