package gotests

import (
	"strings"
	"testing"

	"odradek/internal/e2e/harness"
)

func TestSummarize(t *testing.T) {
	const (
		pass = "=== RUN   TestA\n--- PASS: TestA (1.00s)\n"
		skip = "=== RUN   TestB\n    b_test.go:12: node is missing\n--- SKIP: TestB (0.00s)\n"
		fail = "=== RUN   TestC\n    c_test.go:7: lost a record\n--- FAIL: TestC (2.00s)\n"
	)
	for _, c := range []struct {
		out, ending string
		code        int
	}{
		{pass, "--- PASS: TestA (1.00s)\n", 0},
		{pass + skip + skip, "(0.00s)\nnot run:\n  node is missing\n", harness.ExitMissing},
		{skip + fail + pass, "lost a record\n--- FAIL: TestC (2.00s)\n", harness.ExitFailed},
	} {
		got, err := summarize(c.out, c.code != harness.ExitFailed)
		if harness.Code(err) != c.code || !strings.HasSuffix(got, c.ending) || strings.Contains(got, "===") {
			t.Errorf("exit code %d, want %d; summary:\n%s", harness.Code(err), c.code, got)
		}
	}
}

func TestRequirePasses(t *testing.T) {
	const out = "--- PASS: TestA (1.00s)\n    --- PASS: TestA/one (1.00s)\n    --- SKIP: TestA/two (0.00s)\n"
	for tests, code := range map[string]int{
		"":                0,
		"TestA TestA/one": 0,
		"TestA TestA/two": harness.ExitMissing,
		"TestA TestB":     harness.ExitFailed,
		"TestA/on":        harness.ExitFailed,
	} {
		if got := harness.Code(requirePasses(out, strings.Fields(tests)...)); got != code {
			t.Errorf("%q: exit code %d, want %d", tests, got, code)
		}
	}
	if _, err := summarize("testing: warning: no tests to run\nPASS\n", true); err == nil {
		t.Error("a run without tests passes")
	}
}
