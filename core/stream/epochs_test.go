package stream

import "testing"

// An entry with a higher epoch than the newly assigned one is invalid. If it stayed, the followers would detect a
// divergence again and again.
func TestAssignRemovesHigherEpochs(t *testing.T) {
	c := NewEpochs([]EpochStart{{Epoch: 1, Start: 0}, {Epoch: 5, Start: 7}})
	c.Assign(3, 10)
	if got := c.Entries(); len(got) != 2 || got[1] != (EpochStart{Epoch: 3, Start: 10}) {
		t.Errorf("%v", got)
	}
	if epoch, end := c.EndOffset(3, 20); epoch != 3 || end != 20 {
		t.Errorf("epoch %d ends at %d", epoch, end)
	}
}
