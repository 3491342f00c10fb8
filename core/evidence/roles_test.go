package evidence

import (
	"maps"
	"testing"

	"odradek/core/record"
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
