package osfs

import (
	"fmt"

	"odradek/disk/vfs"
)

// MapUnsynced maps a file opened by this package, for callers that never sync the mapped data. Unlike Map, it works on
// every operating system, and the data survives the end of the process.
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
	bytes    []byte
	path     string
	unmapped bool
}

func (m *mapping) Bytes() []byte { return m.bytes }

func (m *mapping) Unmap() error {
	p := m.bytes
	if m.unmapped {
		return fmt.Errorf("unmap %s: %w: already unmapped", m.path, vfs.ErrIO)
	}
	m.bytes, m.unmapped = nil, true
	if p == nil {
		return nil
	}
	return failed("unmap", m.path, unmapFile(p))
}
