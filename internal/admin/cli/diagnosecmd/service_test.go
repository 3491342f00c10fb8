package diagnosecmd

import (
	"os"
	"path/filepath"
	"testing"
)

func TestIsPackaged(t *testing.T) {
	units := []string{t.TempDir()}
	if isPackaged(units, []string{"/var/lib/odradek/data"}) {
		t.Error("a node without a unit counts as packaged")
	}
	if err := os.WriteFile(filepath.Join(units[0], "odradek.service"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]bool{"/etc/odradek/server.properties": true, "/var/lib/odradek": true,
		"/var/lib/odradek/data/": true, "/var/lib/odradek-test": false, "/etc/odradek/second.properties": false} {
		if got := isPackaged(units, []string{path}); got != want {
			t.Errorf("%s: got %v, want %v", path, got, want)
		}
	}
}

func TestHasRootFiles(t *testing.T) {
	dir := t.TempDir()
	if os.Geteuid() != 0 || os.Chown(dir, 1, 1) != nil {
		t.Skip("only root can create files of two users")
	}
	for _, c := range []struct {
		name string
		want bool
	}{{"lost+found", false}, {"orders-0", true}} {
		if err := os.Mkdir(filepath.Join(dir, c.name), 0o700); err != nil {
			t.Fatal(err)
		}
		if got := hasRootFiles(dir); got != c.want {
			t.Errorf("with %s: got %v, want %v", c.name, got, c.want)
		}
	}
}
