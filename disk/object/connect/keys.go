package connect

import (
	"encoding/base64"
	"fmt"
	"strings"

	"odradek/disk/object"
	"odradek/internal/base/input/textfile"
)

const howToMakeKey = "generate one with `openssl rand -base64 32`"

// ReadKeys reads a file with one base64-encoded 256-bit key per line. It ignores blank lines and lines that begin with
// "#". An empty path yields an empty keyring.
func ReadKeys(path string) (object.Keyring, error) {
	if path == "" {
		return nil, nil
	}
	text, err := textfile.ReadUnchecked(path, 1<<20)
	if err != nil {
		return nil, fmt.Errorf("cannot read the encryption key file: %w", err)
	}
	var keys object.Keyring
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		if err := textfile.Check(line, i+1); err != nil {
			return nil, fmt.Errorf("the encryption key file %s: %w", path, err)
		}
		key, err := base64.StdEncoding.DecodeString(line)
		if err != nil {
			return nil, fmt.Errorf("line %d of the encryption key file %s is not base64: each line must hold one "+
				"key; %s", i+1, path, howToMakeKey)
		}
		if len(key) != 32 {
			return nil, fmt.Errorf("line %d of the encryption key file %s holds %d bytes, but a key has 32: %s", i+1,
				path, len(key), howToMakeKey)
		}
		keys = append(keys, [32]byte(key))
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf("the encryption key file %s contains no key: %s", path, howToMakeKey)
	}
	return keys, nil
}
