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

func TestANewQuorumNeedsAllVoters(t *testing.T) {
	q := &Quorum{cfg: Config{Self: 1, Voters: []record.NodeID{1, 2, 3}, ElectionMs: 1000, AwaitsAll: true},
		loaded: true, leader: record.NoNode, voted: record.NoNode, random: prng.FromNumber(1, 1)}
	q.Restore(0, nil)
	respond := func(now int64, from record.NodeID) {
		resp, p := kmsg.NewPtrVoteResponse(), kmsg.NewVoteResponseTopicPartition()
		p.LeaderID, p.VoteGranted = -1, true
		resp.Topics = []kmsg.VoteResponseTopic{{Partitions: []kmsg.VoteResponseTopicPartition{p}}}
		q.Answered(now, Call{To: from, Body: q.voteRequest(from, 0, true)}, resp, &Facts{})
	}
	q.becomeProspective(0, record.NoNode, &Facts{})
	now := int64(0)
	for range 10 {
		respond(now, 2)
		q.Answered(now, Call{To: 3, Body: q.voteRequest(3, 0, true)}, nil, &Facts{})
		now += 3_000_000_000
		if q.Timeout(now, &Facts{}); q.role != Prospective {
			t.Fatalf("without voter 3, voter 1 is %v", q.role)
		}
	}
	respond(now, 2)
	if respond(now, 3); q.role != Candidate {
		t.Errorf("with all voters, voter 1 is %v", q.role)
	}
}

func TestTheFirstVoterNeedsAllBootstrapServers(t *testing.T) {
	for _, down := range []string{"h3", ""} {
		cfg := configOf(1)
		cfg.Founds, cfg.AwaitsAll = CreateIfNoneFound, true
		cfg.Bootstrap = []Address{{"h1", 9093}, {"h2", 9093}, {"h3", 9093}}
		d := bootQuorum(t, cfg, emptyLog(), nil)
		p := kmsg.NewFetchResponseTopicPartition()
		p.ErrorCode, p.CurrentLeader.LeaderEpoch = 6, 0
		empty := &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{
			{Partitions: []kmsg.FetchResponseTopicPartition{p}}}}
		calls := d.do(func(f *Facts) { d.Loaded(0, f) }).Calls
		for d.now < 20_000*ms && d.Role() != Leader {
			for _, call := range calls {
				var resp kmsg.Response
				if call.At.Host != down {
					resp = empty
				}
				d.Quorum.Answered(d.now, call, resp, new(Facts))
			}
			f := new(Facts)
			d.Stored(d.now, d.version, f)
			d.now += 50 * ms
			d.Timeout(d.now, f)
			calls = f.Calls
		}
		if (d.Role() == Leader) != (down == "") {
			t.Errorf("while %q is down, the node is %v", down, d.Role())
		}
	}
}
