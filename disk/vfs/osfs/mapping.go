package osfs

import (
	"fmt"

	"odradek/disk/vfs"
)

// MapUnsynced is Map of a file of this package for who never syncs what is stored there: that
// outlives the process on every system.
func MapUnsynced(file vfs.File, length int64) (vfs.Mapping, error) {
	f := file.(*File)
	if length == 0 {
		return &mapping{path: f.path}, nil
	}
	p, err := mapFile(f.descriptor(), length)
	if err != nil {
		return nil, failed("map", f.path, err)
	}
	return &mapping{bytes: p, path: f.path}, nil
}

type mapping struct {
	bytes []byte
	path  string
	gone  bool
}

func (m *mapping) Bytes() []byte { return m.bytes }

func (m *mapping) Unmap() error {
	p := m.bytes
	if m.gone {
		return fmt.Errorf("unmap %s: %w: already unmapped", m.path, vfs.ErrIO)
	}
	m.bytes, m.gone = nil, true
	if p == nil {
		return nil
	}
	return failed("unmap", m.path, unmapFile(p))
}
