package tcp

import (
	"fmt"
	"strings"
	"time"

	"odradek/net/wire"
)

// This file divides Config.ConnectionMemory and the last file descriptors among clients (design record 140).

// The memory of an idle connection. With TLS, it includes a goroutine's stack and the input buffer of crypto/tls, which
// grows with the client's first large request and never shrinks.
const (
	plainConnectionBytes = 6 << 10
	tlsConnectionBytes   = 64 << 10
)

// These are the sixteenths of the memory up to which each kind of peer can connect. Nodes can always connect.
const (
	forAll            = 13
	forSmallClients   = 14 // a client ID with few connections from its address
	forSmallAddresses = 15 // an address with few connections
	forAdministrators = 16 // a small client with the client ID of an administration tool
)

const (
	// fewConnections is the number of connections from which a client or an address no longer counts as small.
	fewConnections = 32
	// recentRefusal is how long a refusal counts as a current problem.
	recentRefusal = time.Minute
)

// clientKey identifies the connections of one application on one host.
type clientKey struct{ host, pattern string }

// connectionMemory is the use of Config.ConnectionMemory. Server.mu guards it.
type connectionMemory struct {
	bytes       int64             // of all connections
	onProbation int64             // the part of bytes that does not count against other connections yet
	perClient   map[clientKey]int // the connections that have sent a request

	refusedAt time.Time
}

func footprint(l listener) int64 {
	if l.by != nil && l.by.TLS != nil {
		return tlsConnectionBytes
	}
	return plainConnectionBytes
}

// hasRoom reports whether a kind of peer can connect. The caller holds mu.
func (s *Server) hasRoom(sixteenths int64) bool {
	return s.hasMemory(sixteenths) && s.clientSockets() > int(16-sixteenths)*s.socketsPerKind()
}

// clientSockets returns the number of descriptors that clients can still use. The connections on probation use the
// reserve, so a flood of them displaces no other client. The caller holds mu.
func (s *Server) clientSockets() int {
	n := s.freeSockets() - s.reservedSockets()
	for _, waiting := range s.probations { // any order: summed
		n += len(waiting)
	}
	return n
}

// hasMemory reports whether connections use less than some sixteenths of their memory. The caller holds mu.
func (s *Server) hasMemory(sixteenths int64) bool {
	return s.cfg.ConnectionMemory == 0 || s.memory.bytes-s.memory.onProbation < s.cfg.ConnectionMemory/16*sixteenths
}

// socketsPerKind returns the number of descriptors that each kind of peer leaves to the next one.
func (s *Server) socketsPerKind() int {
	least := min(s.cfg.MaxSockets/32, 2) // a client needs a connection for its metadata, and one for its work
	return min(max(s.cfg.MaxSockets/128, least), maxClientProbations)
}

// hasRoomForAddress reports whether any client can connect from an address. The caller holds mu.
func (s *Server) hasRoomForAddress(host string) bool {
	return s.hasRoom(forAll) || s.perIP[host] < fewConnections && s.hasRoom(forSmallAddresses)
}

// hasRoomForClient reports whether a client can connect although its address cannot. The caller holds mu.
func (s *Server) hasRoomForClient(client clientKey) bool {
	// These are the default IDs of the CLI, of the services inside a broker, and of Apache Kafka's tools.
	administers := strings.HasPrefix(client.pattern, "odradek") || client.pattern == "adminclient-*"
	return s.memory.perClient[client] < fewConnections &&
		(s.hasRoom(forSmallClients) || administers && s.hasRoom(forAdministrators))
}

// countClient handles the first request of a connection, which shows its client ID. If the connection is on probation
// for lack of room, it passes if its client can still connect.
func (c *conn) countClient(f wire.Frame) error {
	client, p, memory := clientKey{c.host, wire.ClientPattern(f)}, c.probation, &c.s.memory
	c.s.mu.Lock()
	passes := p != nil && p.kind == kindConnectionMemory && c.s.hasRoomForClient(client)
	if memory.perClient == nil {
		memory.perClient = map[clientKey]int{}
	}
	memory.perClient[client]++
	c.pattern = client.pattern
	c.s.mu.Unlock()
	switch {
	case passes:
		c.passProbation()
	case p != nil && !c.servesNodes: // otherwise, identify decides
		c.logRefusal(p)
		return errRefused
	}
	return nil
}

// release forgets a connection. The caller holds mu.
func (m *connectionMemory) release(p place) {
	m.bytes -= p.bytes
	if client := (clientKey{p.host, p.pattern}); p.pattern != "" {
		if m.perClient[client]--; m.perClient[client] == 0 {
			delete(m.perClient, client)
		}
	}
}

func (s *Server) noteMemoryRefusal() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.memory.refusedAt = time.Now()
}

// CrowdingClient describes the address with the most connections, and its client ID if one has most of them. It returns
// "" if no connection was recently refused for lack of room, or if there is room for all clients again.
func (s *Server) CrowdingClient() string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.hasRoom(forAll) || time.Since(s.memory.refusedAt) > recentRefusal {
		return ""
	}
	host := "an unknown address"
	for other, n := range s.perIP { // any order: any of the largest will do
		if n > s.perIP[host] {
			host = other
		}
	}
	for client, n := range s.memory.perClient { // any order: at most one matches
		if client.host == host && 2*n > s.perIP[host] {
			return fmt.Sprintf("client ID %s at %s", client.pattern, host)
		}
	}
	return host
}

// errNoRoom explains why hasRoomForAddress has failed. The caller holds mu.
func (s *Server) errNoRoom(ofAddress int) error {
	if s.hasMemory(forAll) {
		return errSockets(s.files)
	}
	return fmt.Errorf("%d connections are open, %d of them from this address, and their memory is used up; give the "+
		"node more memory or close unused connections", s.files, ofAddress)
}
