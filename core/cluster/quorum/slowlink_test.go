package quorum

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

// A leader and a follower keep their roles for as long as a slow transfer makes progress, and no longer.
func TestTransferKeepsLeaderAndFollower(t *testing.T) {
	leader, follower := machine(t, 2, follows), machine(t, 1, follows)
	var f Facts
	leader.becomeCandidate(0, &f)
	leader.becomeLeader(0, &f)
	leader.Stored(0, f.Version, &f)
	now, calls := int64(0), f.Calls
	run := func(until int64, receives bool) {
		for ; now < until; now += 10 * ms {
			for _, call := range calls {
				if req, ok := call.Body.(*kmsg.BeginQuorumEpochRequest); ok && call.To == 1 {
					var f Facts
					follower.BeginEpoch(now, 1, req, &f)
					follower.Stored(now, follower.version, &f)
					leader.Answered(now, call, f.Replies[0].Body, &Facts{})
				}
			}
			if receives {
				follower.Receiving(now, 2)
			}
			var f Facts
			follower.Timeout(now, &Facts{})
			leader.Timeout(now, &f)
			calls = f.Calls
			if receives && (leader.role != Leader || follower.role != Follower) {
				t.Fatalf("after %d ms of a transfer the roles are %v and %v", now/ms, leader.role, follower.role)
			}
		}
	}
	run(3000*ms, true)
	if leader.hw != 0 {
		t.Errorf("the transfer has moved the high watermark to %d", leader.hw)
	}
	if run(3520*ms, false); leader.role == Leader {
		t.Error("the leader stays although the transfer has stalled")
	}
}

// Data from a former leader, or from one that has resigned, does not postpone an election.
func TestTransferFromDeposedLeader(t *testing.T) {
	q := machine(t, 1, follows)
	due := q.due
	if q.Receiving(100*ms, 3); q.due != due {
		t.Error("another node than the leader postpones the election")
	}
	end := machine(t, 2, follows).endRequest(4, []record.NodeID{1, 3})
	q.EndEpoch(100*ms, 1, end.(*kmsg.EndQuorumEpochRequest), &Facts{})
	if q.Receiving(100*ms, 2); q.due != 100*ms || q.Led() {
		t.Error("a leader that has resigned postpones the election")
	}
}

// An observer sends one request to each voter to find the leader, without waiting for unresponsive ones.
func TestObserverDoesNotWaitForFrozenVoter(t *testing.T) {
	q := machine(t, 9, follows)
	q.forgetLeader(0, &Facts{})
	asked := map[record.NodeID]int{}
	for now := int64(0); now < 1000*ms; now += 10 * ms {
		var f Facts
		q.Timeout(now, &f)
		for _, call := range f.Calls {
			asked[call.To]++
		}
	}
	if asked[1] != 1 || asked[2] != 1 || asked[3] != 1 {
		t.Errorf("requests by voter: %v", asked)
	}
}

// FetchSnapshot requests prevent the leader from resigning only if they come from a voter.
func TestSnapshotRequestsKeepLeader(t *testing.T) {
	for by, stays := range map[record.NodeID]bool{1: true, 9: false} { // any order: independent cases
		q := machine(t, 2, follows)
		q.becomeCandidate(0, &Facts{})
		q.becomeLeader(0, &Facts{})
		for now := int64(0); now < 350*ms; now += 10 * ms {
			q.SnapshotRequested(now, Key{ID: by})
			q.Timeout(now, &Facts{})
		}
		if (q.role == Leader) != stays {
			t.Errorf("with requests of node %d the leader is %v", by, q.role)
		}
	}
}

// The response to a fetch and EndQuorumEpoch use different connections, so they can arrive in either order.
func TestLateFetchResponseDoesNotDelayHandover(t *testing.T) {
	q := machine(t, 1, follows)
	end := machine(t, 2, follows).endRequest(4, []record.NodeID{1, 3})
	req, resp := q.fetchRequest(), kmsg.NewPtrFetchResponse()
	partition := kmsg.NewFetchResponseTopicPartition()
	resp.Topics = []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{partition}}}
	if q.Answered(50*ms, Call{To: 2, Body: req}, resp, &Facts{}); !q.Led() {
		t.Fatal("the follower ignores a response of its leader")
	}
	q.EndEpoch(100*ms, 1, end.(*kmsg.EndQuorumEpochRequest), &Facts{})
	if q.Answered(100*ms, Call{To: 2, Body: req}, resp, &Facts{}); q.due != 100*ms || q.Led() {
		t.Error("a late response of a leader that has resigned postpones the election")
	}
}
