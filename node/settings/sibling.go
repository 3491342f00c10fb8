package settings

import (
	"errors"
	"io/fs"
	"path/filepath"

	"odradek/internal/base/system"
)

// SiblingPath returns the path for diagnostic data that is stored outside a log directory: the directory's path with a
// suffix. A systemd unit often makes only the log directory itself writable. The data is then stored in the unit's
// state directory.
func (s *Settings) SiblingPath(logDir, suffix string) string {
	if absolute, err := filepath.Abs(logDir); err == nil { // A suffix cannot be appended to ".".
		logDir = absolute
	}
	path := logDir + suffix
	if s.stateDir == "" || system.Writable(path) == nil {
		return path
	}
	if err := system.Writable(filepath.Dir(path)); err == nil || errors.Is(err, fs.ErrNotExist) {
		return path
	}
	return filepath.Join(s.stateDir, filepath.Base(path))
}
