package cli

import (
	"testing"

	"odradek/internal/base/input/textfile/variants"
)

func TestInvalidText(t *testing.T) {
	const text = "# COMMENT\nSCRAM-SHA-512=[name=admin,password=SECRET]\n"
	variants.CheckInvalid(t, text, func(path string) error {
		_, err := userLines(path)
		return err
	})
}
