//go:build !linux

package cli

import (
	"os"
	"testing"
)

func pty(t *testing.T) (master, slave *os.File) {
	t.Skip("pseudo-terminals are implemented only for Linux")
	return nil, nil
}
