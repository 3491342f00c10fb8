//go:build race

package memory

import "encoding/binary"

// same compares memory that the simulated process may be writing to concurrently. Like the kernel, it takes no lock.
// That is not a data race in the process, so it is hidden from the race detector.
//
//go:norace
func same(a, b []byte) bool {
	if len(a) != len(b) {
		return false
	}
	for ; len(a) >= 8; a, b = a[8:], b[8:] {
		if binary.LittleEndian.Uint64(a) != binary.LittleEndian.Uint64(b) {
			return false
		}
	}
	for i := range a {
		if a[i] != b[i] {
			return false
		}
	}
	return true
}

// take copies memory that the simulated process may be writing to concurrently.
//
//go:norace
func take(to, from []byte) {
	for i := range to {
		to[i] = from[i]
	}
}
