package memory

import (
	"fmt"

	"odradek/disk/vfs"
)

// byteRange is the bytes of a file from start up to, but not including, end.
type byteRange struct{ start, end int64 }

// MakeUnreadable makes every read of a range of a file fail, also after a power loss. A byte becomes readable again
// when it is overwritten or truncated away. Mappings and Peek still show the bytes.
func (d *Disk) MakeUnreadable(path string, off, length int64) error {
	n, err := d.root.find(path)
	if err == nil {
		n.unreadable = append(n.unreadable, byteRange{off, off + length})
	}
	return err
}

// readable returns how many of length bytes at off precede the first unreadable one, and an error if there is one.
func (n *node) readable(off, length int64) (_ int64, err error) {
	for _, bad := range n.unreadable {
		if bad.start < off+length && off < bad.end {
			length = max(bad.start-off, 0)
			err = fmt.Errorf("read %s at %d: %w", n.path, off+length, vfs.ErrIO)
		}
	}
	return length, err
}

// makeReadable removes a range from the unreadable ones.
func (n *node) makeReadable(start, end int64) {
	var left []byteRange
	for _, bad := range n.unreadable {
		if bad.start < start {
			left = append(left, byteRange{bad.start, min(bad.end, start)})
		}
		if bad.end > end {
			left = append(left, byteRange{max(bad.start, end), bad.end})
		}
	}
	n.unreadable = left
}
