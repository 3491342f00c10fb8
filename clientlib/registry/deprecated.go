// Package registry forwards to odradek/internal/services/registry.
//
// Deprecated: This package is not part of the client library. It only keeps existing programs compiling.
package registry

import (
	"log/slog"

	"odradek/internal/services/registry"
	"odradek/node/runtime"
)

type (
	Server = registry.Server
	Store  = registry.Store
)

func NewServer(store *Store) *Server {
	return registry.NewServer(store)
}

func NewStore(node *runtime.Node, log *slog.Logger) (*Store, error) {
	return registry.NewStore(node, log)
}
