//go:build !linux

package doctor

import (
	"cmp"
	"os"

	"odradek/internal/base/system"
)

func clock() Finding { return passed("clock", "cannot be checked on this platform") }

func unfitFileSystem(dir string) (string, error) {
	_, err := os.Stat(dir)
	return "", cmp.Or(system.KeepsLogs(), err)
}

func createUnnamed(dir string) (*os.File, error) {
	f, err := os.CreateTemp(dir, ".doctor")
	if err == nil {
		_ = os.Remove(f.Name())
	}
	return f, err
}

// syncData uses F_FULLFSYNC on macOS, as a node does.
func syncData(f *os.File) error { return f.Sync() }
