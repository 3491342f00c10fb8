package tcp

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/net/wire"
)

// connectFollower connects as another broker does, and sends a Fetch of 4,000 partitions.
func connectFollower(t *testing.T, s *Server) {
	t.Helper()
	c, versions, req := dial(t, s), kmsg.NewPtrApiVersionsRequest(), fetch()
	_, _ = c.nc.Write(wire.AppendRequest(nil, 0, "node-2-fetch", versions))
	c.mustReceive(versions)
	req.ReplicaID = 2
	req.Topics = []kmsg.FetchRequestTopic{{Topic: "t", Partitions: make([]kmsg.FetchRequestTopicPartition, 4000)}}
	_, _ = c.nc.Write(wire.AppendRequest(nil, 1, "node-2-fetch", req))
	c.mustReceive(req)
}

func TestFollowersPassTheLimitsOfASharedListener(t *testing.T) {
	const clients = 56
	onEachPath(t, func(t *testing.T, cfg Config) {
		for advice, limits := range map[string]Config{ // any order
			"raise max.connections or":     {MaxConnections: clients, MaxSockets: 100},
			"raise max.connections.per.ip": {MaxConnectionsPerIP: clients, MaxSockets: 100},
			"ulimit":                       {MaxSockets: 70, Borrowed: func() int { return 6 }},
		} {
			limits.InterBroker, limits.Security, limits.Responders = "PLAINTEXT", cfg.Security, cfg.Responders
			b, log := start(t, limits, 0)
			for i := range clients { // Only small administrators can use the last descriptors.
				if !connectAs(t, b.server, "odradek-"+string(rune('x'+i%2))) {
					t.Fatalf("client %d is refused below the limit", i)
				}
			}
			for id, req := range map[string]kmsg.Request{"app": kmsg.NewPtrApiVersionsRequest(),
				"node-2-fetch": produce(10, 1)} { // any order
				c := dial(t, b.server)
				_, _ = c.nc.Write(wire.AppendRequest(nil, 0, id, req))
				if _, _, err := c.receive(req); err == nil {
					t.Errorf("the client %s is served beyond the limit", id)
				}
			}
			if lines := strings.Join(log.all(), "\n"); strings.Count(lines, advice) != 2 {
				t.Errorf("the log does not say %q twice: %s", advice, lines)
			}
			for range 2 { // at the limit of descriptors, silent clients take all places on probation
				dial(t, b.server)
			}
			b.frames.charge(FramesBudget)
			b.server.chargeResponses(defaultUnread)
			for range 3 {
				connectFollower(t, b.server)
			}
			b.frames.charge(-FramesBudget)
		}
	})
}

func TestInterBrokerListenerHasNoLimitOfItsOwn(t *testing.T) {
	b, _ := start(t, Config{Inside: []string{"PLAINTEXT"}, MaxConnections: 1}, 0)
	for range 1100 {
		dial(t, b.server)
	}
	dial(t, b.server).roundTrip(metadata())
}

func TestServicesOfBrokersPassTheLimits(t *testing.T) {
	onEachPath(t, func(t *testing.T, cfg Config) {
		cfg.InterBroker, cfg.MaxConnections = "PLAINTEXT", 1
		b, _ := start(t, cfg, 0)
		dial(t, b.server).roundTrip(metadata())
		for _, id := range []string{"odradek-lag", "odradek-schema-registry", "node-2-dead-letters"} {
			c := dial(t, b.server)
			for _, req := range []kmsg.Request{kmsg.NewPtrApiVersionsRequest(), produce(10, 1), metadata()} {
				_, _ = c.nc.Write(wire.AppendRequest(nil, 0, id, req))
				c.mustReceive(req)
			}
		}
	})
}

func TestFollowersPassTheConnectionRate(t *testing.T) {
	onEachPath(t, func(t *testing.T, cfg Config) {
		cfg.InterBroker, cfg.CreationRate = "PLAINTEXT", 1
		b, log := start(t, cfg, 0)
		served := serveMetadata(b, func(contract.ConnID) string { return "" })
		dial(t, b.server).roundTrip(metadata())
		b.server.mu.Lock()
		b.server.pace.next = time.Now().Add(time.Hour)
		b.server.mu.Unlock()
		dial(t, b.server).send(1, metadata())
		log.expect(t, "max.connection.creation.rate")
		connectFollower(t, b.server)
		if served.Load() != 1 {
			t.Error("a client was served beyond the rate")
		}
	})
}
