//go:build !linux

package cli

import (
	"os"
	"testing"
)

func pty(t *testing.T) (person, process *os.File) {
	t.Skip("terminals are made on Linux alone")
	return nil, nil
}
