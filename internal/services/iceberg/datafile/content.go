package datafile

import (
	"io"
	"slices"
)

// Content is the bytes of a file, in the buffers of its pages. Joining them would double the file's memory.
type Content struct {
	parts [][]byte
	ends  []int64 // the offset after each part
}

// ContentOf returns the concatenation of the parts, without copying them.
func ContentOf(parts ...[]byte) Content {
	c := Content{parts: parts, ends: make([]int64, 0, len(parts))}
	for _, part := range parts {
		c.ends = append(c.ends, c.Size()+int64(len(part)))
	}
	return c
}

// Size returns the number of bytes.
func (c Content) Size() int64 {
	if len(c.ends) == 0 {
		return 0
	}
	return c.ends[len(c.ends)-1]
}

// Bytes returns a contiguous copy.
func (c Content) Bytes() []byte { return slices.Concat(c.parts...) }

// ReadAt implements io.ReaderAt.
func (c Content) ReadAt(p []byte, offset int64) (n int, err error) {
	if offset < 0 {
		return 0, io.ErrUnexpectedEOF
	}
	for i, _ := slices.BinarySearch(c.ends, offset); n < len(p); i++ {
		if i == len(c.parts) {
			return n, io.EOF
		}
		start := c.ends[i] - int64(len(c.parts[i]))
		n += copy(p[n:], c.parts[i][offset+int64(n)-start:])
	}
	return n, nil
}
