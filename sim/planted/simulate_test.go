package main

import (
	"strings"
	"testing"
)

func TestSimulatorExplainsAUsageError(t *testing.T) {
	var out strings.Builder
	if code := simulate(&out, []string{"--seeds", "5"}); code != 2 || !strings.Contains(out.String(), "--seeds") {
		t.Errorf("exit code %d, message %q", code, out.String())
	}
}
