package evidence

import (
	"maps"
	"testing"

	"odradek/core/record"
	"odradek/core/stream"
)

// A missing or outdated role could let the controller discard committed records, so any corruption must invalidate all
// roles in the file.
func TestCorruptRolesAreNotTrusted(t *testing.T) {
	roles := Roles{{Topic: record.UUID{1}}: {7, 6, 100, 5}, {Topic: record.UUID{2}, Partition: 3}: {9, -1, 0, 0}}
	text := (&History{Roles: roles, TracksRoles: true}).Append(nil)
	if h := ParseHistory(text); !h.TracksRoles || !maps.Equal(h.Roles, roles) {
		t.Fatalf("%q is read as %+v", text, h)
	}
	for i := range text {
		for bit := range 8 {
			text[i] ^= 1 << bit
			if h := ParseHistory(text); h.TracksRoles && !maps.Equal(h.Roles, roles) {
				t.Errorf("%q is trusted", text)
			}
			text[i] ^= 1 << bit
		}
	}
	if ParseHistory((&History{}).Append(nil)).TracksRoles {
		t.Error("the file of an earlier release is trusted")
	}
}

// Within one leader epoch, the longer log may hold committed records that the shorter log lacks. The controller would
// lose these records if it elected the shorter log.
func TestShorterLogSupersedesOnlyWithLaterEpoch(t *testing.T) {
	longer := &Report{End: 9, Epochs: []stream.EpochStart{{Epoch: 1}}, Standing: Standing{Bounded: true, Latest: 1}}
	sameEpoch := &Report{End: 5, Epochs: longer.Epochs}
	if sameEpoch.Supersedes(longer) {
		t.Error("a prefix of a log supersedes that log")
	}
	laterEpoch := &Report{End: 5, Epochs: []stream.EpochStart{{Epoch: 1}, {Epoch: 2, Start: 4}}}
	if !laterEpoch.Supersedes(longer) {
		t.Error("the log of a later leader does not supersede a log that diverges from it")
	}
}
