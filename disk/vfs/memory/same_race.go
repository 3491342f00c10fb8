//go:build race

package memory

import "encoding/binary"

// same compares what lies in memory that a process may be writing to: as the kernel does, without a lock, which is no race of the process's.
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

// take copies what lies in such memory.
//
//go:norace
func take(to, from []byte) {
	for i := range to {
		to[i] = from[i]
	}
}
