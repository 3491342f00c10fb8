package tiercmd

import (
	"testing"

	"odradek/clientlib"
)

// A leader does not audit a partition that is being restored, so the command must not report it as intact.
func TestVerifiedStates(t *testing.T) {
	for want, p := range map[string]clientlib.TierPartition{
		"ok": {}, "damaged": {DamagedOffsets: 1, Restoring: true}, "restoring": {Restoring: true},
	} {
		if _, lines := new(Session).describeVerified([]clientlib.TierPartition{p}, false); lines[0][2] != want {
			t.Errorf("%+v has the state %q, want %q", p, lines[0][2], want)
		}
	}
}
