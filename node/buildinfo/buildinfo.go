// Package buildinfo reports the version of this binary.
package buildinfo

import (
	"runtime"
	"runtime/debug"
)

// Number is the number of the release that this source tree builds. docs/operations/upgrade.md lists the releases.
const Number = "0.8.0"

// release is the version of this binary. scripts/package overrides it with
// -ldflags "-X odradek/node/buildinfo.release=1.2.3".
var release = Number

// commit is set in the same way, because the packages are built without Go's VCS information.
var commit string

// Build describes this binary.
type Build struct {
	Version  string
	Revision string // the VCS revision, or empty if unknown
	Go       string
	Platform string // such as linux/amd64
}

// Get returns the build information of the running binary.
func Get() Build {
	b := Build{Version: release, Revision: commit, Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return b
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			b.Revision = s.Value
		}
	}
	return b
}
