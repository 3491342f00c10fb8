package query

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
)

// A request has no keys left if the client may describe none of its groups.
func TestFindCoordinatorWithoutKeysCreatesNoTopic(t *testing.T) {
	for want, keys := range map[string][]string{"": {}, config.GroupsTopic: {"g"}} {
		req := &kmsg.FindCoordinatorRequest{Version: 4, CoordinatorKeys: keys}
		if got := MissingCoordinators(&View{Image: image.Empty()}, req); got != want {
			t.Errorf("keys %q: the request creates %q, want %q", keys, got, want)
		}
	}
}
