package tcp

import "math"

// Limit changes how many connections are taken from now on: in all, from one address, and in a
// second. Those that stand stay. 0 is no limit, as in Config.
func (s *Server) Limit(most, perIP, rate int) {
	for _, limit := range []*int{&most, &perIP, &rate} {
		if *limit == 0 {
			*limit = math.MaxInt
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cfg.MaxConnections, s.cfg.MaxConnectionsPerIP, s.pace.rate = most, perIP, rate
}

// LimitAddresses replaces Config.PerIP. Open connections stay.
func (s *Server) LimitAddresses(perIP map[string]int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cfg.PerIP = perIP
}
