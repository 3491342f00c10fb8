package contract

import (
	"testing"

	"odradek/core/record"
)

// KeepFrom is the first offset that has not been backed up, so compaction must keep it and all later offsets.
func TestProtectsFromKeepFrom(t *testing.T) {
	plan := Compaction{Keeps: true, KeepFrom: 5}
	for offset, want := range map[record.Offset]bool{4: false, 5: true, 6: true} {
		if got := plan.Protects(offset); got != want {
			t.Errorf("Protects(%d) = %t, want %t", offset, got, want)
		}
	}
}
