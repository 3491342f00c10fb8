//go:build !linux || portable

package tcp

import "time"

// lastProgress reports nothing here: only reads and writes show progress.
func (w *watched) lastProgress() (ago time.Duration, ok bool) { return 0, false }
