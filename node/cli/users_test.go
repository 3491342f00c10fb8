package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// An unset variable in a script must not start a node without its configuration.
func TestEmptyFlags(t *testing.T) {
	for _, args := range [][]string{{"--config", ""}, {"--data="}, {"--cluster-id", " "}, {""}} {
		cmd := Serve(Services{})
		// The unknown key prevents the start in any case.
		cmd.SetArgs(append(args, "--set", "listeners=PLAINTEXT://127.0.0.1:0", "--set", "no.such.key=1"))
		cmd.SilenceUsage, cmd.SilenceErrors = true, true
		if err := cmd.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), "is empty") {
			t.Errorf("%q: %v", args, err)
		}
	}
}

// A new cluster starts with the users from a file, which may have a BOM and CRLF line endings. Later starts ignore the
// file, which need not exist.
func TestInitialUsers(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "first-user")
	f := flagsFor(filepath.Join(dir, "data"))
	t.Setenv(usersFile, file+"\r")
	wantRefused(t, f, usersFile, "no such file")
	for text, want := range map[string]string{"\n# nobody\n": "contains no users",
		"SCRAM-SHA-512=[name=User:admin,password=x]": "remove the User: prefix"} { // any order: independent
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		wantRefused(t, f, usersFile, want)
	}
	if err := os.WriteFile(file, []byte("\ufeff# ours\r\nSCRAM-SHA-512=[name=admin,password=change-me]\r\n"),
		0o600); err != nil {
		t.Fatal(err)
	}
	end, _ := serving(t, f)
	if err := end(); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	end, out := serving(t, f)
	if err := end(); err != nil || !strings.Contains(out.String(), "users for a new cluster are passed over") {
		t.Errorf("%v\n%s", err, out)
	}
	os.Unsetenv(usersFile)
	t.Setenv("ODRADEK_SCRAM_FILE", file)
	wantRefused(t, f, usersFile)
}
