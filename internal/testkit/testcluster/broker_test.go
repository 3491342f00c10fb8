package testcluster

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// A Broker reports the exit status and the output of a process that is suspended, stopped or killed.
func TestBroker(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	b := &Broker{Name: "sh", File: log}
	run := func(script string) {
		t.Helper()
		if err := b.Run(exec.Command("sh", "-c", script)); err != nil {
			t.Fatal(err)
		}
	}
	printed := func(what string) func(context.Context) bool {
		return func(context.Context) bool { return strings.Contains(b.Said(), what) }
	}
	if b.Running() || b.PID() != 0 || b.Stop(time.Minute) != nil || b.Kill() == nil {
		t.Error("the process is running before it was started")
	}
	run(`trap "echo bye; exit 0" TERM; echo first; while :; do sleep 0.01; done`)
	if err := b.Await(t.Context(), time.Minute, printed("first")); err != nil {
		t.Fatal(err)
	}
	if err := b.Hold(); err != nil || !b.Running() {
		t.Errorf("suspending the process: %v", err)
	}
	if err := b.Stop(time.Minute); err != nil || b.Running() || b.Tail() != "first\nbye" {
		t.Errorf("stopping a suspended process: %v, %q", err, b.Said())
	}
	run(`trap "" TERM; echo deaf; while :; do sleep 0.01; done`)
	if err := b.Await(t.Context(), time.Minute, printed("deaf")); err != nil {
		t.Fatal(err)
	}
	if err := b.Stop(10 * time.Millisecond); err == nil || b.Running() {
		t.Errorf("stopping a process that ignores SIGTERM: %v", err)
	}
	run("exec sleep 60")
	if err := b.Kill(); err != nil || b.Running() || b.Stop(time.Minute) != nil {
		t.Errorf("killing the process: %v", err)
	}
	run("echo broken; exit 3")
	err := b.Await(t.Context(), time.Minute, printed("never"))
	if err == nil || !strings.Contains(err.Error(), "exit status 3\n") {
		t.Errorf("a process that exits on its own: %v", err)
	}
	if err := b.Stop(time.Minute); err == nil {
		t.Error("Stop reported a clean exit")
	}
	if text, err := os.ReadFile(log); err != nil || string(text) != b.Said() {
		t.Errorf("the file has %q, %v; want %q", text, err, b.Said())
	}
}
