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

// mindCase tells the controller of a disk that takes Orders-0 and orders-0 for the same folder, as
// those of macOS do: the second topic would put the first one's records aside.
func mindCase(o *runtime.Options) {
	if slices.ContainsFunc(o.Paths, ignoresCase) {
		o.Config = append(o.Config, contract.KeyValue{Key: config.IgnoreCase, Value: "true"})
	}
}

// ignoresCase looks for a name of a directory in upper case. An empty one is asked for its own
// name.
func ignoresCase(dir string) bool {
	dir, _ = filepath.Abs(dir)
	path := filepath.Join(dir, "meta.properties")
	for ; path != filepath.Dir(path); path = filepath.Dir(path) {
		name := filepath.Base(path)
		other := strings.ToUpper(name)
		if other == name {
			other = strings.ToLower(name)
		}
		if as, err := os.Lstat(path); err == nil && other != name {
			also, err := os.Lstat(filepath.Join(filepath.Dir(path), other))
			return err == nil && os.SameFile(as, also)
		}
	}
	return false
}
