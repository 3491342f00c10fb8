package registry

import (
	"log/slog"
	"testing"
	"time"

	"odradek/node/runtime"
)

// NewTestStore returns a store that connects through the given door, with timeouts that only end a hanging test.
func NewTestStore(t testing.TB, node *runtime.Node, door runtime.Door, log *slog.Logger) *Store {
	store, err := newStore(node, door, node.Config().Registry, log)
	if err != nil {
		t.Fatal(err)
	}
	store.catchUpTimeout, store.writeTimeout = 2*time.Minute, 2*time.Minute
	t.Cleanup(store.Close)
	return store
}
