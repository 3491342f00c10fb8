package tcp

import "math"

// Limit changes the limits for new connections: in total, per address and per second. Established connections stay
// open. As in Config, 0 means no limit.
func (s *Server) Limit(total, perIP, rate int) {
	for _, limit := range []*int{&total, &perIP, &rate} {
		if *limit == 0 {
			*limit = math.MaxInt
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cfg.MaxConnections, s.cfg.MaxConnectionsPerIP, s.pace.rate = total, perIP, rate
}

// LimitAddresses replaces Config.PerIP. Open connections stay.
func (s *Server) LimitAddresses(perIP map[string]int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cfg.PerIP = perIP
}
