// Package format forwards to odradek/internal/admin/cli/format.
//
// Deprecated: This package is not part of the client library. It only keeps existing programs compiling.
package format

import "odradek/internal/admin/cli/format"

type Formatter = format.Formatter

func Kcat(layout string) (*Formatter, error) {
	return format.Kcat(layout)
}

func RPK(layout string) (*Formatter, error) {
	return format.RPK(layout)
}
