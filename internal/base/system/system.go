// Package system wraps the operating system calls of commands and nodes that differ between platforms. File access is
// in disk/vfs/osfs, and sockets are in net/tcp.
//
// See design record 29.
package system

import (
	"errors"
	"slices"
)

// Refused reports whether err means "connection refused".
func Refused(err error) bool { return errors.Is(err, errRefused) }

// Reset reports whether the peer reset the connection.
func Reset(err error) bool { return errors.Is(err, errReset) }

// AddressInUse reports whether another socket is already bound to a listener's address.
func AddressInUse(err error) bool { return errors.Is(err, errInUse) }

// NoSuchAddress reports whether a listener's address does not belong to this machine.
func NoSuchAddress(err error) bool { return errors.Is(err, errNoAddress) }

// BrokenPipe reports whether a write failed because the reader has gone.
func BrokenPipe(err error) bool {
	return slices.ContainsFunc(errsPipe, func(e error) bool { return errors.Is(err, e) })
}
