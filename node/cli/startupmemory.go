package cli

import (
	"runtime/debug"

	"odradek/node/system"
)

// releaseStartupMemory returns to the operating system the memory that only package initializers and recovery needed.
// An idle node allocates so little that it would otherwise keep their garbage for minutes.
func releaseStartupMemory() {
	debug.FreeOSMemory()
	system.ReleaseStartupPages()
}
