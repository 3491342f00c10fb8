//go:build !unix

package system

// Writable returns nil, because this system has no permission check that changes nothing.
func Writable(string) error { return nil }
