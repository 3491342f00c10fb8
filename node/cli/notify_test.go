package cli

import (
	"net"
	"path/filepath"
	"testing"

	"odradek/node/runtime"
)

// TestNotify checks that a unit with Type=notify is notified when the node is ready and when it stops.
func TestNotify(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notify")
	l, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	t.Setenv("NOTIFY_SOCKET", path)
	end, _ := serving(t, flagsFor(filepath.Join(t.TempDir(), "data")))
	for _, want := range []string{"READY=1\nSTATUS=serves", "STOPPING=1"} {
		if want == "STOPPING=1" {
			if err := end(); err != nil {
				t.Fatal(err)
			}
		}
		text := make([]byte, 200)
		n, err := l.Read(text)
		if err != nil || string(text[:n]) != want {
			t.Errorf("%q, %v, want %q", text[:n], err, want)
		}
	}
}

// TestNotifyStart checks that systemctl status shows which nodes the first of three nodes is waiting for.
func TestNotifyStart(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notify")
	l, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	t.Setenv("NOTIFY_SOCKET", path)
	var o runtime.Options
	s := watchStart(&o, nil)
	if got := s.text(); got != "the node is starting" {
		t.Errorf("the initial status is %q", got)
	}
	o.Starting(func() string { return "it waits for 2 and 3" })
	notifyStart(0, s.text)
	text := make([]byte, 200)
	if n, err := l.Read(text); err != nil || string(text[:n]) != "READY=1\nSTATUS=it waits for 2 and 3" {
		t.Errorf("%q, %v", text[:n], err)
	}
}
