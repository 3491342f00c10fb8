//go:build unix

package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

func makeOpenDirs(t *testing.T, root string, names ...string) {
	t.Helper()
	for _, name := range append(names, ".") {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(path, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(path, 0o755); err != nil {
			t.Fatal(err)
		}
	}
}

func modeOf(t *testing.T, path ...string) fs.FileMode {
	t.Helper()
	info, err := os.Stat(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return info.Mode().Perm()
}

func TestAStartMakesFilesPrivate(t *testing.T) {
	data, shared := filepath.Join(t.TempDir(), "data"), t.TempDir()
	makeOpenDirs(t, data)
	makeOpenDirs(t, shared, "store", "tables")
	if err := os.WriteFile(filepath.Join(shared, "store", "owner"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	end, _ := serving(t, flagsFor(data, "tier.url=file://"+shared))
	need.Eventually(t, "the store is private", func() bool { return modeOf(t, shared, "store") == 0o750 })
	if err := end(); err != nil {
		t.Fatal(err)
	}
	err := filepath.WalkDir(data, func(path string, _ fs.DirEntry, err error) error {
		if mode := modeOf(t, path); mode&otherUsers != 0 {
			t.Errorf("%s has the mode %v", path, mode)
		}
		return err
	})
	if err != nil || modeOf(t, data) != 0o750 {
		t.Errorf("the log directory has the mode %v: %v", modeOf(t, data), err)
	}
	if modeOf(t, shared) != 0o755 || modeOf(t, shared, "tables") != 0o755 {
		t.Error("other users have lost access to the directories around the store")
	}
}

func TestASharedLogDirKeepsItsMode(t *testing.T) {
	for foreign, tables := range map[string]string{"photos": "", ".": "DIR/lake"} {
		dir := t.TempDir()
		makeOpenDirs(t, dir, "orders-0", foreign)
		if err := makeLogDirPrivate(dir, strings.Replace(tables, "DIR", dir, 1)); err != nil {
			t.Fatal(err)
		}
		if modeOf(t, dir) != 0o755 || modeOf(t, dir, foreign) != 0o755 || modeOf(t, dir, "orders-0") != 0o750 {
			t.Errorf("with %s: the directory has %v, and the partition %v", foreign, modeOf(t, dir),
				modeOf(t, dir, "orders-0"))
		}
	}
}
