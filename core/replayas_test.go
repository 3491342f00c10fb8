package core

import (
	"testing"

	"odradek/core/base/mask"
	"odradek/core/contract"
	"odradek/core/internal/former"
)

func TestOnlyAReplaySelectsFormerBehaviors(t *testing.T) {
	c, _ := oneNode(t) // its Boot has no revision, like that of 0.5.0
	if c.Former != (former.Set{}) {
		t.Errorf("a host that sets nothing gets the former behaviors %+v", c.Former)
	}
	c.ReplayAs(0)
	if !c.Former.Has(former.LogsNoISRChanges) {
		t.Error("the replay of a recording without a revision lacks the behaviors of 0.5.0")
	}
}

// A later release can restore a state if the core's types are unchanged, even though its decisions have changed.
func TestRestoredStateKeepsTheBehaviorsOfItsWriter(t *testing.T) {
	for _, revision := range []contract.Revision{0, New().revision} {
		c := New()
		c.revision = revision // as on a running node of that revision, whose set is empty
		state, err := c.AppendState(nil, mask.New([32]byte{}, false), 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		restored, err := Restore(state)
		if err != nil {
			t.Fatal(err)
		}
		if want := former.Of(revision); restored.Former != want {
			t.Errorf("revision %d: restored %+v, want %+v", revision, restored.Former, want)
		}
	}
	if got := New().revision; got != contract.LatestRevision {
		t.Errorf("a new core writes revision %d to its state, want %d", got, contract.LatestRevision)
	}
}
