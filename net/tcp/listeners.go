package tcp

import (
	"errors"
	"slices"
)

var errListenerRemoved = errors.New("the listener was removed")

// Open binds one more listener, NAME://host:port, and accepts connections on it. Call it after Serve.
func (s *Server) Open(text string, by *Security) error {
	bound, err := s.bind([]string{text})
	if err != nil {
		return err
	}
	bound[0].by = by
	return s.adopt(bound)
}

// Probe checks whether a listener can be bound. It returns the error that Open would return.
func (s *Server) Probe(text string) error {
	bound, err := s.bind([]string{text})
	closeAll(bound)
	return err
}

// Remove closes a listener. Its connections finish the requests in flight and then close.
func (s *Server) Remove(name string) {
	s.mu.Lock()
	i := slices.IndexFunc(s.listeners, func(l listener) bool { return l.name == name })
	if i < 0 {
		s.mu.Unlock()
		return
	}
	l := s.listeners[i]
	s.listeners = slices.Delete(s.listeners, i, i+1)
	l.removed.Store(true) // set under mu, so that every connection is either rejected by enter or drained below
	s.mu.Unlock()
	_ = l.Close()
	s.each(func(c *conn) {
		if c.name == name {
			c.drain()
		}
	})
}
