package tcp

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/net/wire"
)

// connectAs opens a connection with a client ID, and reports whether the server serves it.
func connectAs(t *testing.T, s *Server, id string) bool {
	t.Helper()
	c := dial(t, s)
	for _, req := range []kmsg.Request{kmsg.NewPtrApiVersionsRequest(), metadata()} {
		_, _ = c.nc.Write(wire.AppendRequest(nil, 0, id, req))
		if _, _, err := c.receive(req); err != nil {
			return false
		}
	}
	return true
}

// connectAll opens connections until one is refused, and returns the number of the others.
func connectAll(t *testing.T, s *Server, id func(int) string) (n int) {
	t.Helper()
	for ; connectAs(t, s, id(n)); n++ {
		if n > 100 {
			t.Fatalf("%s is never refused", id(n))
		}
	}
	return n
}

func TestLastConnectionMemoryIsForOtherClients(t *testing.T) {
	const sixteenth = 3 // connections
	onEachPath(t, func(t *testing.T, cfg Config) {
		cfg.ConnectionMemory = 16 * sixteenth * plainConnectionBytes
		if cfg.Security != nil {
			cfg.ConnectionMemory = 16 * sixteenth * tlsConnectionBytes
		}
		for _, cfg.InterBroker = range []string{"", "PLAINTEXT"} {
			b, log := start(t, cfg, 0)
			s := b.server
			if n := connectAll(t, s, func(i int) string { return fmt.Sprint("leak-", i) }); n != forAll*sixteenth {
				t.Errorf("one application has opened %d connections", n)
			}
			log.expect(t, "give the node more memory")
			if got := s.CrowdingClient(); got != "client ID leak-* at 127.0.0.1" {
				t.Errorf("the crowding client is %q", got)
			}
			if n := connectAll(t, s, func(int) string { return "billing" }); n != sixteenth {
				t.Errorf("another application has opened %d connections", n)
			}
			if _, err := s.admit(place{host: "192.0.2.1"}); err != nil {
				t.Errorf("another address is refused: %v", err)
			} else {
				s.vacate(place{host: "192.0.2.1"})
				s.conns.Done()
			}
			if n := connectAll(t, s, func(int) string { return "odradek" }); n != 2*sixteenth {
				t.Errorf("an administrator has opened %d connections", n)
			}
			if cfg.InterBroker != "" {
				connectFollower(t, s)
			}
			s.each(func(c *conn) { c.close(fault{}) })
			eventually(t, "release of the memory", func() bool { return s.Usage().Connections == 0 })
			if s.CrowdingClient() != "" || s.memory.onProbation != 0 || len(s.memory.perClient) != 0 {
				t.Errorf("without connections, the memory is %+v", s.memory)
			}
		}
	})
}

func TestLastDescriptorsAreForOtherClients(t *testing.T) {
	for _, interBroker := range []string{"", "PLAINTEXT"} {
		b, log := start(t, Config{MaxSockets: 1024, InterBroker: interBroker, Borrowed: func() int { return 820 }}, 0)
		for leaked := 0; connectAs(t, b.server, "leak"); {
			if leaked++; leaked > 204 {
				t.Fatal("the application is never refused")
			}
		}
		log.expect(t, "ulimit")
		if b.server.CrowdingClient() == "" {
			t.Error("health does not learn of the refusal")
		}
		for _, id := range []string{"billing", "odradek"} {
			if connectAll(t, b.server, func(int) string { return id }) == 0 {
				t.Errorf("the client %s is refused", id)
			}
		}
	}
}

func TestSilentConnectionsDoNotKeepAdministratorsOut(t *testing.T) {
	b, _ := start(t, Config{ConnectionMemory: 64 * plainConnectionBytes}, 0)
	for range 64 + 2*maxClientProbations {
		dial(t, b.server)
	}
	if !connectAs(t, b.server, "adminclient-1") {
		t.Error("an administrator is refused")
	}
	b.server.mu.RLock()
	defer b.server.mu.RUnlock()
	open := 0
	for _, p := range b.server.probations["PLAINTEXT"] {
		if p.ended.Err() == nil {
			open++
		}
	}
	if open > maxClientProbations {
		t.Errorf("%d connections are on probation", open)
	}
}

func TestSmallDescriptorLimitKeepsRoomForAdministrators(t *testing.T) {
	b, _ := start(t, Config{MaxSockets: 100, InterBroker: "PLAINTEXT"}, 0)
	connectAll(t, b.server, func(int) string { return "leak" })
	if !connectAs(t, b.server, "adminclient-1") {
		t.Error("an administrator is refused")
	}
}

func TestSilentConnectionsTakeNoDescriptorsOfBystanders(t *testing.T) {
	b, _ := start(t, Config{MaxSockets: 1024, InterBroker: "PLAINTEXT", Borrowed: func() int { return 820 }}, 0)
	connectAll(t, b.server, func(int) string { return "leak" })
	for range b.server.reservedSockets()/4 - 1 { // all but one of the places on probation
		dial(t, b.server)
	}
	if !connectAs(t, b.server, "billing") {
		t.Error("a bystander is refused")
	}
}
