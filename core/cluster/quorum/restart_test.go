package quorum

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/record"
)

// Voter 1 has just started, and voter 2 grants its pre-vote. The behavior of voter 3 determines when voter 1 becomes a
// candidate.
func TestRestartedVoterWaitsForAllPreVotes(t *testing.T) {
	const second = 1_000_000_000
	response := func(q *Quorum, now int64, from record.NodeID, granted bool) {
		resp, p := kmsg.NewPtrVoteResponse(), kmsg.NewVoteResponseTopicPartition()
		p.LeaderEpoch, p.LeaderID, p.VoteGranted = 4, -1, granted
		resp.Topics = []kmsg.VoteResponseTopic{{Partitions: []kmsg.VoteResponseTopicPartition{p}}}
		q.Answered(now, Call{To: from, Body: q.voteRequest(from, 4, true)}, resp, &Facts{})
	}
	for _, c := range []struct {
		name  string
		third func(q *Quorum)
		want  Role
	}{
		{"has not responded", func(*Quorum) {}, Prospective},
		{"grants", func(q *Quorum) { response(q, 2, 3, true) }, Candidate},
		{"is down", func(q *Quorum) { q.Answered(2, Call{To: 3, Body: q.voteRequest(3, 4, true)}, nil, &Facts{}) },
			Candidate},
		{"never responds", func(q *Quorum) { q.Timeout(2*second, &Facts{}) }, Candidate},
		{"rejects", func(q *Quorum) { response(q, 2, 3, false); q.Timeout(2*second, &Facts{}) }, Prospective},
		{"rejects and does not win", func(q *Quorum) { response(q, 2, 3, false); q.Timeout(3*second, &Facts{}) },
			Candidate},
		{"proves a restore", func(q *Quorum) { q.MarkDiskOutdated(2, &Facts{}); q.Timeout(9*second, &Facts{}) },
			Unattached},
	} {
		q := &Quorum{cfg: Config{Self: 1, Voters: []record.NodeID{1, 2, 3}, ElectionMs: 1000}, epoch: 4, loaded: true,
			leader: record.NoNode, voted: record.NoNode, random: prng.FromNumber(1, 1)}
		q.Restore(0, nil)
		q.becomeProspective(0, record.NoNode, &Facts{})
		response(q, 1, 2, true)
		if c.third(q); q.role != c.want {
			t.Errorf("voter 3 %s: voter 1 is %v, want %v", c.name, q.role, c.want)
		}
	}
}
