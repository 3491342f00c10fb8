//go:build unix

package system

import "golang.org/x/sys/unix"

// Writable returns an error if this process cannot create files in a directory. It changes nothing.
func Writable(dir string) error { return unix.Access(dir, unix.W_OK|unix.X_OK) }
