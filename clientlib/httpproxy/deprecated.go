// Package httpproxy forwards to odradek/internal/services/httpproxy.
//
// Deprecated: This package is not part of the client library. It only keeps existing programs compiling.
package httpproxy

import (
	"net/http"

	"odradek/internal/services/httpproxy"
	"odradek/node/runtime"
)

type Proxy = httpproxy.Proxy

func New(node *runtime.Node, registry http.Handler) *Proxy {
	return httpproxy.New(node, registry)
}
