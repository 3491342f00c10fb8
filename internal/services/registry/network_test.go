package registry_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"net"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"odradek/internal/services/registry"
	"odradek/internal/services/registry/state"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
	"odradek/node/httpapi"
	"odradek/node/runtime"
)

// badLink is a slow connection to the broker that loses the response to every other append.
type badLink struct {
	net.Conn
	appends      *atomic.Int32
	dropResponse atomic.Bool
}

func (l *badLink) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte(state.WriteIDHeader)) && l.appends.Add(1)%2 == 1 {
		l.dropResponse.Store(true)
	}
	return l.Conn.Write(p)
}

func (l *badLink) Read(p []byte) (int, error) {
	n, err := l.Conn.Read(p[:min(len(p), 256)])
	if time.Sleep(time.Millisecond); l.dropResponse.Load() {
		return 0, net.ErrClosed
	}
	return n, err
}

func serveOverBadLink(t *testing.T, node *runtime.Node, appends *atomic.Int32) api {
	door, _ := node.BrokerEndpoint()
	dial, log := door.Dial, slog.New(slog.DiscardHandler)
	door.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := dial(ctx, address)
		return &badLink{Conn: conn, appends: appends}, err
	}
	endpoint, err := httpapi.New(httpapi.Options{Log: log}, node.Config(), nil)
	must(t, err)
	server := httptest.NewServer(endpoint.Guard(node, registry.NewServer(registry.NewTestStore(t, node, door, log))))
	t.Cleanup(server.Close)
	return api{t, server.Client(), server.URL}
}

func TestCompetingWritersOverASlowLinkThatLosesResponses(t *testing.T) {
	node := testcluster.InProcess(t, testcluster.Config{}).Node(1).Node
	var appends, deletes atomic.Int32
	servers := []api{serveOverBadLink(t, node, &appends), serveOverBadLink(t, node, &appends)}
	servers[0].run(registerInt)
	var writers sync.WaitGroup
	for i := range 6 {
		writers.Go(func() {
			if servers[i%2].send("DELETE /subjects/a") == "[1]" {
				deletes.Add(1)
			}
			text := fmt.Sprintf(`{"type":"int","writer":%d}`, i)
			var id int
			response := servers[i%2].send(fmt.Sprintf(`POST /subjects/shared/versions {"schema":%q}`, text))
			if _, err := fmt.Sscanf(response, `{"id":%d`, &id); err != nil {
				t.Error(response)
			}
			servers[1-i%2].run(fmt.Sprintf("GET /schemas/ids/%d/schema => %s", id, text))
		})
	}
	writers.Wait()
	if deletes.Load() != 1 {
		t.Errorf("%d identical deletes succeeded", deletes.Load())
	}
	servers[0].run("GET /subjects/shared/versions => [1,2,3,4,5,6]\nDELETE /subjects/a?permanent=true => [1]")
	eventually(t, "the deletion reaches a server that only serves hits", func() bool {
		return strings.HasPrefix(servers[1].send("GET /schemas/ids/1"), "40403 ")
	})
}

// A leader that cannot reach any follower cannot rule out that one of them has become leader and accepted writes.
func TestCatchUpNeedsTheFollowers(t *testing.T) {
	nodes := testcluster.InProcess(t, testcluster.Config{Nodes: 3, Settings: []string{"default.replication.factor=3"}})
	serveOverBadLink(t, nodes.Node(1).Node, new(atomic.Int32)).run(registerInt)
	topic, _ := nodes.Node(1).Image().Topic("_schemas")
	leader := nodes.Node(int(topic.Partitions[0].Leader))
	endpoint, _ := leader.BrokerEndpoint()
	var healed atomic.Bool
	dial := endpoint.Dial
	endpoint.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		if address != endpoint.Address && address != leader.Address() && !healed.Load() {
			return nil, net.ErrClosed
		}
		return dial(ctx, address)
	}
	store := registry.NewTestStore(t, leader.Node, endpoint, slog.New(slog.DiscardHandler))
	eventually(t, "the catch-up fails for lack of confirmations", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		err := store.CatchUp(ctx)
		if err == nil {
			t.Fatalf("the store trusted the isolated leader of %+v", topic.Partitions[0])
		}
		return strings.Contains(err.Error(), "cannot confirm")
	})
	healed.Store(true)
	must(t, store.CatchUp(t.Context()))
}

func TestCatchUpOutlastsASlowLink(t *testing.T) {
	need.Long(t)
	node := testcluster.InProcess(t, testcluster.Config{}).Node(1).Node
	doc := make([]byte, 450_000)
	_, _ = rand.Read(doc)
	text := fmt.Sprintf(`{"type":"int","note":"%x"}`, doc)
	serveOverBadLink(t, node, new(atomic.Int32)).send(fmt.Sprintf(`POST /subjects/a/versions {"schema":%q}`, text))
	endpoint, _ := node.BrokerEndpoint()
	dial := endpoint.Dial
	endpoint.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := dial(ctx, address)
		return &badLink{Conn: conn}, err
	}
	store, began := registry.NewTestStore(t, node, endpoint, slog.New(slog.DiscardHandler)), time.Now()
	store.SetCatchUpTimeout(1500 * time.Millisecond)
	must(t, store.CatchUp(t.Context()))
	if took := time.Since(began); took < 1500*time.Millisecond {
		t.Errorf("the catch-up took only %v", took)
	}
}
