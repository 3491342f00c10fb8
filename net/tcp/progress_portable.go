//go:build !linux || portable

package tcp

import "time"

// lastProgress is not supported on this platform, so only reads and writes count as progress.
func (w *progressConn) lastProgress() (ago time.Duration, ok bool) { return 0, false }
