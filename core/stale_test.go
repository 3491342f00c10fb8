package core

import (
	"testing"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// A broker's reports and histories describe its replicas only after all committed changes are applied to them.
func TestEvidenceWaitsForLocalChanges(t *testing.T) {
	c, rep := oneNode(t)
	c.history, c.replica.LocalChanges = historyRegistered, []stream.ID{rep.ID}
	if c.reviewEvidence(); c.history != historyRegistered {
		t.Error("the history was marked as verified although a change is pending")
	}
	c.replica.LocalChanges = nil
	if c.reviewEvidence(); c.history != historyVerified {
		t.Error("the history was not marked as verified")
	}
}

// The stored roles are trusted only if the previous process wrote history files, because it has then either updated or
// removed the roles.
func TestRolesAreNotTrustedAfterARollback(t *testing.T) {
	ours, history := image.FeatureRange{Name: image.FlushesEach, Max: 1},
		image.FeatureRange{Name: evidence.Feature, Max: evidence.Verified}
	for _, predecessor := range []struct {
		name     string
		features []image.FeatureRange
		trusted  bool
	}{
		{"Kafka", nil, false},
		{"a release without histories", []image.FeatureRange{ours}, false},
		{"this release", []image.FeatureRange{ours, history}, true},
	} {
		c, rep := oneNode(t)
		old, err := c.Committed.Replay([]image.Record{&image.RegisterBrokerRecord{BrokerID: c.Self,
			IncarnationID: record.UUID{0xff}, Features: predecessor.features}}, c.Committed.At())
		if err != nil {
			t.Fatal(err)
		}
		if c.notePredecessor(old); c.logdir.TracksRoles(rep.Dir) != predecessor.trusted {
			t.Errorf("after %s: roles are trusted: %t", predecessor.name, !predecessor.trusted)
		}
	}
}
