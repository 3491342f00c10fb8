package tcp

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"odradek/net/loglimit"
)

const linesMax = loglimit.ClientLines

// TestLogFloodDoesNotHideOthers checks that a flood of log lines from one address does not suppress lines about
// another, and that the total over all addresses is limited too.
func TestLogFloodDoesNotHideOthers(t *testing.T) {
	var out bytes.Buffer
	var l lines
	l.init(slog.New(slog.NewTextHandler(&out, nil)))
	l.window = time.Hour
	for range 1000 {
		l.write(slog.LevelWarn, kindLogin, "login refused", "peer", "10.0.0.1:4711", "user", "backup")
	}
	l.write(slog.LevelWarn, kindLogin, "login refused", "peer", "10.0.0.2:4711", "user", "root")
	l.write(slog.LevelInfo, kindDenied, "refused by the ACLs", "user", "User:eve", "host", "10.0.0.1")
	if n := strings.Count(out.String(), "backup"); n != linesMax || !strings.Contains(out.String(), "root") ||
		!strings.Contains(out.String(), "eve") {
		t.Errorf("%d lines of the flood:\n%s", n, out.String())
	}
	for i := range 10_000 {
		l.write(slog.LevelWarn, kindLogin, "login refused", "peer", fmt.Sprintf("10.1.%d.%d:1", i/250, i%250), "user",
			"many")
	}
	if n := strings.Count(out.String(), "login refused"); n != loglimit.ClientTotal {
		t.Errorf("%d lines", n)
	}
	out.Reset()
	if l.stop(); !strings.Contains(out.String(), "lines=990 within=1h0m0s host=10.0.0.1") ||
		!strings.Contains(out.String(), "lines=9911") {
		t.Errorf("unexpected summary of suppressed lines:\n%s", out.String())
	}
}
