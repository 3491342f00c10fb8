// Package system holds what commands and nodes ask of the operating system, and each system answers
// in its own way. Files are disk/vfs/osfs, sockets net/tcp.
package system

import (
	"errors"
	"slices"
)

// Refused reports whether nobody listened where a connection was to go.
func Refused(err error) bool { return errors.Is(err, errRefused) }

// Reset reports whether the peer broke a connection off.
func Reset(err error) bool { return errors.Is(err, errReset) }

// AddressInUse reports whether somebody else listens where a listener was to be.
func AddressInUse(err error) bool { return errors.Is(err, errInUse) }

// NoSuchAddress reports whether a listener was to be at an address of another machine.
func NoSuchAddress(err error) bool { return errors.Is(err, errNoAddress) }

// BrokenPipe reports whether nobody reads what was written.
func BrokenPipe(err error) bool {
	return slices.ContainsFunc(errsPipe, func(e error) bool { return errors.Is(err, e) })
}
