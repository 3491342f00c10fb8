package diagnosecmd

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"odradek/internal/admin/diagnosis"
)

// unitDirs are the directories in which systemd finds the unit of the Debian package.
var unitDirs = []string{"/etc/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"}

// isPackaged reports whether the package's service runs the node with these configuration files or log directories.
// The container image uses the same paths, so the unit must exist too.
func isPackaged(unitDirs, paths []string) bool {
	hasUnit := func(dir string) bool { return exists(filepath.Join(dir, "odradek.service")) }
	ofPackage := func(path string) bool {
		path, err := filepath.Abs(path)
		return err == nil && (path == diagnosis.PackagedConfig || strings.HasPrefix(path+"/", "/var/lib/odradek/"))
	}
	return slices.ContainsFunc(paths, ofPackage) && slices.ContainsFunc(unitDirs, hasUnit)
}

// hasRootFiles reports whether a node has run as root in a log directory that belongs to another user.
func hasRootFiles(dir string) (found bool) {
	if info, err := os.Stat(dir); err != nil || belongsToRoot(info) {
		return false
	}
	// The slash makes the walk follow a symbolic link to the directory.
	_ = filepath.WalkDir(dir+"/", func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.Name() == "lost+found" {
			return fs.SkipDir
		}
		if info, err := e.Info(); err == nil && belongsToRoot(info) {
			found = true
			return fs.SkipAll
		}
		return nil
	})
	return found
}
