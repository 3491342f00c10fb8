package access

import (
	"strings"
	"testing"
)

func TestClientPattern(t *testing.T) {
	for id, want := range map[string]string{ // any order
		"":        `""`,
		"rdkafka": "rdkafka",
		"consumer-app-0b1c2d3e-face-4abc-8def-0123456789ab-17": "consumer-app-*",
		"consumer-s3.sink-1":      "consumer-*-sink-*",
		"worker_Xq7Lp":            "worker-*",
		strings.Repeat("x", 5000): strings.Repeat("x", maxPatternBytes),
	} {
		if got := ClientPattern(id); got != want {
			t.Errorf("the pattern of %q is %q, want %q", id, got, want)
		}
	}
}
