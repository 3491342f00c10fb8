package quorum

import (
	"fmt"
	"math"
	"slices"

	"odradek/core/base/prng"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// Founding is the policy that determines whether a node with an empty log creates a new dynamic quorum.
type Founding uint8

// These are the values of Founding.
const (
	CreateNever       Founding = iota // never create a quorum
	CreateImmediately                 // create the quorum immediately, because no other node is configured
	CreateIfNoneFound                 // create the quorum unless a bootstrap server reports an epoch
)

// discoveryTimeouts is the minimum number of fetch timeouts for which a node queries the bootstrap servers before it
// creates a quorum.
const discoveryTimeouts = 3

// Boot creates the Quorum from the recovered log and the contents of the quorum-state file, which may be nil. It adds
// the state to store to f. The argument snapshot is the epoch of the newest snapshot, or NoEpoch.
//
// If the log has a later epoch than the state file, the file was lost, and the node must not vote in that epoch again.
// Boot returns an error if the stored static voters differ from the configured ones.
func Boot(cfg Config, log stream.Log, state []byte, snapshot record.Epoch, random prng.Source, now int64,
	f *Facts) (*Quorum, error) {
	q := &Quorum{Log: log, cfg: cfg, random: random, hw: log.Start, leader: record.NoNode, voted: record.NoNode,
		due: never, below: snapshot, abstains: cfg.Replaces, booted: now}
	wasSoleVoter, err := q.restoreState(state)
	if err != nil {
		return nil, err
	}
	q.Restore(0, nil)
	q.ledLast = state == nil || q.leader == cfg.Self
	if known := max(log.Epochs.Latest(), snapshot); known > q.epoch {
		q.epoch, q.leader, q.voted = known, record.NoNode, cfg.Self // assume that it has voted, because it may have
	}
	if q.epoch == math.MaxInt32 {
		return nil, fmt.Errorf("the quorum epoch has reached its maximum of %d: no further leader can be elected for "+
			"the metadata log", q.epoch)
	}
	if q.empty() && (cfg.Founds == CreateImmediately || cfg.Founds == CreateIfNoneFound && q.leader == cfg.Self) {
		q.createQuorum()
	}
	switch {
	// The only voter becomes the leader immediately if it was also the only voter before the restart, or if its log is
	// empty. Otherwise the node must first read the log, which shows whether voters were added.
	case q.Alone() && q.mayBeCandidate() && (wasSoleVoter || q.empty()):
		q.epoch++
		q.role, q.leader, q.voted = Leader, cfg.Self, record.NoNode
		q.peers = map[Key]*peer{}
	case q.leader == cfg.Self: // it was the leader, but has lost the leader's volatile state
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

// restoreState loads the quorum-state file. It reports whether this node was the only voter of a static quorum. If so,
// it still is, because the file is updated before another voter is added.
func (q *Quorum) restoreState(state []byte) (wasSoleVoter bool, err error) {
	if state == nil {
		return false, nil
	}
	s, err := image.ParseQuorumState(state)
	if err != nil {
		return false, err
	}
	wasSoleVoter = slices.Equal(s.Voters, []record.NodeID{q.cfg.Self})
	switch {
	case len(q.cfg.Voters) == 0 && wasSoleVoter && !q.cfg.BrokerOnly: // regardless of the current bootstrap servers
		q.cfg.Voters = s.Voters
	case len(q.cfg.Voters) > 0 && len(s.Voters) > 0 && !slices.Equal(s.Voters, q.cfg.Voters):
		return false, fmt.Errorf("the metadata quorum has the voters %v, but controller.quorum.voters lists %v: the "+
			"two must match", s.Voters, q.cfg.Voters)
	}
	q.epoch, q.schema, q.leader, q.voted, q.votedFor = s.Epoch, s.Version, s.Leader, s.Voted, s.VotedDirectory
	return wasSoleVoter, nil
}

// empty reports whether this node has neither records nor a snapshot.
func (q *Quorum) empty() bool { return q.Ends.Log == 0 && q.below == record.NoEpoch }

// WasNotFollower reports whether the previous process was not a follower. If so, it cannot have been fetching a
// snapshot.
func (q *Quorum) WasNotFollower() bool { return q.ledLast }

// createQuorum makes this node the only voter of a new dynamic quorum. The node's first batch stores that voter set.
func (q *Quorum) createQuorum() {
	q.sets, q.schema = []voterSet{newSet(record.NoOffset, image.KRaftDynamic, []image.Voter{q.ownVoter()})},
		image.KRaftDynamic
	q.updateIsVoter()
}

// maybeCreateQuorum creates a quorum once each bootstrap server has been queried twice, enough time has passed, and no
// server has reported an epoch. With AwaitsAll, each server must also have responded.
func (q *Quorum) maybeCreateQuorum(now int64, f *Facts) {
	if q.cfg.Founds != CreateIfNoneFound || !q.loaded || q.epoch > 0 || !q.empty() || q.voter || q.stopping ||
		q.foreign {
		return
	}
	_, servers := q.discoveryTargets()
	isSilent := func(c Call) bool { return !slices.Contains(q.emptyServers, c.At) }
	if q.cfg.AwaitsAll && !q.cfg.AsksOnce && slices.ContainsFunc(servers, isSilent) {
		return
	}
	askedAll := q.cfg.AsksOnce && q.asked >= len(servers) && !q.pull.busy
	if len(servers) == 0 || askedAll ||
		q.asked > 2*len(servers) && now-q.booted >= discoveryTimeouts*q.cfg.FetchMs*1_000_000 {
		q.createQuorum()
		q.leadAsSoleVoter(now, f)
	}
}

// noteEmptyServer is called for a response of a bootstrap server, before the epoch that it reports takes effect. An
// epoch above 0 rules out a new quorum by itself.
func (q *Quorum) noteEmptyServer(at Address) {
	if q.epoch == 0 && !slices.Contains(q.emptyServers, at) {
		q.emptyServers = append(q.emptyServers, at)
	}
}

// leadAsSoleVoter starts the next epoch on a node that needs only its own vote.
func (q *Quorum) leadAsSoleVoter(now int64, f *Facts) {
	q.turn(Leader, q.epoch+1, q.cfg.Self, record.NoNode, f)
	q.due, q.checked, q.peers = never, now, map[Key]*peer{}
}

// Loaded is called when the recovered log has been read to its end. The voters are not known before then.
func (q *Quorum) Loaded(now int64, f *Facts) {
	q.loaded = true
	q.Settle(now, f)
	at, known := q.Address(q.leader)
	switch {
	case q.role == Leader:
	case q.Alone() && q.mayBeCandidate():
		q.leadAsSoleVoter(now, f)
	case known:
		q.leaderAt = at
	case q.leader != record.NoNode: // the voters have changed, or the log does not list the leader yet
		q.forgetLeader(now, f)
	}
	q.maybeCreateQuorum(now, f)
	q.maybeBegin(now, f)
	q.maybeFetch(now, f)
}

// Abstains reports whether this node does not vote, because its disk replaces a lost one and it has not caught up yet.
func (q *Quorum) Abstains() bool { return q.abstains }

// maybeVoteAgain lets a node with a replaced disk vote again once it has all committed records. If it voted earlier, it
// could help to elect a leader that lacks records which the node had acknowledged before it lost its disk.
func (q *Quorum) maybeVoteAgain(f *Facts) {
	if q.CaughtUp() {
		q.abstains, q.distrusted, f.Replaced = false, false, f.Replaced || q.abstains
	}
}
