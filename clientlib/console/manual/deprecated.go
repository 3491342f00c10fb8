// Package manual forwards to odradek/internal/admin/console/manual.
//
// Deprecated: This package is not part of the client library. It only keeps existing programs compiling.
package manual

import (
	"io/fs"

	"odradek/internal/admin/console/manual"
)

type Page = manual.Page

func Render(files fs.FS, name string) (*Page, error) {
	return manual.Render(files, name)
}
