package quorum

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// A voter whose disk may have been restored from a backup denies a vote that it would otherwise grant.
func TestAbstainDeniesTheVote(t *testing.T) {
	q := machine(t, 1, follows)
	var f Facts
	q.Abstain(1, 7, machine(t, 3, follows).voteRequest(1, 5, false).(*kmsg.VoteRequest), &f)
	q.Stored(2, f.Version, &f)
	if len(f.Replies) != 1 || voteOf(f.Replies[0]).VoteGranted {
		t.Errorf("got the replies %+v, want one that denies the vote", f.Replies)
	}
}

// A voter with a restored disk abandons its own candidacy. If it has a leader, it keeps following that leader in order
// to catch up.
func TestDistrustKeepsTheLeader(t *testing.T) {
	for role, want := range map[Role]Role{Follower: Follower, Prospective: Unattached, Candidate: Unattached} {
		q := machine(t, 1, follows)
		q.role = role
		if q.MarkDiskOutdated(1, &Facts{}); q.role != want {
			t.Errorf("a %v became %v, want %v", role, q.role, want)
		}
	}
}

// An addition is in progress from the moment at which the leader contacts the new voter.
func TestChangeWaitsForPendingAddition(t *testing.T) {
	d := leadingQuorum(t, 1, 2, 3)
	d.fetchFrom(key(2), key(4))
	d.wantCode("an addition", d.do(func(f *Facts) { d.AddVoter(d.now, 1, addVoterRequest(4), "", f) }), noResponse)
	d.wantCode("a removal", d.requestRemove(key(3)), errcode.RequestTimedOut)
	d.wantVoters(1, 2, 3)
}
