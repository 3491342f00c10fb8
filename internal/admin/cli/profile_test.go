package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestProfiles checks that commands find a cluster through its profile, and that flags and environment variables take
// precedence over the current profile.
func TestProfiles(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("XDG_CONFIG_HOME", dir)
	t.Setenv(bootstrapVariable, "")
	at, other := startNode(t), startNode(t)
	file := filepath.Join(dir, "client.properties")
	if err := os.WriteFile(file, []byte("bootstrap.servers="+at+"\nclient.id=me\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(line string) (string, int) {
		var out, stderr bytes.Buffer
		code := command(t.Context(), strings.Fields(line), nil, &out, &stderr)
		return out.String() + stderr.String(), code
	}
	for _, c := range []struct {
		line string
		code int
		want string
	}{
		{"topic create here --bootstrap " + at, 0, "here"},
		{"topic create there --bootstrap " + other, 0, "there"},
		{"profile list", 0, "no profiles"},
		{"topic list --profile one", exitUsage, "odradek profile add one"},
		{"profile add one --config " + file, 0, "one\t\t" + file + "\tused"},
		{"profile add two --bootstrap " + other, 0, "the current profile is still one"},
		{"profile add three --bootstrap nowhere", exitUsage, "expected HOST:PORT"},
		{"profile add three", exitUsage, "missing cluster address"},
		{"profile add ../x --bootstrap " + at, exitUsage, "invalid profile name"},
		{"topic list", 0, "here\t"},
		{"topic list --profile two", 0, "there\t"},
		{"topic list --profile tow", exitUsage, "did you mean two?"},
		{"topic list --profile two --bootstrap " + at, exitUsage, "cannot be combined"},
		{"topic list --bootstrap " + other, 0, "there\t"},
		{"profile use two", 0, "two\t" + other + "\t\tused"},
		{"topic list", 0, "there\t"},
		{"topic list --config " + file, 0, "here\t"},
		{"profile delete two", 0, "two"},
		{"profile list", 0, "one\t\t" + file + "\t\n"},
	} {
		if got, code := run(c.line); code != c.code || !strings.Contains(got, c.want) {
			t.Errorf("%s: exit code %d, want %d: %s\nlacks %q", c.line, code, c.code, got, c.want)
		}
	}
	run("profile use one")
	t.Setenv(bootstrapVariable, other)
	if got, code := run("topic list"); code != 0 || !strings.Contains(got, "there\t") {
		t.Errorf("%s does not override the profile: exit code %d, %s", bootstrapVariable, code, got)
	}
	path, err := profilesPath()
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	if err := os.WriteFile(path, []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, code := run("topic list --profile one"); code == 0 || !strings.Contains(got, path) {
		t.Errorf("corrupt profiles file: exit code %d, %s", code, got)
	}
}
