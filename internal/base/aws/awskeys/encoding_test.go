package awskeys

import (
	"testing"

	"odradek/internal/base/input/textfile/variants"
)

func TestInvalidText(t *testing.T) {
	const text = "# COMMENT\n[default] ; COMMENT\n;COMMENT\naws_secret_access_key = SECRET # COMMENT\n"
	variants.CheckInvalid(t, text, func(path string) error {
		_, err := readProfiles(func(string) string { return "" }, path)
		return err
	})
}
