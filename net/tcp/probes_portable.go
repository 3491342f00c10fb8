//go:build !linux || portable

package tcp

import (
	"net"

	"odradek/disk/vfs"
)

// readPageCache returns false, because any read could block on this platform.
func readPageCache(vfs.File, []byte, int64) bool { return false }

// peerClosed returns false, because only a read detects the end of a connection on this platform.
func peerClosed(net.Conn) bool { return false }
