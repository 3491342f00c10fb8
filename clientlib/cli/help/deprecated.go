// Package help forwards to odradek/internal/admin/cli/help.
//
// Deprecated: This package is not part of the client library. It only keeps existing programs compiling.
package help

import (
	"github.com/spf13/cobra"

	"odradek/internal/admin/cli/help"
)

const Width = help.Width

func Description(cmd *cobra.Command) string {
	return help.Description(cmd)
}

func Examples(cmd *cobra.Command) string {
	return help.Examples(cmd)
}

func Group(parent *cobra.Command, title string, names ...string) (id string) {
	return help.Group(parent, title, names...)
}

func Install(root *cobra.Command) {
	help.Install(root)
}
