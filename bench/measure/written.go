package measure

import (
	"fmt"
	"os"
)

// Written returns the number of bytes that a process has written to disk since it started, or 0 if that is unavailable.
func Written(pid int) int64 {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	if err != nil {
		return 0
	}
	return field(string(text), "\nwrite_bytes:")
}

// ResetPeak resets the peak resident set size that Memory reports for a process. It returns the current resident size.
func ResetPeak(pid int) (now int64, err error) {
	now, _ = Memory(pid)
	return now, os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("5"), 0)
}

// AnonymousMemory returns the resident bytes of a process that no file backs, or 0 if that is unavailable.
func AnonymousMemory(pid int) int64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	return field(string(text), "RssAnon:") << 10
}
