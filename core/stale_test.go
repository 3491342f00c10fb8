package core

import (
	"testing"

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
