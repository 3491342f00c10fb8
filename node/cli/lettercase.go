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

// caseProbe is a file that exists in a new log directory for a moment.
const caseProbe = "odradek-case-probe"

// mindCase tells the controller of a disk that takes Orders-0 and orders-0 for the same folder, as
// those of macOS do: the second topic would put the first one's records aside.
func mindCase(o *runtime.Options) {
	if slices.ContainsFunc(o.Paths, ignoresCase) {
		o.Config = append(o.Config, contract.KeyValue{Key: config.IgnoreCase, Value: "true"})
	}
}

// ignoresCase looks up a file of a directory in upper case. Only a file inside the directory gives
// the answer: the directory may be a mount point, and ext4 sets case folding per directory. Inode
// numbers are not compared, because some FUSE file systems give each spelling its own.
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
