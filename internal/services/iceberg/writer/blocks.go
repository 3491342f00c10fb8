package writer

import (
	"context"
	"io"
	"slices"

	"odradek/internal/services/iceberg/rows"
	"odradek/internal/services/iceberg/table"
)

const (
	blockBytes   = 1 << 20
	cachedBlocks = 32
)

// blockCache turns the small reads of a Parquet reader into few ranged requests, with bounded memory.
type blockCache struct {
	ctx    context.Context
	files  table.Files
	blocks []block // least recently used first
	err    error   // a failure of the store, which the reader's error may not wrap
}

type block struct {
	uri    string
	offset int64
	data   []byte
}

func (c *blockCache) open(uri string, size int64) rows.Input {
	return rows.Input{ReaderAt: cachedFile{c, uri}, Size: size}
}

func (c *blockCache) get(uri string, offset int64) ([]byte, error) {
	b := block{uri: uri, offset: offset}
	if i := slices.IndexFunc(c.blocks, func(b block) bool { return b.offset == offset && b.uri == uri }); i >= 0 {
		b = c.blocks[i]
		c.blocks = append(slices.Delete(c.blocks, i, i+1), b)
		return b.data, nil
	}
	if len(c.blocks) == cachedBlocks {
		b.data = c.blocks[0].data[:0]
		c.blocks = slices.Delete(c.blocks, 0, 1)
	}
	key, err := c.files.Key(uri)
	if err == nil {
		b.data, err = c.files.Store.Get(c.ctx, key, offset, blockBytes, b.data)
	}
	if err != nil {
		c.err = err
		return nil, err
	}
	c.blocks = append(c.blocks, b)
	return b.data, nil
}

type cachedFile struct {
	cache *blockCache
	uri   string
}

func (f cachedFile) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) {
		at := offset + int64(n)
		if at < 0 {
			return n, io.ErrUnexpectedEOF
		}
		data, err := f.cache.get(f.uri, at-at%blockBytes)
		if err != nil {
			return n, err
		}
		if at%blockBytes >= int64(len(data)) {
			return n, io.EOF
		}
		n += copy(p[n:], data[at%blockBytes:])
	}
	return n, nil
}
