// Package cli forwards to odradek/internal/admin/cli.
//
// Deprecated: This package is not part of the client library. It only keeps existing programs compiling.
package cli

import (
	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/admin/cli"
)

type (
	Raised    = cli.Raised
	Rehearsal = cli.Rehearsal
	Rehearsed = cli.Rehearsed
	Rehearser = cli.Rehearser
)

func AddRPKCommands(root *cobra.Command) {
	cli.AddRPKCommands(root)
}

func Commands(extra ...*cobra.Command) []*cobra.Command {
	return cli.Commands(extra...)
}

func Console() *cobra.Command {
	return cli.Console()
}

func Explain(cmd *cobra.Command, err error) error {
	return cli.Explain(cmd, err)
}

func Iceberg() *cobra.Command {
	return cli.Iceberg()
}

func Mirror() *cobra.Command {
	return cli.Mirror()
}

func NoCommand(root *cobra.Command, typed string) error {
	return cli.NoCommand(root, typed)
}

func ReadClientFile(path string) (clientlib.Config, error) {
	return cli.ReadClientFile(path)
}

func Rehearsing(cluster *cobra.Command, by Rehearser) {
	cli.Rehearsing(cluster, by)
}

func Schema() *cobra.Command {
	return cli.Schema()
}

func Storage() []*cobra.Command {
	return cli.Storage()
}

func Version() string {
	return cli.Version()
}
