package secure

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// combinedPEM is cert-manager's name for the concatenation of tls.key and tls.crt.
const combinedPEM = "tls-combined.pem"

// readKeystore reads a key store. If a file named tls-combined.pem does not exist, it combines tls.key and tls.crt of
// the same directory. A mounted Kubernetes Secret therefore works with and without cert-manager's combined file.
func readKeystore(path string) ([]byte, error) {
	if _, err := os.Stat(path); filepath.Base(path) != combinedPEM || !errors.Is(err, fs.ErrNotExist) {
		return readStore(path)
	}
	var parts [][]byte
	for _, name := range []string{"tls.key", "tls.crt"} {
		part, err := readStore(filepath.Join(filepath.Dir(path), name))
		if err != nil {
			return nil, fmt.Errorf("the file does not exist, and tls.key and tls.crt cannot replace it: %w", err)
		}
		parts = append(parts, part, []byte("\n"))
	}
	return slices.Concat(parts...), nil
}
