package need

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// outcome records how a test was ended.
type outcome struct{ text string }

func (*outcome) Helper()             {}
func (o *outcome) Skip(args ...any)  { o.text = "skip: " + fmt.Sprint(args...) }
func (o *outcome) Fatal(args ...any) { o.text = "fail: " + fmt.Sprint(args...) }

func TestLongAndCount(t *testing.T) {
	for _, c := range []struct {
		value, want string
		count       int
	}{{"", "skip: " + LongReason, 2}, {"0", "skip: " + LongReason, 2}, {"1", "", 9}} {
		t.Setenv(LongVariable, c.value)
		var o outcome
		if Long(&o); o.text != c.want || Count(2, 9) != c.count {
			t.Errorf("%s=%s: outcome %q and count %d", LongVariable, c.value, o.text, Count(2, 9))
		}
	}
}

func TestSlow(t *testing.T) {
	for value, want := range map[string]string{"": "", "0": "", "1": "skip: " + SlowReason} {
		t.Setenv(ShortVariable, value)
		var o outcome
		if Slow(&o); o.text != want {
			t.Errorf("%s=%s: outcome %q", ShortVariable, value, o.text)
		}
	}
}

func TestTool(t *testing.T) {
	var found outcome
	if path := Tool(&found, "go"); path == "" || found.text != "" {
		t.Errorf("go: path %q, outcome %q", path, found.text)
	}
	t.Setenv("PATH", t.TempDir())
	for strict, want := range map[string]string{"": "skip: ", "1": "fail: "} {
		t.Setenv(StrictVariable, strict)
		var o outcome
		Tool(&o, "mvn")
		if !strings.HasPrefix(o.text, want+MissingPrefix) || !strings.HasSuffix(o.text, "apt-get install maven") {
			t.Errorf("%s=%s: outcome %q", StrictVariable, strict, o.text)
		}
	}
}

func TestEventually(t *testing.T) {
	var o outcome
	calls := 0
	if Eventually(&o, "the third call", func() bool { calls++; return calls == 3 }); o.text != "" || calls != 3 {
		t.Errorf("outcome %q after %d calls", o.text, calls)
	}
	eventually(&o, time.Millisecond, "the node stops", func() bool { return false })
	if want := "fail: timed out after 1ms waiting until the node stops"; o.text != want {
		t.Errorf("outcome %q, want %q", o.text, want)
	}
}
