package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/internal/base/freeport"
	"odradek/node/doctor"
)

// runDoctor runs the command, and returns its output and exit code.
func runDoctor(t *testing.T, args ...string) (string, int) {
	t.Helper()
	cmd, out := Doctor(), new(output)
	cmd.SilenceErrors, cmd.SilenceUsage = true, true
	cmd.SetArgs(args)
	cmd.SetOut(out)
	err := cmd.ExecuteContext(t.Context())
	var coded interface{ ExitCode() int }
	var usage UsageError
	switch {
	case err == nil:
		return out.String(), 0
	case errors.As(err, &coded):
		return out.String() + err.Error(), coded.ExitCode()
	case errors.As(err, &usage):
		return err.Error(), 2
	}
	return err.Error(), 1
}

// The exit code shows whether anything prevents the join, and the JSON output has the same format as without --join.
func TestDoctorJoin(t *testing.T) {
	free, err := freeport.Addresses(1)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "server.properties")
	text := fmt.Sprintf("node.id=3\nlisteners=PLAINTEXT://%s\nadmin.listener=\nlog.dirs=%s\n", free[0], filepath.Join(dir, "data"))
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	end, _ := serving(t, &serveFlags{config: file})
	output, code := runDoctor(t, "--join", free[0], file, "-o", "json")
	var list []doctor.Finding
	if err := json.Unmarshal([]byte(output), &list); code != 0 || err != nil || len(list) < 5 {
		t.Errorf("exit code %d, %v: %s", code, err, output)
	}
	// The directories belong to another node.
	output, code = runDoctor(t, "--join", free[0], "--config", file, "--set", "node.id=4")
	if code != 10 || !strings.Contains(output, "WRONG  directories") || !strings.Contains(output, "$ grep") {
		t.Errorf("exit code %d: %s", code, output)
	}
	if err := end(); err != nil {
		t.Fatal(err)
	}
	if output, code = runDoctor(t, "--join", free[0], file); code != 3 || !strings.Contains(output, free[0]+
		": connection refused") {
		t.Errorf("exit code %d: %s", code, output)
	}
}

func TestDoctorUsage(t *testing.T) {
	client := filepath.Join(t.TempDir(), "client.properties")
	if err := os.WriteFile(client, []byte("security.protocol=SSL\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ args, want string }{
		{"--join kafka-1", "expected HOST:PORT"},
		{"--join=", "--join is empty"},
		{"--timeout 5s", "--timeout applies only with --join HOST:PORT"},
		{"a.properties --config b.properties", "specify only one"},
		{"-o xml", "use -o json"},
		{"--join 127.0.0.1:1 --config " + client, "is a client property"},
	} {
		if output, code := runDoctor(t, strings.Fields(c.args)...); code != 2 || !strings.Contains(output, c.want) {
			t.Errorf("%s: exit code %d, %q", c.args, code, output)
		}
	}
}
