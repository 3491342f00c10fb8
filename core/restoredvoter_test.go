package core

import (
	"maps"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/evidence"
)

// restoredVoter is a quorum in which one voter is down and restored from a backup. It had committed a
// topic together with the leader, which is down too. The third voter lacks that topic.
type restoredVoter struct {
	*voters
	restored, lagging int
	preVote           *kmsg.VoteRequest // sent by the lagging voter to the restored one
}

// newRestoredVoter builds a restoredVoter. If partial is set, the restored voter has since copied the log up to the
// lagging voter's end offset. That part includes the registration of a process that started after the backup was taken.
func newRestoredVoter(t *testing.T, partial bool) *restoredVoter {
	v := newVoters(t, 1)
	v.run(5000)
	leader := v.leader(-1)
	r := &restoredVoter{voters: v, restored: (leader + 1) % 3, lagging: (leader + 2) % 3}
	n := v.nodes[r.restored]
	batches, history := n.synced, maps.Clone(n.history)
	v.kill(r.restored)
	v.start(r.restored)
	v.run(5000)
	v.kill(r.lagging)
	if partial {
		batches = v.nodes[r.lagging].synced
	}
	created := v.create(leader, "late")
	if v.run(500); *created != 0 {
		t.Fatalf("creating the topic failed with error %d", *created)
	}
	v.kill(leader)
	v.kill(r.restored)
	n.log, n.synced, n.history = slices.Clone(n.log[:batches]), batches, history
	v.calls = func(_ int, body kmsg.Request) {
		if req, ok := body.(*kmsg.VoteRequest); ok && req.VoterID == int32(r.restored) {
			r.preVote = req
		}
	}
	v.start(r.lagging)
	if v.run(10_000); r.preVote == nil {
		t.Fatal("the lagging voter has not asked for votes")
	}
	return r
}

func TestRestoredVoterDeniesVotes(t *testing.T) {
	for _, c := range []struct {
		name    string
		partial bool
		waitMs  int64
		known   bool // an earlier process detected the restore; the candidate sends no position
	}{
		{"while it reads its log", false, 0, false},
		{"after it has read its log", false, 100, false},
		{"while it reads a partly copied log", true, 0, false},
		{"after it has read a partly copied log", true, 100, false},
		{"while it reads its log after another restart", false, 0, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRestoredVoter(t, c.partial)
			if r.kill(r.lagging); c.known {
				r.nodes[r.restored].flags.Conflict, r.preVote.UnknownTags = evidence.Behind.File(""), kmsg.Tags{}
			}
			r.start(r.restored)
			r.run(c.waitMs)
			var response *kmsg.VoteResponse
			r.ask(r.restored, r.preVote, func(reply *contract.Reply) { response, _ = reply.Body.(*kmsg.VoteResponse) })
			if r.run(200); response == nil || response.Topics[0].Partitions[0].VoteGranted {
				t.Errorf("got the response %+v, want a denied vote", response)
			}
		})
	}
}

// The lagging voter would grant its vote, because both logs end at the same offset.
func TestPartlyCaughtUpVoterStartsNoElection(t *testing.T) {
	r := newRestoredVoter(t, true)
	r.kill(r.lagging)
	r.start(r.restored)
	r.run(20_000)
	if role := r.nodes[r.restored].core.Quorum().Role; role != quorum.Unattached {
		t.Errorf("the restored voter is %v, want it to wait for a leader without asking for votes", role)
	}
}

// Moving __cluster_metadata-0 into a new metadata.log.dir does not move the list of incarnations. The voters must still
// elect a leader.
func TestMovedMetadataLogsElectLeader(t *testing.T) {
	v := newVoters(t, 1)
	v.run(5000)
	for i, n := range v.nodes {
		v.kill(i)
		n.disk++
		clear(n.history)
	}
	for i := range v.nodes {
		v.start(i)
	}
	v.leader(-1)
}

// A broker that has followed a second cluster keeps that cluster's epoch after the operator has discarded that cluster.
// The quorum must eventually move to a higher epoch.
func TestLeaderOvertakesEpochOfObserver(t *testing.T) {
	v := newVoters(t, 1)
	leader := v.leader(-1)
	var fetch kmsg.FetchRequest
	v.calls = func(_ int, body kmsg.Request) {
		if req, ok := body.(*kmsg.FetchRequest); ok {
			fetch = *req
		}
	}
	v.run(2000)
	v.calls = nil
	later := v.nodes[leader].core.Quorum().Epoch + 5
	fetch.ReplicaState.ID, fetch.Topics = 7, slices.Clone(fetch.Topics)
	fetch.Topics[0].Partitions = slices.Clone(fetch.Topics[0].Partitions)
	fetch.Topics[0].Partitions[0].CurrentLeaderEpoch = int32(later)
	for second := range 8 {
		if epoch := v.nodes[leader].core.Quorum().Epoch; second < 5 && epoch >= later {
			t.Fatalf("the leader abandoned its epoch after only %d s", second)
		}
		v.ask(leader, &fetch, func(*contract.Reply) {})
		v.run(1000)
	}
	if epoch := v.nodes[v.leader(-1)].core.Quorum().Epoch; epoch <= later {
		t.Errorf("the quorum is in epoch %d, want one above the observer's epoch %d", epoch, later)
	}
}
