package quorum

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

// A voter that abstains rejects every pre-vote. If it named a leader that is gone, it would end each election before
// the other votes arrive.
func TestPreVoteResponseNamesOnlyLiveLeader(t *testing.T) {
	for heard, want := range map[bool]record.NodeID{false: record.NoNode, true: 2} { // any order: independent cases
		q := machine(t, 1, follows)
		q.cfg.Addresses = map[record.NodeID]Address{2: {"n2", 9093}}
		q.pull.heard = heard
		var f Facts
		q.Abstain(1, 7, machine(t, 3, follows).voteRequest(1, 4, true).(*kmsg.VoteRequest), &f)
		if p := voteOf(f.Replies[0]); p.VoteGranted || record.NodeID(p.LeaderID) != want {
			t.Errorf("with contact to the leader %t: %+v, want a rejection that names %d", heard, p, want)
		}
	}
}

func TestOnlyPreVotesOfVotersCount(t *testing.T) {
	for from, want := range map[record.NodeID]Role{3: Candidate, 9: Prospective} { // any order: independent cases
		q := machine(t, 1, follows)
		q.restart.hadLeader = true
		q.becomeProspective(0, record.NoNode, &Facts{})
		resp := &kmsg.VoteResponse{Topics: []kmsg.VoteResponseTopic{{
			Partitions: []kmsg.VoteResponseTopicPartition{{VoteGranted: true, LeaderID: -1, LeaderEpoch: 4}}}}}
		if q.onVote(1, from, q.voteRequest(3, 4, true).(*kmsg.VoteRequest), resp, &Facts{}); q.role != want {
			t.Errorf("after a pre-vote from node %d, the role is %v, want %v", from, q.role, want)
		}
	}
}
