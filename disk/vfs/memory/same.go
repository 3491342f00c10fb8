//go:build !race

package memory

import "bytes"

// same compares what lies in memory that a process may be writing to.
func same(a, b []byte) bool { return bytes.Equal(a, b) }

// take copies what lies in such memory.
func take(to, from []byte) { copy(to, from) }
