package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/node/runtime"
)

// caseProbe is the name of a temporary file in a new log directory.
const caseProbe = "odradek-case-probe"

// detectCaseInsensitiveDirs informs the controller if a file system is case-insensitive, as on macOS. There, Orders-0
// and orders-0 are the same directory, so creating the second topic would move the first topic's records out of its
// log.
func detectCaseInsensitiveDirs(o *runtime.Options) {
	if slices.ContainsFunc(o.Paths, ignoresCase) {
		o.Config = append(o.Config, contract.KeyValue{Key: config.IgnoreCase, Value: "true"})
	}
}

// ignoresCase looks up a file of a directory by its upper-case name. The test needs a file inside the directory,
// because the directory may be a mount point, and ext4 sets case folding per directory. Inode numbers are not compared,
// because some FUSE file systems report a different inode for each variant of a name.
func ignoresCase(dir string) bool {
	exists := func(name string) bool {
		_, err := os.Lstat(filepath.Join(dir, name))
		return err == nil
	}
	name := "meta.properties"
	if !exists(name) {
		name = caseProbe
		if os.WriteFile(filepath.Join(dir, name), nil, 0o644) != nil {
			return false // the node cannot format this directory either
		}
		defer os.Remove(filepath.Join(dir, name))
	}
	return exists(strings.ToUpper(name))
}
