//go:build !linux || portable

package tcp

import "net"

// There are no event loops on this platform, so every connection is served as a stream.

type (
	poller struct{}
	inLoop struct{}
)

func (poller) openLoops() error { return nil }
func (poller) runLoops()        {}
func (poller) closeLoops()      {}

// lowWater does nothing here, so the system's default applies.
type lowWater struct{ conn net.Conn }

func (*lowWater) expect(int) error { return nil }

func (s *Server) plain(l listener, nc net.Conn, p place) error { return s.plainStream(l, nc, p) }

func (s *Server) secure(l listener, nc net.Conn, p place, by *Security) error {
	return s.secureStream(l, nc, p, by)
}
