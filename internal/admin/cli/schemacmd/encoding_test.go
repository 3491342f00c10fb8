package schemacmd

import (
	"testing"

	"github.com/spf13/cobra"

	"odradek/internal/base/input/textfile/variants"
)

func TestInvalidText(t *testing.T) {
	const text = "// \"COMMENT\nsyntax = \"proto3\"; /* COMMENT\n*/ option go_package = \"//SECRET\";\n"
	variants.CheckInvalid(t, text, func(path string) error {
		_, err := new(schemaFile).read(new(cobra.Command), path)
		return err
	})
}
