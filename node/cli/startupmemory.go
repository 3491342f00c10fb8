package cli

import (
	"runtime/debug"

	"odradek/internal/base/system"
)

// releaseStartupMemory returns memory to the operating system that was needed only by package initializers and by
// recovery. An idle node allocates so little that the next garbage collection might otherwise not run for minutes.
func releaseStartupMemory() {
	debug.FreeOSMemory()
	system.ReleaseStartupPages()
}
