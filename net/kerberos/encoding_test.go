package kerberos

import (
	"testing"

	"odradek/internal/base/input/textfile/variants"
)

func TestInvalidText(t *testing.T) {
	const text = "# COMMENT\n[libdefaults]\n ; COMMENT\n default_realm = SECRET\n"
	variants.CheckInvalid(t, text, func(path string) error {
		err := (&profile{values: map[string][]string{}}).read(path)
		return err
	})
}
