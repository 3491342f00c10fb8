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

// A process that is held, stopped and killed tells how it ended, and what it said.
func TestBroker(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	b := &Broker{Name: "sh", File: log}
	run := func(script string) {
		t.Helper()
		if err := b.Run(exec.Command("sh", "-c", script)); err != nil {
			t.Fatal(err)
		}
	}
	said := func(what string) func(context.Context) bool {
		return func(context.Context) bool { return strings.Contains(b.Said(), what) }
	}
	if b.Running() || b.PID() != 0 || b.Stop(time.Minute) != nil || b.Kill() == nil {
		t.Error("it runs before it was started")
	}
	run(`trap "echo bye; exit 0" TERM; echo first; while :; do sleep 0.01; done`)
	if err := b.Await(t.Context(), time.Minute, said("first")); err != nil {
		t.Fatal(err)
	}
	if err := b.Hold(); err != nil || !b.Running() {
		t.Errorf("a held process: %v", err)
	}
	if err := b.Stop(time.Minute); err != nil || b.Running() || b.Tail() != "first\nbye" {
		t.Errorf("a held process is stopped: %v, %q", err, b.Said())
	}
	run(`trap "" TERM; echo deaf; while :; do sleep 0.01; done`)
	if err := b.Await(t.Context(), time.Minute, said("deaf")); err != nil {
		t.Fatal(err)
	}
	if err := b.Stop(10 * time.Millisecond); err == nil || b.Running() {
		t.Errorf("a process that does not stop: %v", err)
	}
	run("exec sleep 60")
	if err := b.Kill(); err != nil || b.Running() || b.Stop(time.Minute) != nil {
		t.Errorf("a process is killed: %v", err)
	}
	run("echo broken; exit 3")
	err := b.Await(t.Context(), time.Minute, said("never"))
	if err == nil || !strings.Contains(err.Error(), "exit status 3\n") {
		t.Errorf("a process that ends by itself: %v", err)
	}
	if err := b.Stop(time.Minute); err == nil {
		t.Error("it ended in order")
	}
	if text, err := os.ReadFile(log); err != nil || string(text) != b.Said() {
		t.Errorf("the file has %q, %v; want %q", text, err, b.Said())
	}
}
