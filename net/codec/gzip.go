package codec

import "github.com/klauspost/compress/gzip"

// gzipLevels is the number of writer pools: one for the default level and one for each of levels 1–9. Level 0, which
// would not compress, also selects the default.
const gzipLevels = 10

func gzipLevel(level int) int {
	if level <= 0 { // This includes DefaultLevel.
		return 0
	}
	return min(level, gzip.BestCompression)
}

func (c *Codec) gunzip(dst, src []byte, max int) ([]byte, error) {
	s := c.source(src)
	defer c.free(s)
	r, _ := c.gzipReaders.Get().(*gzip.Reader)
	if r == nil {
		r = new(gzip.Reader)
	}
	defer c.gzipReaders.Put(r)
	if err := r.Reset(s); err != nil {
		return dst, err
	}
	return readAll(dst, r, len(src), max)
}

func (c *Codec) gzip(dst, src []byte, level int) ([]byte, error) {
	level = gzipLevel(level)
	out := &sink{b: dst}
	w, _ := c.gzipWriters[level].Get().(*gzip.Writer)
	if w == nil {
		var err error
		l := level
		if l == 0 {
			l = gzip.DefaultCompression
		}
		if w, err = gzip.NewWriterLevel(out, l); err != nil {
			return dst, err
		}
	} else {
		w.Reset(out)
	}
	_, err := w.Write(src)
	if e := w.Close(); err == nil {
		err = e
	}
	w.Reset(nil)
	c.gzipWriters[level].Put(w)
	return out.b, err
}
