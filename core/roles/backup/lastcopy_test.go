package backup

import (
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
	"odradek/internal/testkit/parts"
)

// TestConsentReleasesOnlyWhatWasReported checks that an operator's consent to data loss applies only to losses that
// have already been reported. Each case is a sequence of job results and consents that starts at restore point 3.
func TestConsentReleasesOnlyWhatWasReported(t *testing.T) {
	type step func(h *Host)
	id, keyless := parts.New(t).ID, stream.ID{}
	result := func(done contract.TierDone) step { return func(h *Host) { h.onExpiryChecked(&done) } }
	consent := func(topics ...string) step {
		return func(h *Host) {
			h.acceptRecordLoss(&tiermsg.ManageTierRequest{Topics: topics, AllTopics: topics == nil,
				Action: tiermsg.Verify, Options: tiermsg.Options{DeleteUnknown: true}})
		}
	}
	only := func(action tiermsg.Action) step {
		return func(h *Host) { h.acceptRecordLoss(&tiermsg.ManageTierRequest{Action: action, AllTopics: true}) }
	}
	unreadableObject := result(contract.TierDone{Failure: contract.TierUnavailable, Stream: id})
	missingKey := result(contract.TierDone{Failure: contract.TierUnavailable, UnknownKey: true})
	outage := result(contract.TierDone{Failure: contract.TierUnavailable})
	advanceTo := func(point, cut int64) step { return result(contract.TierDone{Point: point, Count: cut}) }
	for _, c := range []struct {
		name  string
		steps []step
		want  []stream.ID
	}{
		{"release of the point", []step{unreadableObject, only(tiermsg.ReleasePoint)}, []stream.ID{id}},
		{"release of the key", []step{missingKey, only(tiermsg.ReleaseLostKey)}, []stream.ID{keyless}},
		{"other actions keep the point", []step{unreadableObject, only(tiermsg.Verify), only(tiermsg.DeleteKept),
			only(tiermsg.ReleaseLostKey), only(tiermsg.AcceptCorruption)}, nil},
		{"other actions keep the points without a key", []step{missingKey, only(tiermsg.Verify),
			only(tiermsg.DeleteKept), only(tiermsg.ReleasePoint), only(tiermsg.AcceptCorruption)}, nil},
		{"nothing is reported", []step{consent()}, nil},
		{"the consent precedes the report", []step{consent(), unreadableObject}, nil},
		{"the store fails", []step{outage, consent()}, nil},
		{"another topic", []step{unreadableObject, consent("b")}, nil},
		{"the topic", []step{unreadableObject, consent("a")}, []stream.ID{id}},
		{"all topics, twice", []step{unreadableObject, consent(), consent()}, []stream.ID{id}},
		{"progress within the point", []step{unreadableObject, consent(), advanceTo(3, 1)}, []stream.ID{id}},
		{"an outage after the consent", []step{unreadableObject, consent(), outage}, []stream.ID{id}},
		{"the next point", []step{unreadableObject, consent(), advanceTo(4, 0), unreadableObject}, nil},
		{"a repair before the consent", []step{unreadableObject, advanceTo(3, 1), consent()}, nil},
		{"a missing key and one topic", []step{missingKey, consent("a")}, nil},
		{"a missing key", []step{missingKey, consent()}, []stream.ID{keyless}},
		{"a missing key in the next points", []step{missingKey, consent(), advanceTo(9, 0)}, []stream.ID{keyless}},
		{"a missing key in a point after the consent", []step{missingKey, consent(), advanceTo(10, 0), missingKey},
			nil},
		{"the key is added before the consent", []step{missingKey, advanceTo(4, 0), consent()}, nil},
	} {
		h := New(parts.New(t).Env, nil, nil, nil)
		withNewestPoint(t, h, 9)
		h.coordinator.check.point = 3
		for _, step := range c.steps {
			step(h)
		}
		if got := h.coordinator.skippedPartitions(); !slices.Equal(got, c.want) {
			t.Errorf("%s: the next check skips %v, want %v", c.name, got, c.want)
		}
	}
}

// Checking a restore point with a corrupt object can take many jobs, so a new coordinator may find a backlog of later
// points. It must still read the full content of the first one.
func TestANewCoordinatorReadsAllContentOfItsFirstPoint(t *testing.T) {
	for _, c := range []struct {
		name    string
		horizon int64
		done    contract.TierDone
		want    bool
	}{
		{"within the first point", 100, contract.TierDone{Point: 3, Count: 1}, true},
		{"in the next point", 100, contract.TierDone{Point: 4, Count: 1}, false},
		{"in the next point without a backlog", 5, contract.TierDone{Point: 4, Count: 1}, true},
		{"after a failure", 100, contract.TierDone{Failure: contract.TierUnavailable}, true},
	} {
		h := New(parts.New(t).Env, nil, nil, nil)
		h.Config.Tier.BackupIntervalMs, h.Config.Tier.BackupRetentionMs = 1000, 1000
		h.coordinator.check.advanceTo(3)
		h.onExpiryChecked(&c.done)
		if got := h.readsContent(c.horizon); got != c.want {
			t.Errorf("%s: the check reads all content: %t, want %t", c.name, got, c.want)
		}
	}
}

func withNewestPoint(t *testing.T, h *Host, number int64) {
	t.Helper()
	img, err := h.Committed.Replay([]image.Record{&image.BackupRecord{Backup: tier.Backup{Number: number, Oldest: 3}}},
		image.At{Offset: 10})
	if err != nil {
		t.Fatal(err)
	}
	h.Committed = img
}
