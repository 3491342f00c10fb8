package search

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"odradek/internal/base/input/textfile"
)

const (
	fileFormat   = 1
	maxFileBytes = 16 << 20
)

// Load reads a coverage file. A missing or empty file has no runs.
func Load(path string) (*Coverage, error) {
	if info, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return NewCoverage(), nil
	} else if err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file; name a file such as coverage.json", path)
	}
	text, err := textfile.Read(path, maxFileBytes)
	if err != nil || strings.TrimSpace(text) == "" {
		return NewCoverage(), err
	}
	v, err := parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s is not a coverage file of this release (%w); name another file, or delete this one "+
			"to start again", path, err)
	}
	return v, nil
}

func parse(text string) (*Coverage, error) {
	v := new(Coverage)
	if err := json.Unmarshal([]byte(text), v); err != nil {
		return nil, err
	}
	if v.Format != fileFormat || v.Traits == nil || v.Marks == nil {
		return nil, fmt.Errorf("expected format %d, with traits and marks", fileFormat)
	}
	for name, t := range v.Traits { // any order: one error is enough
		if t == nil || t.With == nil || t.Marks == nil {
			return nil, fmt.Errorf("the trait %q is incomplete", name)
		}
	}
	return v, nil
}

// Save replaces a coverage file atomically. It keeps the mode of an existing file, and a symbolic link to it.
func (v *Coverage) Save(path string) error {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	mode := fs.FileMode(0o644)
	if info, err := os.Stat(path); err == nil {
		mode = info.Mode().Perm()
	}
	file, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*")
	if err != nil {
		return err
	}
	if err = errors.Join(json.NewEncoder(file).Encode(v), file.Chmod(mode), file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return nil
}
