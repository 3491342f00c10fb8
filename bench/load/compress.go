package load

import (
	"bytes"
	"compress/gzip"
	"errors"
	"sync"

	"odradek/core/record"
	"odradek/net/codec"
)

// packer compresses and decompresses for all loads. It is safe for concurrent use.
var packer = new(clientCodec)

// zlibDefault is the level at which the standard library searches for matches most like zlib at its default level 6.
// Up to level 6, the standard library uses a much faster algorithm.
const zlibDefault = 8

// clientCodec compresses as the common Kafka clients do. Java and librdkafka use zlib at level 6. The broker's gzip
// library is several times faster, and would hide the cost of that codec.
type clientCodec struct {
	codec.Codec
	gzipWriters sync.Pool
}

// Compress implements record.Codec. For gzip, it always uses zlibDefault.
func (c *clientCodec) Compress(dst, src []byte, id record.CodecID, level int) ([]byte, error) {
	if id != record.CodecGzip {
		return c.Codec.Compress(dst, src, id, level)
	}
	out := bytes.NewBuffer(dst)
	w, ok := c.gzipWriters.Get().(*gzip.Writer)
	if ok {
		w.Reset(out)
	} else {
		w, _ = gzip.NewWriterLevel(out, zlibDefault) // The level is valid.
	}
	defer c.gzipWriters.Put(w)
	_, err := w.Write(src)
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}
