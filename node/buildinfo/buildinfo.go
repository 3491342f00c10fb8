// Package buildinfo reports the version of this binary.
package buildinfo

import (
	"runtime"
	"runtime/debug"
)

// release is set by scripts/package with -ldflags "-X odradek/node/buildinfo.release=1.2.3". If it is empty, Go's
// module version is used.
var release string

// Build describes this binary.
type Build struct {
	Version  string
	Revision string // the VCS revision, or empty if unknown
	Go       string
	Platform string // such as linux/amd64
}

// Get returns the build information of the running binary.
func Get() Build {
	b := Build{Version: release, Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		if b.Version == "" {
			b.Version = "(unknown)"
		}
		return b
	}
	if b.Version == "" {
		b.Version = info.Main.Version
	}
	if b.Version == "" {
		b.Version = "(devel)"
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			b.Revision = s.Value
		}
	}
	return b
}
