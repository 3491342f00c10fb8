package registry

import (
	"log/slog"
	"testing"
	"time"

	"odradek/clientlib/schema"
	"odradek/net/tcp/fair"
	"odradek/node/runtime"
)

// NewTestStore returns a store that connects through the given listener, with timeouts that only end a hanging test.
func NewTestStore(t testing.TB, node *runtime.Node, endpoint runtime.LocalEndpoint, log *slog.Logger) *Store {
	store, err := newStore(node, endpoint, node.Config().Registry, log)
	if err != nil {
		t.Fatal(err)
	}
	store.catchUpTimeout, store.writeTimeout = 2*time.Minute, 2*time.Minute
	t.Cleanup(store.Close)
	return store
}

// Slots returns the slots that the server's users share, and the prefix of a user's name in each.
func (s *Server) Slots() map[*fair.Slots]string {
	return map[*fair.Slots]string{s.largeBodies: "", s.store.formats.largeWorkers: "user "}
}

// LargeWorkers returns the slots for the work on large schemas.
func (s *Server) LargeWorkers() *fair.Slots { return s.store.formats.largeWorkers }

// Writing returns the lock that serializes the node's writes.
func (s *Server) Writing() *fair.Slots { return s.store.writing }

// Cached reports whether the cache of parsed schemas has an Avro schema.
func (s *Server) Cached(text string) bool {
	key, _ := digestSource(&schema.Source{Type: schema.Avro, Text: text})
	return s.store.formats.parsed.Get(key) != nil
}

// SetCatchUpTimeout must be called before the store is used.
func (s *Store) SetCatchUpTimeout(timeout time.Duration) { s.catchUpTimeout = timeout }
