//go:build !linux || portable

package system

import "time"

// FileTimes returns false, because a copy can keep the creation time of its original on other systems than Linux.
func FileTimes(string) (created, modified time.Time, ok bool) { return created, modified, false }
