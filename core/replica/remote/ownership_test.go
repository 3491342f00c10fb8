package remote

import "testing"

func TestEveryOwnershipTransition(t *testing.T) {
	// The columns are the events, in the order of their declaration.
	want := [ownerStates][ownerEvents]ownerState{
		unchecked:     {unconfirmed, unchecked, owned, unusable, conflictFound, inConflict},
		unconfirmed:   {unconfirmed, unconfirmed, owned, unusable, conflictFound, inConflict},
		owned:         {owned, unconfirmed, owned, unusable, conflictFound, inConflict},
		unusable:      {unusable, unusable, owned, unusable, conflictFound, inConflict},
		conflictFound: {conflictFound, conflictFound, owned, conflictFound, conflictFound, inConflict},
		inConflict:    {inConflict, inConflict, owned, inConflict, conflictFound, inConflict},
	}
	for s := range ownerStates {
		for e := range ownerEvents {
			o := ownership{state: s, problem: "cause"}
			o.apply(e)
			if o.state != want[s][e] {
				t.Errorf("state %d, event %d: state %d, want %d", s, e, o.state, want[s][e])
			}
			if s.blocked() && (o.problem == "") != (e == ownTokenStored) {
				t.Errorf("state %d, event %d: the problem is %q", s, e, o.problem)
			}
		}
	}
}

func TestRequestedCheckWaitsForTheRunningJob(t *testing.T) {
	for from, want := range [...]ownerActivity{ownerIdle: ownerDue, ownerDue: ownerDue, ownerBusy: ownerBusy} {
		o := ownership{activity: ownerActivity(from)}
		o.requestCheck()
		if o.activity != want || !o.requested {
			t.Errorf("activity %d: got %+v", from, o)
		}
	}
}
