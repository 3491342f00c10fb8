package harness

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// runOne runs a program with one subcommand, and returns its exit code and output.
func runOne(ctx context.Context, t *testing.T, c Command, args ...string) (int, string) {
	t.Setenv("TMPDIR", t.TempDir())
	var out strings.Builder
	c.Name = "check"
	p := &Program{Commands: []Command{c}, Root: t.TempDir(), WorkDir: "/work", Stdout: &out, Stderr: &out}
	return p.Run(ctx, append([]string{"check"}, args...)), out.String()
}

func TestExitCodesAndCleanup(t *testing.T) {
	for _, c := range []struct {
		name string
		run  func(context.Context, *Env) error
		code int
		kept bool
	}{
		{"passed", func(context.Context, *Env) error { return Verdict(true, nil) }, 0, false},
		{"failed", func(context.Context, *Env) error { return Verdict(false, nil) }, 1, true},
		{"error", func(context.Context, *Env) error { return errors.New("lost a record") }, 1, true},
		{"usage", func(_ context.Context, e *Env) error { _, _, err := e.ParseBinary(0, 0); return err }, 2, false},
		{"no program", func(context.Context, *Env) error { return Require("./absent", "make") }, 3, false},
		{"no jars", func(ctx context.Context, e *Env) error { _, err := e.Classpath(ctx); return err }, 3, false},
		{"child", func(ctx context.Context, e *Env) error {
			return Forward(e.Command(ctx, "sh", "-c", "exit 22").Run())
		}, 22, true},
	} {
		var file string
		code, out := runOne(t.Context(), t, Command{KeepOnFailure: true, Run: func(ctx context.Context, e *Env) error {
			file = filepath.Join(e.Dir, "log")
			return errors.Join(os.WriteFile(file, nil, 0o644), c.run(ctx, e))
		}})
		_, err := os.Stat(file)
		if code != c.code || (err == nil) != c.kept || strings.Contains(out, "kept: ") != c.kept {
			t.Errorf("%s: exit code %d, want %d; kept %t, want %t\n%s", c.name, code, c.code, err == nil, c.kept, out)
		}
	}
}

func TestFlagsMayAppearAnywhere(t *testing.T) {
	code, out := runOne(t.Context(), t, Command{Run: func(_ context.Context, e *Env) error {
		seed, kill := e.Flags.Int("seed", 1, ""), e.Flags.Bool("kill", false, "")
		args, err := e.Parse(2, 2)
		if !slices.Equal(args, []string{"a", "/b"}) || *seed != 7 || !*kill {
			t.Errorf("arguments %q, seed %d, kill %t", args, *seed, *kill)
		}
		if a, b := e.Path("a"), e.Path("/b"); a != "/work/a" || b != "/b" {
			t.Errorf("paths %s and %s", a, b)
		}
		return err
	}}, "-kill", "a", "--seed", "7", "/b")
	if code != 0 {
		t.Errorf("exit code %d\n%s", code, out)
	}
}

// The program waits for a subcommand that has a grace period, and abandons one that has none.
func TestInterrupt(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	code, out := runOne(ctx, t, Command{Grace: Grace, Run: func(context.Context, *Env) error {
		interrupt()
		return errors.New("stopped the nodes")
	}})
	if code != ExitInterrupted || !strings.Contains(out, "stopped the nodes") {
		t.Errorf("with a grace period: exit code %d\n%s", code, out)
	}
	ctx, interrupt = context.WithCancel(t.Context())
	var dir string
	code, _ = runOne(ctx, t, Command{Run: func(_ context.Context, e *Env) error {
		dir = e.Dir
		interrupt()
		<-t.Context().Done()
		return nil
	}})
	if _, err := os.Stat(dir); code != ExitInterrupted || err == nil {
		t.Errorf("without a grace period: exit code %d, directory removed: %t", code, err != nil)
	}
}
