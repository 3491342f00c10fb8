package runtime

import (
	"strings"
	"testing"
)

// kafka-storage format rejects a cluster ID that begins with a hyphen, as one in 64 random IDs does.
func TestNewIDDoesNotLookLikeAFlag(t *testing.T) {
	for range 10_000 {
		if id := newUUID().String(); strings.HasPrefix(id, "-") {
			t.Fatalf("the ID %s begins with a hyphen", id)
		}
	}
}
