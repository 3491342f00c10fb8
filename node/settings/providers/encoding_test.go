package providers

import (
	"path/filepath"
	"testing"

	"odradek/core/config"
	"odradek/internal/base/input/textfile/variants"
)

func TestInvalidText(t *testing.T) {
	var file, directory provider
	file.Kind, directory.Kind = config.FileProvider, config.DirectoryProvider
	variants.CheckInvalid(t, "# COMMENT\npassword=SECRET\n", func(path string) error {
		_, err := new(Set).lookup(&file, config.Reference{Path: path, Key: "password"})
		return err
	})
	variants.CheckInvalid(t, "SECRET\n", func(path string) error {
		_, err := new(Set).lookup(&directory, config.Reference{Path: filepath.Dir(path), Key: filepath.Base(path)})
		return err
	})
}
