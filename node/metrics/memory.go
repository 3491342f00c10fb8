package metrics

import "odradek/net/tcp"

// memorySource is a Source that has a memory budget.
type memorySource interface {
	MemoryLimit() int64
	NetworkUsage() tcp.Usage
	WriteBehindMemory() (used, budget int64)
}

// memory reports the memory budget, and the clients that limits affect.
func (s *scrape) memory() {
	source, ok := s.source.(memorySource)
	if !ok {
		return
	}
	s.gauge("odradek_memory_limit_bytes", "Memory limit from which the node derived its budget at startup.",
		source.MemoryLimit())
	u := source.NetworkUsage()
	s.memoryPool("requests", u.Requests, u.RequestsMax)
	s.memoryPool("responses", u.Responses, u.ResponsesMax)
	s.memoryPool("idle_buffers", u.Idle, u.IdleMax)
	s.memoryPool("connections", u.Connections, u.ConnectionsMax)
	s.memoryPool("groups", s.upkept.GroupBytes, s.upkept.GroupShare)
	used, budget := source.WriteBehindMemory()
	s.memoryPool("write_behind", used, budget)
	s.gauge("odradek_connection_buffer_bytes", "Bytes of buffers that connections keep between requests, without the "+
		"state of TLS.", u.Buffers)
	waiting := map[string]int64{"memory": u.AwaitMemory, "slot": u.AwaitSlot, "handshake": u.AwaitHandshake}
	for reason, n := range waiting { // any order: Prometheus sorts
		s.gauge("odradek_connections_waiting", "Number of connections that wait for request memory (memory), for a "+
			"request slot or response memory (slot), or for a TLS handshake (handshake).", n, "reason", reason)
	}
	dropped := map[string]int64{"limit": u.Refused, "stalled": u.Evicted, "left": u.Abandoned}
	for reason, n := range dropped { // any order: Prometheus sorts
		s.counter("odradek_connections_dropped_total", "Connections that exceeded a limit (limit), held memory "+
			"without progress (stalled), or whose client left while it waited (left).", n, "reason", reason)
	}
}

func (s *scrape) memoryPool(pool string, used, budget int64) {
	s.gauge("odradek_memory_used_bytes", "Bytes in use in a share of the memory budget.", used, "pool", pool)
	s.gauge("odradek_memory_budget_bytes", "Size in bytes of a share of the memory budget.", budget, "pool", pool)
}
