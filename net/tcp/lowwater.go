//go:build linux && !portable

package tcp

import (
	"net"

	"golang.org/x/sys/unix"
)

const (
	// lowWaterLeast is the rest of an answer from which on its reader is not woken for each segment.
	lowWaterLeast = 64 << 10
	// lowWaterMost leaves the reader something to do while the other node sends more.
	lowWaterMost = 512 << 10
)

// lowWater is the number of bytes for which a connection's reader is woken (SO_RCVLOWAT).
//
// Invariant: it is never more than is sure to come, or the reader would sleep beside a whole answer.
type lowWater struct {
	conn net.Conn
	mark int // 0: the system's, one byte
}

// expect is called before each read, with how many bytes are sure to come.
func (w *lowWater) expect(bytes int) error {
	mark := min(bytes, lowWaterMost)
	if mark < lowWaterLeast {
		mark = 0
	}
	conn, plain := w.conn.(*net.TCPConn) // TLS may hold some of those bytes already
	if mark == w.mark || !plain {
		return nil
	}
	raw, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	var refused error
	err = raw.Control(func(fd uintptr) {
		refused = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVLOWAT, max(mark, 1))
	})
	switch {
	case err != nil:
		return err
	case refused == nil:
		w.mark = mark
	case mark < w.mark: // one that does not rise does no harm
		return refused
	}
	return nil
}
