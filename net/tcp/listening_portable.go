//go:build !linux || portable

package tcp

import (
	"errors"
	"net"
)

// Only Linux can suspend a listening socket.

func stopListening(net.Listener)     {}
func isNotListening(error) bool      { return false }
func listenAgain(net.Listener) error { return errors.ErrUnsupported }
