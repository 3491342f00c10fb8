package quorum

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

func TestAdditionIsJudged(t *testing.T) {
	spoiled := func(spoil func(*kmsg.AddRaftVoterRequest)) *kmsg.AddRaftVoterRequest {
		req := addition(4)
		spoil(req)
		return req
	}
	follower := dynamic(t, configOf(1), 1, 2, 3)
	follower.wants("at a follower", follower.adds(addition(4), nil), errcode.NotLeaderOrFollower)
	d := leading(t, 1, 2, 3)
	d.wants("before the epoch is committed", d.adds(addition(2), nil), errcode.RequestTimedOut)
	d.fetches(key(2), key(4))
	for _, c := range []struct {
		what     string
		req      *kmsg.AddRaftVoterRequest
		versions kmsg.Response
		want     errcode.Code
	}{
		{"another cluster", spoiled(func(r *kmsg.AddRaftVoterRequest) { r.ClusterID = new("d") }), nil, errcode.InconsistentClusterID},
		{"no number", spoiled(func(r *kmsg.AddRaftVoterRequest) { r.VoterID = -1 }), nil, errcode.InvalidRequest},
		{"no directory", spoiled(func(r *kmsg.AddRaftVoterRequest) { r.VoterDirectoryID = [16]byte{} }), nil, errcode.InvalidRequest},
		{"another listener", spoiled(func(r *kmsg.AddRaftVoterRequest) { r.Listeners[0].Name = "D" }), nil, errcode.InvalidRequest},
		{"a listener twice", spoiled(func(r *kmsg.AddRaftVoterRequest) { r.Listeners = append(r.Listeners, r.Listeners[0]) }), nil, errcode.InvalidRequest},
		{"a long host", spoiled(func(r *kmsg.AddRaftVoterRequest) { r.Listeners[0].Host = strings.Repeat("h", 256) }), nil, errcode.InvalidRequest},
		{"a number that votes", spoiled(func(r *kmsg.AddRaftVoterRequest) { r.VoterID = 3 }), nil, errcode.DuplicateVoter},
		{"it does not answer", addition(4), nil, errcode.RequestTimedOut},
		{"it lacks the level", addition(4), new(kmsg.ApiVersionsResponse), errcode.InvalidRequest},
		{"it has never fetched", addition(5), runsDynamic, errcode.RequestTimedOut},
		{"another disk has", spoiled(func(r *kmsg.AddRaftVoterRequest) { r.VoterDirectoryID[9] = 1 }), runsDynamic, errcode.RequestTimedOut},
	} {
		d.wants(c.what, d.adds(c.req, c.versions), c.want)
	}
	d.wants("a broker cannot follow", d.do(func(f *Facts) { d.AddVoter(d.now, 1, addition(4), "Broker 7", f) }), errcode.InvalidRequest)
	d.votersAre(1, 2, 3)

	d.wants("appended", d.adds(spoiled(func(r *kmsg.AddRaftVoterRequest) { r.Listeners[0].Name = "c" }), runsDynamic), unanswered)
	d.votersAre(1, 2, 3, 4)
	d.wants("a second change", d.removes(key(3)), errcode.RequestTimedOut)
	d.wants("the old majority has it", d.fetches(key(2)), unanswered)
	d.wants("another disk of a voter has it", d.fetches(Key{3, disk(9)}), unanswered)
	d.wants("the new majority has it", d.fetches(key(4)), errcode.None)
}

// A leader that removes itself leads until the others have committed that, and hands over.
func TestLeaderRemovesItself(t *testing.T) {
	alone := leading(t, 1)
	alone.wants("the last voter", alone.removes(key(1)), errcode.InvalidRequest)
	d := leading(t, 1, 2, 3)
	d.fetches(key(2))
	d.wants("another directory", d.removes(Key{1, disk(9)}), errcode.VoterNotFound)
	d.wants("appended", d.removes(key(1)), unanswered)
	d.wants("one of two has it", d.fetches(key(2)), unanswered)
	if d.after(1); !d.Active() {
		t.Fatal("it has resigned before the commit")
	}
	d.wants("both have it", d.fetches(key(3)), errcode.None)
	if _, told := sent[*kmsg.EndQuorumEpochRequest](d.after(0)); !told || d.Role() != Resigned || d.mayBeCandidate() {
		t.Errorf("after the commit it is %v, has told the voters: %t, and stands: %t", d.Role(), told,
			d.mayBeCandidate())
	}
}

func TestLeadershipEndsAChange(t *testing.T) {
	d := leading(t, 1, 2, 3)
	d.fetches(key(2))
	d.removes(key(3))
	d.wants("no majority fetches", d.after(1000), errcode.NotLeaderOrFollower)
}

// A set counts from its append, a cut takes it back, and a snapshot has that of its end.
func TestSetsFollowTheLog(t *testing.T) {
	d := dynamic(t, configOf(1), 1, 2, 3)
	d.Take(6, votersOf(2, 3))
	if d.votersAre(2, 3); !d.Observer() || !d.mayBeCandidate() {
		t.Errorf("removed, and not for good: it observes: %t, stands: %t", d.Observer(), d.mayBeCandidate())
	}
	if got := d.SnapshotControls(6)[1].(*image.Voters); len(got.Voters) != 3 {
		t.Errorf("a snapshot below the record has %v", got)
	}
	log := d.Log
	log.Ends.Log, log.Ends.Durable = 6, 6
	d.do(func(f *Facts) { d.Reopened(0, log, record.NoEpoch, f) })
	d.votersAre(1, 2, 3)
	for _, bad := range []image.Control{&image.KRaftVersion{Level: 2}, votersOf()[1], votersOf(1, 1)[1], votersOf(-1)[1]} {
		if Check(bad) == nil {
			t.Errorf("%+v is taken", bad)
		}
	}
}

// kraft.version is raised when each static voter has told the leader of the disk with which it
// fetches.
func TestRaise(t *testing.T) {
	cfg := configOf(1)
	cfg.Voters = []record.NodeID{1, 2}
	d := booted(t, cfg, machine(t, 1, follows).Log, []byte(`{"leaderId":2,"leaderEpoch":4,"votedId":-1,"data_version":0}`))
	d.do(func(f *Facts) { d.Loaded(0, f) })
	elect(t, d.Quorum)
	d.write(d.FirstControls(), new(Facts))
	d.fetches(key(2))
	d.wants("static", d.removes(key(2)), errcode.UnsupportedVersion)
	silent := d.WhyStatic()
	update := (&Quorum{cfg: configOf(2), epoch: 5}).updateRequest().(*kmsg.UpdateRaftVoterRequest)
	d.do(func(f *Facts) { d.UpdateVoter(1, update, f) })
	d.fetches(Key{2, disk(9)})
	if replaced := d.WhyStatic(); !strings.Contains(silent, "Controller 2") || replaced != silent {
		t.Errorf("before it has told: %q; with another disk: %q", silent, replaced)
	}
	d.fetches(key(2))
	f := d.do(func(f *Facts) { f.Write = d.Raise() })
	state, err := image.ParseQuorumState(f.Store)
	if want := voter(2); err != nil || state.Version != 1 || d.KRaftVersion() != 1 || !sameVoter(&d.Voters()[1], &want) {
		t.Errorf("raised: voters %+v, state %+v, %v", d.Voters(), state, err)
	}
	d.fetches(key(2))
	if d.do(func(f *Facts) { d.UpdateVoter(1, update, f) }).Write != nil {
		t.Error("what the log has is written again")
	}
	update.Listeners[0].Port = 1
	if d.do(func(f *Facts) { d.UpdateVoter(1, update, f) }); d.Voters()[1].Endpoints[0].Port != 1 {
		t.Errorf("a voter has moved: %+v", d.Voters())
	}
}
