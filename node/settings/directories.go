package settings

import (
	"fmt"
	"os"
	"path/filepath"

	"odradek/core/config"
)

// ResolveDirs completes the directories of a configuration. data is the directory for a node
// without log.dirs. A metadata.log.dir that is an entry of log.dirs under another name, for example
// through a symbolic link, gets the name of that entry.
func ResolveDirs(cfg *config.Node, data string) {
	switch {
	case len(cfg.LogDirs) > 0:
	case !cfg.Broker && cfg.MetadataLogDir != "": // a controller stores nothing else
		cfg.LogDirs = []string{cfg.MetadataLogDir}
	default:
		cfg.LogDirs = []string{data}
	}
	for _, dir := range cfg.LogDirs {
		if cfg.MetadataLogDir != "" && sameDir(dir, cfg.MetadataLogDir) {
			cfg.MetadataLogDir = dir
		}
	}
}

// CheckDistinct rejects a list that names one directory twice.
func CheckDistinct(dirs []string) error {
	for i, dir := range dirs {
		for _, earlier := range dirs[:i] {
			if sameDir(earlier, dir) {
				return fmt.Errorf("log.dirs: %s and %s are the same directory; list it only once", earlier, dir)
			}
		}
	}
	return nil
}

// sameDir reports whether two paths name one directory, which need not exist yet.
func sameDir(a, b string) bool {
	a, errA := filepath.Abs(a)
	b, errB := filepath.Abs(b)
	if errA != nil || errB != nil || a == b {
		return errA == nil && errB == nil
	}
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	if errA == nil || errB == nil {
		return errA == nil && errB == nil && os.SameFile(infoA, infoB)
	}
	return filepath.Base(a) == filepath.Base(b) && sameDir(filepath.Dir(a), filepath.Dir(b))
}
