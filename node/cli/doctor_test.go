package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/node/doctor"
	"odradek/node/freeport"
)

// askDoctor runs the command, and returns what it prints and its exit code.
func askDoctor(t *testing.T, args ...string) (string, int) {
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

// The exit code says whether anything stands in the way, and JSON has the findings as without --join.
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
	said, code := askDoctor(t, "--join", free[0], file, "-o", "json")
	var list []doctor.Finding
	if err := json.Unmarshal([]byte(said), &list); code != 0 || err != nil || len(list) < 5 {
		t.Errorf("exit code %d, %v: %s", code, err, said)
	}
	said, code = askDoctor(t, "--join", free[0], "--config", file, "--set", "node.id=4") // another's directories
	if code != 10 || !strings.Contains(said, "WRONG  directories") || !strings.Contains(said, "$ grep") {
		t.Errorf("exit code %d: %s", code, said)
	}
	if err := end(); err != nil {
		t.Fatal(err)
	}
	if said, code = askDoctor(t, "--join", free[0], file); code != 3 || !strings.Contains(said, free[0]+
		": connection refused") {
		t.Errorf("exit code %d: %s", code, said)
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
		if said, code := askDoctor(t, strings.Fields(c.args)...); code != 2 || !strings.Contains(said, c.want) {
			t.Errorf("%s: exit code %d, %q", c.args, code, said)
		}
	}
}
