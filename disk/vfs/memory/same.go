//go:build !race

package memory

import "bytes"

// same compares memory that the simulated process may be writing to concurrently.
func same(a, b []byte) bool { return bytes.Equal(a, b) }

// take copies memory that the simulated process may be writing to concurrently.
func take(to, from []byte) { copy(to, from) }
