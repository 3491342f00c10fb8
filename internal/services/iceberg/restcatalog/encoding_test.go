package restcatalog

import (
	"testing"

	"odradek/internal/base/input/textfile/variants"
)

func TestInvalidText(t *testing.T) {
	const text = "! COMMENT\ncredential=SECRET\n"
	variants.CheckInvalid(t, text, func(path string) error {
		_, err := readFile(path)
		return err
	})
}
