package election

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/cluster/quorum"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/oracle"
)

// script plays node 1 of three voters. Its log ends at offset 10 of epoch 4, and all timeouts are one second.
type script struct {
	oracle.Run
	oracle.Core
	Logs
	checker *Checker
	state   oracle.QuorumState
	now     clock.Time
	found   string
}

func (s *script) Broken(_, found string)     { s.found += found }
func (s *script) Quorum() oracle.QuorumState { return s.state }

func (*script) Voted(record.NodeID, record.Epoch, record.NodeID) {}

func (*script) ReplicaOf(record.NodeID) oracle.MetadataReplica {
	return oracle.MetadataReplica{Voters: oracle.Voters{{ID: 1}, {ID: 2}, {ID: 3}}, End: 10, LastEpoch: 4, Votes: true,
		MayStand: true}
}

func startAs(role string) *script {
	s := &script{now: clock.Second}
	cfg := &config.Node{Controller: true, Quorum: config.Quorum{ElectionMs: 1000, FetchMs: 1000, BackoffMs: 1000}}
	s.checker = New(s, oracle.Node{ID: 1, Name: "n0"}, cfg, s)
	s.become(role, 4).step(contract.Event{Kind: contract.EvBoot, Boot: &contract.Boot{Dirs: []contract.Dir{{}}}},
		contract.Effects{})
	s.found = "" // a script may start as the leader
	return s
}

// become sets the state after the next step.
func (s *script) become(role string, epoch record.Epoch) *script {
	s.state = oracle.QuorumState{Role: role, Epoch: epoch, Leader: record.NoNode, Voted: record.NoNode, LogEnd: 10}
	switch role {
	case follower:
		s.state.Leader = 2
	case candidate:
		s.state.Voted = 1
	case leader, resigned:
		s.state.Leader, s.state.Voted = 1, 1
	}
	return s
}

func (s *script) step(ev contract.Event, fx contract.Effects) {
	s.checker.Observe(&oracle.Step{Event: &ev, Effects: &fx, Core: s}, contract.Instant(s.now),
		contract.Instant(s.now+clock.Millisecond))
}

func (s *script) timeoutAfter(ms clock.Time) {
	s.now += ms * clock.Millisecond
	s.step(contract.Event{Kind: contract.EvTimeout}, contract.Effects{})
}

// sleep requests the next timeout after some milliseconds.
func (s *script) sleep(ms clock.Time) {
	s.checker.Observe(&oracle.Step{Event: &contract.Event{Kind: contract.EvSpace}, Effects: &contract.Effects{},
		Core: s}, contract.Instant(s.now), contract.Instant(s.now+ms*clock.Millisecond))
}

func voteRequest(p kmsg.VoteRequestTopicPartition) *kmsg.VoteRequest {
	return &kmsg.VoteRequest{ClusterID: new(string), VoterID: 2,
		Topics: []kmsg.VoteRequestTopic{{Partitions: []kmsg.VoteRequestTopicPartition{p}}}}
}

func voteResponse(granted bool) *kmsg.VoteResponse {
	return &kmsg.VoteResponse{Topics: []kmsg.VoteResponseTopic{{
		Partitions: []kmsg.VoteResponseTopicPartition{{VoteGranted: granted, LeaderID: -1, LeaderEpoch: 4}}}}}
}

// elected asks node 2 for a vote in epoch 4, and takes a role with the response.
func (s *script) elected(pre, granted bool, role string, epoch record.Epoch) {
	req := voteRequest(kmsg.VoteRequestTopicPartition{CandidateID: 1, CandidateEpoch: 4, LastOffsetEpoch: 4,
		LastOffset: 10, PreVote: pre})
	s.step(contract.Event{Kind: contract.EvSpace},
		contract.Effects{Calls: []contract.Call{{ID: 1, Node: 2, Lane: contract.LaneQuorum, Body: req}}})
	s.become(role, epoch).step(contract.Event{Kind: contract.EvAnswered, Call: 1, Answer: voteResponse(granted)},
		contract.Effects{})
}

// asked responds to node 3, whose log ends at an offset of epoch 4.
func (s *script) asked(epoch int32, end int64, pre, granted bool) {
	req := voteRequest(kmsg.VoteRequestTopicPartition{CandidateID: 3, CandidateEpoch: epoch, LastOffsetEpoch: 4,
		LastOffset: end, PreVote: pre})
	s.step(contract.Event{Kind: contract.EvRequest, Request: &contract.Request{Body: req}},
		contract.Effects{Replies: []contract.Reply{{Body: voteResponse(granted)}}})
}

// fetchedAfter receives a fetch from node 2.
func (s *script) fetchedAfter(ms clock.Time) *script {
	s.now += ms * clock.Millisecond
	s.step(contract.Event{Kind: contract.EvRequest, Request: &contract.Request{Fetch: &api.FetchRequest{ReplicaID: 2,
		MaxWaitMs:  9000,
		Partitions: []api.FetchPartition{{TopicID: stream.MetadataTopic, CurrentEpoch: 4}}}}}, contract.Effects{})
	return s
}

// leaderResigned receives EndQuorumEpoch from node 2.
func (s *script) leaderResigned() *script {
	req := &kmsg.EndQuorumEpochRequest{Topics: []kmsg.EndQuorumEpochRequestTopic{{
		Partitions: []kmsg.EndQuorumEpochRequestTopicPartition{{LeaderID: 2, LeaderEpoch: 4}}}}}
	s.step(contract.Event{Kind: contract.EvRequest, Request: &contract.Request{Body: req}}, contract.Effects{})
	return s
}

var cases = []struct {
	role string
	play func(*script)
	want string // part of the finding; "" if the node is correct
}{
	{follower, func(s *script) { s.become(prospective, 4).timeoutAfter(1000) }, ""},
	{follower, func(s *script) { s.become(prospective, 4).timeoutAfter(900) }, "has waited only"},
	{follower, func(s *script) { s.become(prospective, 5).timeoutAfter(1000) }, "must not change the epoch"},
	{follower, func(s *script) { s.timeoutAfter(900) }, ""},
	{follower, func(s *script) { s.leaderResigned().become(prospective, 4).timeoutAfter(1) }, ""},
	{follower, func(s *script) { s.leaderResigned().timeoutAfter(1100) }, "its leader resigned"},
	{follower, func(s *script) { s.timeoutAfter(1100) }, "its leader has not responded"},
	{follower, func(s *script) { s.become(unattached, 4).timeoutAfter(1) }, "neither voted nor learned"},
	{follower, func(s *script) { s.become(unattached, 7).timeoutAfter(1) }, "no node has told it"},
	{follower, func(s *script) { s.become(follower, 5).timeoutAfter(1) }, "no other node has named"},
	{follower, func(s *script) { s.become(resigned, 4).timeoutAfter(1) }, "did not lead"},
	{follower, func(s *script) { s.asked(4, 10, false, true) }, "knows that node 2 leads"},
	{follower, func(s *script) { s.sleep(900) }, ""},
	{follower, func(s *script) { s.sleep(1100) }, "requests no timeout"},
	{unattached, func(s *script) { s.timeoutAfter(1900) }, ""},
	{unattached, func(s *script) { s.timeoutAfter(2100) }, "has had no leader"},
	{unattached, func(s *script) { s.asked(4, 10, true, true) }, ""},
	{unattached, func(s *script) { s.asked(4, 10, true, false) }, "without a reason"},
	{unattached, func(s *script) { s.asked(4, 9, true, false) }, ""},
	{unattached, func(s *script) { s.asked(4, 9, true, true) }, "its own log ends later"},
	{unattached, func(s *script) { s.asked(3, 10, true, true) }, "it is in epoch 4"},
	{prospective, func(s *script) { s.elected(true, true, candidate, 5) }, ""},
	{prospective, func(s *script) { s.elected(true, false, candidate, 5) }, "no majority of pre-votes"},
	{prospective, func(s *script) { s.elected(true, true, candidate, 4) }, "in the next epoch"},
	{candidate, func(s *script) { s.elected(false, true, leader, 4) }, ""},
	{candidate, func(s *script) { s.elected(true, true, leader, 4) }, "no majority of votes"},
	{candidate, func(s *script) { s.asked(4, 10, false, true) }, "has voted for node 1"},
	{candidate, func(s *script) { s.timeoutAfter(3100) }, "has had no leader"},
	{leader, func(s *script) { s.fetchedAfter(1000).timeoutAfter(1400) }, ""},
	{leader, func(s *script) { s.fetchedAfter(1000).timeoutAfter(1600) }, "no contact with a majority"},
	{leader, func(s *script) { s.fetchedAfter(1000).become(resigned, 4).timeoutAfter(1500) }, ""},
	{leader, func(s *script) { s.fetchedAfter(1000).become(resigned, 4).timeoutAfter(1400) }, "a majority has fetched"},
	{leader, func(s *script) { s.become(prospective, 4).timeoutAfter(1500) }, "must resign first"},
	{leader, func(s *script) { s.asked(4, 10, true, true) }, "in contact with the leader"},
	{resigned, func(s *script) { s.timeoutAfter(2100) }, "has had no leader"},
}

func TestRules(t *testing.T) {
	for i, c := range cases {
		s := startAs(c.role)
		if c.play(s); !strings.Contains(s.found, c.want) || c.want == "" && s.found != "" {
			t.Errorf("case %d, as %s: found %q, want %q", i, c.role, s.found, c.want)
		}
	}
}

func TestEveryRoleHasRule(t *testing.T) {
	roles := 0
	defer func() {
		if _ = recover(); roles != len(rules) { // String panics after the last role
			t.Errorf("the quorum has %d roles, but there are %d rules", roles, len(rules))
		}
	}()
	for ; roles <= 255; roles++ {
		if r := rules[quorum.Role(roles).String()]; r.allowed == nil || r.due == nil {
			t.Errorf("the role %s has no rule", quorum.Role(roles))
		}
	}
}

func TestEveryQuorumAPIHasRules(t *testing.T) {
	for key := range kmsg.Key(kmsg.MaxKey + 1) {
		name := key.Name()
		if !strings.Contains(name, "Quorum") && !strings.Contains(name, "Vote") && name != "FetchSnapshot" {
			continue
		}
		if responseRules[api.Key(key)] == nil {
			t.Errorf("%s needs a rule for its response", name)
		}
	}
}
