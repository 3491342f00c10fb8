//go:build !linux

package osfs

// Memory provides no blocks on this system, so its users fall back on the Go heap.
type Memory struct{}

// Map returns nil.
func (Memory) Map(int) []byte { return nil }

// Unmap is never needed.
func (Memory) Unmap([]byte) {}
