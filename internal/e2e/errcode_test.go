package e2e

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/core/errcode"
)

// Odradek's error codes have the same names as Kafka's.
func TestErrorCodesAreKafkas(t *testing.T) {
	named := 0
	for code := range int16(200) {
		name := errcode.Code(code).String()
		if strings.HasPrefix(name, "ERROR_") || code == 0 {
			continue
		}
		// franz-go uses an older name for NOT_LEADER_OR_FOLLOWER.
		if named++; kerr.TypedErrorForCode(code).Message != name && code != int16(errcode.NotLeaderOrFollower) {
			t.Errorf("code %d is %s in franz-go, but %s here", code, kerr.TypedErrorForCode(code).Message, name)
		}
	}
	if named < 90 {
		t.Errorf("only %d codes have names", named)
	}
}
