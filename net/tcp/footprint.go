package tcp

import (
	"fmt"
	"sync/atomic"
)

// The memory of an idle connection. With TLS, it includes a goroutine's stack, but not the input buffer of crypto/tls,
// which grows with the client's requests and never shrinks.
const (
	plainConnectionBytes = 6 << 10
	tlsConnectionBytes   = 24 << 10
)

// footprint is a connection's part of Config.ConnectionMemory. Only the connection's reader uses it.
type footprint struct {
	total       *atomic.Int64 // of all connections
	base, input int
}

func (s *Server) newFootprint(l listener) *footprint {
	if l.by != nil && l.by.TLS != nil {
		return &footprint{total: &s.footprints, base: tlsConnectionBytes}
	}
	return &footprint{total: &s.footprints, base: plainConnectionBytes}
}

func (f *footprint) charge()  { f.total.Add(int64(f.base)) }
func (f *footprint) release() { f.total.Add(-int64(f.base + f.input)) }

// noteRead records the size of a buffer that crypto/tls reads into.
func (f *footprint) noteRead(size int) {
	if size > f.input {
		f.total.Add(int64(size - f.input))
		f.input = size
	}
}

func (s *Server) hasConnectionMemory() bool {
	return s.cfg.ConnectionMemory == 0 || s.footprints.Load() < s.cfg.ConnectionMemory
}

func errConnectionMemory(n int) error {
	return fmt.Errorf("%d connections are open, the most that the memory limit allows; give the node more memory or "+
		"close unused connections", n)
}
