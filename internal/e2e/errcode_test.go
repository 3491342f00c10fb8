package e2e

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/core/errcode"
)

// The names of our error codes are those of Kafka's.
func TestErrorCodesAreKafkas(t *testing.T) {
	named := 0
	for code := range int16(200) {
		name := errcode.Code(code).String()
		if strings.HasPrefix(name, "ERROR_") || code == 0 {
			continue
		}
		if named++; kerr.TypedErrorForCode(code).Message != name && code != int16(errcode.NotLeaderOrFollower) { // which has its older name there
			t.Errorf("%d is %s, and %s here", code, kerr.TypedErrorForCode(code).Message, name)
		}
	}
	if named < 90 {
		t.Errorf("only %d codes have names", named)
	}
}
