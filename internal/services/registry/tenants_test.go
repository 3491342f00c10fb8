package registry_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"odradek/core/config"
	"odradek/internal/services/registry"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
	"odradek/net/tcp/fair"
	"odradek/node/httpapi"
	"odradek/node/runtime"
)

// serveUsers returns a registry without ACLs, and its API for the users "reader" and "writer".
func serveUsers(t *testing.T) (_ *registry.Server, busy, other api) {
	var entries []config.Entry
	node := testcluster.InProcess(t, testcluster.Config{Settings: secured[:5]}, func(_ int, o *runtime.Options) {
		for _, e := range o.Config {
			entries = append(entries, config.Entry(e))
		}
	}).Node(1).Node
	door, _ := node.BrokerEndpoint()
	log := slog.New(slog.DiscardHandler)
	endpoint, err := httpapi.New(httpapi.Options{Address: "127.0.0.1:0", Log: log}, node.Config(), entries)
	must(t, err)
	must(t, endpoint.Listen())
	t.Cleanup(endpoint.Close)
	server := registry.NewServer(registry.NewTestStore(t, node, door, log))
	endpoint.Serve(node, server)
	as := func(user string) api {
		return api{t, http.DefaultClient, "http://" + user + ":pw@" + endpoint.Address()}
	}
	return server, as("reader"), as("writer")
}

func awaitWaiting(t *testing.T, slots *fair.Slots, want int) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		if _, waiting := slots.Usage(); waiting == want {
			return
		} else if time.Now().After(deadline) {
			t.Fatalf("%d requests wait, want %d", waiting, want)
		}
	}
}

func fixedSchema(name string, padding int) string {
	return fmt.Sprintf(`{"type":"fixed","name":%q,"size":1,"doc":%q}`, name, strings.Repeat("x", padding))
}

func register(subject string, padding int) string {
	return fmt.Sprintf(`POST /subjects/%s/versions {"schema":%q}`, subject, fixedSchema(subject, padding))
}

func TestNoUserTakesAllSlots(t *testing.T) {
	server, busy, other := serveUsers(t)
	for slots, prefix := range server.Slots() { // any order: independent
		held := 0
		for ; slots.TryAcquire(prefix + "reader"); held++ {
		}
		var waiter sync.WaitGroup
		waiter.Go(func() { busy.run(register(fmt.Sprint("busy", held), 100_000) + ` => {"id":*`) })
		awaitWaiting(t, slots, 1)
		other.run(register(fmt.Sprint("other", held), 100_000) + ` => {"id":*`)
		for range held {
			slots.Release(prefix + "reader")
		}
		waiter.Wait()
	}
}

// While all workers for large schemas are busy, a small schema of the same user is registered. A large one that was
// evaluated earlier must not need a worker again, because it would wait for it with the write lock.
func TestLargeSchemasDoNotDelaySmallOnes(t *testing.T) {
	server, busy, other := serveUsers(t)
	var writers sync.WaitGroup
	defer writers.Wait()
	var finished atomic.Int32
	start := func(user api, request string) {
		writers.Go(func() {
			defer finished.Add(1)
			user.run(request + ` => {"id":*`)
		})
	}
	large := func(field string) string {
		return fmt.Sprintf(`POST /subjects/large/versions {"schemaType":"PROTOBUF","schema":%q}`,
			`syntax = "proto3"; option java_package = "`+strings.Repeat("x", 100_000)+`"; message M {`+field+`}`)
	}
	busy.run(large("") + ` => {"id":1,*`)
	server.Writing().TryAcquire("reader")
	start(other, register("first", 0))
	awaitWaiting(t, server.Writing(), 1)
	start(busy, large("int32 a = 1;"))
	awaitWaiting(t, server.Writing(), 2)
	workers := server.LargeWorkers()
	for n := 0; workers.TryAcquire(fmt.Sprint(n)); n++ {
		defer workers.Release(fmt.Sprint(n))
	}
	server.Writing().Release("reader")
	start(busy, register("small", 0))
	need.Eventually(t, "all registrations have finished", func() bool {
		if _, waiting := workers.Usage(); waiting > 0 {
			t.Fatal("a registration waits for the large schemas")
		}
		return finished.Load() == 3
	})
}

func TestAWriteOvertakesTheBacklogOfAnotherUser(t *testing.T) {
	server, busy, other := serveUsers(t)
	server.Writing().TryAcquire("reader")
	var writers sync.WaitGroup
	for n := range 10 {
		writers.Go(func() { busy.run(register(fmt.Sprint("busy", n), 0) + ` => {"id":*`) })
	}
	awaitWaiting(t, server.Writing(), 10)
	writers.Go(func() { other.run(register("other", 0) + ` => {"id":1,*`) })
	awaitWaiting(t, server.Writing(), 11)
	server.Writing().Release("reader")
	writers.Wait()
}

func TestNoUserEvictsTheParsedSchemasOfAnother(t *testing.T) {
	server, busy, other := serveUsers(t)
	other.run(register("other", 0) + ` => {"id":1,*`)
	for n := range 6 {
		busy.run(register(fmt.Sprint("busy", n), 900_000) + ` => {"id":*`)
	}
	if kept, first := server.Cached(fixedSchema("other", 0)), server.Cached(fixedSchema("busy0", 900_000)); !kept ||
		first {
		t.Errorf("the other user's schema is cached: %t; the first large one: %t", kept, first)
	}
}
