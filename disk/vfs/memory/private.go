package memory

import (
	"bytes"
	"fmt"

	"odradek/disk/vfs"
)

// privateMapping is a copy of a file's bytes.
type privateMapping struct {
	node     *node
	bytes    []byte
	released int64
}

// MapPrivate implements vfs.PrivateMapper.
func (f *File) MapPrivate(length int64) (vfs.PrivateMapping, error) {
	if err := f.begin(OpMap, length, 0); err != nil {
		return nil, err
	}
	n := f.node
	if length > int64(len(n.data)) {
		return nil, fmt.Errorf("map %d bytes of %s: %w: the file has only %d bytes", length, n.path, vfs.ErrIO,
			len(n.data))
	}
	return &privateMapping{node: n, bytes: bytes.Clone(n.data[:length])[:length:length]}, nil
}

func (m *privateMapping) Bytes() []byte { return m.bytes }

// Release makes the bytes before a position show the file again, so a store that was not written is lost.
func (m *privateMapping) Release(before int64) {
	if before = min(before, int64(len(m.node.data))); before > m.released {
		if from := m.node.data[m.released:before]; !bytes.Equal(from, m.bytes[m.released:before]) {
			copy(m.bytes[m.released:], from)
		}
		m.released = before
	}
}

func (m *privateMapping) Unmap() error {
	if m.bytes == nil {
		return fmt.Errorf("unmap %s: %w: already unmapped", m.node.path, vfs.ErrIO)
	}
	m.bytes = nil
	return nil
}
