package cli

import (
	"encoding/json"
	"errors"
	"net"
	"path/filepath"
	"strings"
	"testing"
)

// TestEveryLineIsJSON checks that a log collector can parse every line on its own, including the last.
func TestEveryLineIsJSON(t *testing.T) {
	f := flagsFor(filepath.Join(t.TempDir(), "data"), "log.format=json")
	end, out := serving(t, f)
	if err := end(); err != nil {
		t.Fatal(err)
	}
	last := ExitError{}
	if err := f.asLogged(errors.New(`a "reason"`)); !errors.As(err, &last) || err.Error() != `a "reason"` {
		t.Fatalf("%v", err)
	}
	lines := append(strings.Split(strings.TrimSpace(out.String()), "\n"), last.Line, droppedLinesMessage(3))
	for _, line := range lines {
		if !json.Valid([]byte(line)) {
			t.Errorf("not JSON: %s", line)
		}
	}
	if err := flagsFor("x").asLogged(errors.New("why")); errors.As(err, &last) {
		t.Error("a text log ends with a JSON line")
	}
}

// TestPortIsTaken checks that the error explains how to choose another port.
func TestPortIsTaken(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	wantRefused(t, flagsFor(filepath.Join(t.TempDir(), "data"), "listeners=PLAINTEXT://"+l.Addr().String()),
		l.Addr().String(), "--set listeners=")
}
