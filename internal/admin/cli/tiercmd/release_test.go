package tiercmd

import (
	"strings"
	"testing"
)

func TestOnlyAllTopicsReleasePointsWithoutTheirKey(t *testing.T) {
	const reason = "restore point 7 does not expire, because it may have the last copy of some records, and " +
		"cannot be checked (it is encrypted with the key 31c07bb1938708f6, which is not configured)"
	for want, topics := range map[string][]string{"releasing restore point 7 ": nil, "restore point 7 stays": {"a"}} {
		if got := describeRelease(reason, topics); !strings.HasPrefix(got, want) {
			t.Errorf("for the topics %v, the command prints %q, want %q", topics, got, want)
		}
	}
}
