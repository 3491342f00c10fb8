package quorum

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

func TestAddVoterValidation(t *testing.T) {
	modified := func(modify func(*kmsg.AddRaftVoterRequest)) *kmsg.AddRaftVoterRequest {
		req := addVoterRequest(4)
		modify(req)
		return req
	}
	follower := dynamicQuorum(t, configOf(1), 1, 2, 3)
	follower.wantCode("at a follower", follower.requestAdd(addVoterRequest(4), nil), errcode.NotLeaderOrFollower)
	d := leadingQuorum(t, 1, 2, 3)
	d.wantCode("before the epoch is committed", d.requestAdd(addVoterRequest(2), nil), errcode.RequestTimedOut)
	d.fetchFrom(key(2), key(4))
	for _, c := range []struct {
		what     string
		req      *kmsg.AddRaftVoterRequest
		versions kmsg.Response
		want     errcode.Code
	}{
		{"another cluster", modified(func(r *kmsg.AddRaftVoterRequest) { r.ClusterID = new("d") }), nil,
			errcode.InconsistentClusterID},
		{"no number", modified(func(r *kmsg.AddRaftVoterRequest) { r.VoterID = -1 }), nil, errcode.InvalidRequest},
		{"no directory", modified(func(r *kmsg.AddRaftVoterRequest) { r.VoterDirectoryID = [16]byte{} }), nil,
			errcode.InvalidRequest},
		{"another listener", modified(func(r *kmsg.AddRaftVoterRequest) { r.Listeners[0].Name = "D" }), nil,
			errcode.InvalidRequest},
		{"a listener twice", modified(func(r *kmsg.AddRaftVoterRequest) {
			r.Listeners = append(r.Listeners,
				r.Listeners[0])
		}), nil, errcode.InvalidRequest},
		{"a long host", modified(func(r *kmsg.AddRaftVoterRequest) { r.Listeners[0].Host = strings.Repeat("h", 256) }),
			nil, errcode.InvalidRequest},
		{"a number that votes", modified(func(r *kmsg.AddRaftVoterRequest) { r.VoterID = 3 }), nil,
			errcode.DuplicateVoter},
		{"it does not answer", addVoterRequest(4), nil, errcode.RequestTimedOut},
		{"it lacks the level", addVoterRequest(4), new(kmsg.ApiVersionsResponse), errcode.InvalidRequest},
		{"it has never fetched", addVoterRequest(5), supportsDynamicQuorum, errcode.RequestTimedOut},
		{"another disk has", modified(func(r *kmsg.AddRaftVoterRequest) { r.VoterDirectoryID[9] = 1 }),
			supportsDynamicQuorum, errcode.RequestTimedOut},
	} {
		d.wantCode(c.what, d.requestAdd(c.req, c.versions), c.want)
	}
	d.wantCode("a broker cannot follow",
		d.do(func(f *Facts) { d.AddVoter(d.now, 1, addVoterRequest(4), "Broker 7", f) }),
		errcode.InvalidRequest)
	d.wantVoters(1, 2, 3)

	d.wantCode("appended", d.requestAdd(modified(func(r *kmsg.AddRaftVoterRequest) { r.Listeners[0].Name = "c" }),
		supportsDynamicQuorum), noResponse)
	d.wantVoters(1, 2, 3, 4)
	d.wantCode("a second change", d.requestRemove(key(3)), errcode.RequestTimedOut)
	d.wantCode("the old majority has it", d.fetchFrom(key(2)), noResponse)
	d.wantCode("another disk of a voter has it", d.fetchFrom(Key{3, disk(9)}), noResponse)
	d.wantCode("the new majority has it", d.fetchFrom(key(4)), errcode.None)
}

// A leader that removes itself keeps leading until the other voters have committed the removal, and then resigns.
func TestLeaderRemovesItself(t *testing.T) {
	alone := leadingQuorum(t, 1)
	alone.wantCode("the last voter", alone.requestRemove(key(1)), errcode.InvalidRequest)
	d := leadingQuorum(t, 1, 2, 3)
	d.fetchFrom(key(2))
	d.wantCode("another directory", d.requestRemove(Key{1, disk(9)}), errcode.VoterNotFound)
	d.wantCode("appended", d.requestRemove(key(1)), noResponse)
	d.wantCode("one of two has it", d.fetchFrom(key(2)), noResponse)
	if d.after(1); !d.Active() {
		t.Fatal("it has resigned before the commit")
	}
	d.wantCode("both have it", d.fetchFrom(key(3)), errcode.None)
	if _, reported := sent[*kmsg.EndQuorumEpochRequest](d.after(0)); !reported || d.Role() != Resigned ||
		d.mayBeCandidate() {
		t.Errorf("after the commit it is %v, has notified the voters: %t, and may be a candidate: %t", d.Role(),
			reported,
			d.mayBeCandidate())
	}
}

func TestLosingLeadershipFailsPendingChange(t *testing.T) {
	d := leadingQuorum(t, 1, 2, 3)
	d.fetchFrom(key(2))
	d.requestRemove(key(3))
	d.wantCode("no majority fetches", d.after(1000), errcode.NotLeaderOrFollower)
}

// A voter set takes effect when it is appended, and a truncation reverts it. A snapshot contains the set that applies
// at its end offset.
func TestVoterSetFollowsTheLog(t *testing.T) {
	d := dynamicQuorum(t, configOf(1), 1, 2, 3)
	d.Take(6, votersOf(2, 3))
	if d.wantVoters(2, 3); !d.Observer() || !d.mayBeCandidate() {
		t.Errorf("after an uncommitted removal: observer: %t, may be a candidate: %t", d.Observer(), d.mayBeCandidate())
	}
	if got := d.SnapshotControls(6)[1].(*image.Voters); len(got.Voters) != 3 {
		t.Errorf("a snapshot below the record has %v", got)
	}
	log := d.Log
	log.Ends.Log, log.Ends.Durable = 6, 6
	d.do(func(f *Facts) { d.Reopened(0, log, record.NoEpoch, f) })
	d.wantVoters(1, 2, 3)
	for _, bad := range []image.Control{&image.KRaftVersion{Level: 2}, votersOf()[1], votersOf(1, 1)[1], votersOf(-1)[1]} {
		if Check(bad) == nil {
			t.Errorf("%+v is accepted", bad)
		}
	}
}

// kraft.version can be upgraded once each static voter has reported the directory ID with which it fetches.
func TestKRaftVersionUpgrade(t *testing.T) {
	cfg := configOf(1)
	cfg.Voters = []record.NodeID{1, 2}
	d := bootQuorum(t, cfg, machine(t, 1, follows).Log,
		[]byte(`{"leaderId":2,"leaderEpoch":4,"votedId":-1,"data_version":0}`))
	d.do(func(f *Facts) { d.Loaded(0, f) })
	elect(t, d.Quorum)
	d.write(d.FirstControls(), new(Facts))
	d.fetchFrom(key(2))
	d.wantCode("static", d.requestRemove(key(2)), errcode.UnsupportedVersion)
	silent := d.WhyStatic()
	update := (&Quorum{cfg: configOf(2), epoch: 5}).updateRequest().(*kmsg.UpdateRaftVoterRequest)
	d.do(func(f *Facts) { d.UpdateVoter(1, update, f) })
	d.fetchFrom(Key{2, disk(9)})
	if replaced := d.WhyStatic(); !strings.Contains(silent, "Controller 2") || replaced != silent {
		t.Errorf("before UpdateVoter: %q; with another disk: %q", silent, replaced)
	}
	d.fetchFrom(key(2))
	f := d.do(func(f *Facts) { f.Write = d.Raise() })
	state, err := image.ParseQuorumState(f.Store)
	if want := voter(2); err != nil || state.Version != 1 || d.KRaftVersion() != 1 || !sameVoter(&d.Voters()[1], &want) {
		t.Errorf("raised: voters %+v, state %+v, %v", d.Voters(), state, err)
	}
	d.fetchFrom(key(2))
	if d.do(func(f *Facts) { d.UpdateVoter(1, update, f) }).Write != nil {
		t.Error("an unchanged voter set was written again")
	}
	update.Listeners[0].Port = 1
	if d.do(func(f *Facts) { d.UpdateVoter(1, update, f) }); d.Voters()[1].Endpoints[0].Port != 1 {
		t.Errorf("a voter has moved: %+v", d.Voters())
	}
}
