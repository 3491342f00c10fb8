// Package console forwards to odradek/internal/admin/console.
//
// Deprecated: This package is not part of the client library. It only keeps existing programs compiling.
package console

import "odradek/internal/admin/console"

type (
	Connection = console.Connection
	Console    = console.Console
	Node       = console.Node
	Options    = console.Options
)

func Colors() []string {
	return console.Colors()
}

func New(o Options) (*Console, error) {
	return console.New(o)
}
