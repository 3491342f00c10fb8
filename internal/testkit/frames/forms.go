package frames

import (
	"bytes"
	"encoding/binary"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"

	"odradek/core/record"
)

// must is for in-memory writers, which cannot fail.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func gzipForms() []Form {
	pack := func(level int, h gzip.Header) func(plain []byte) []byte {
		return func(plain []byte) []byte {
			var out bytes.Buffer
			w := must(gzip.NewWriterLevel(&out, level))
			w.Header = h
			must(w.Write(plain))
			must(0, w.Close())
			return out.Bytes()
		}
	}
	return []Form{
		{Name: "gzip", Codec: record.CodecGzip, Pack: pack(gzip.DefaultCompression, gzip.Header{})},
		{Name: "gzip, stored", Codec: record.CodecGzip, Pack: pack(gzip.NoCompression, gzip.Header{})},
		{Name: "gzip, best", Codec: record.CodecGzip, Pack: pack(gzip.BestCompression, gzip.Header{})},
		{Name: "gzip with a name and a comment", Codec: record.CodecGzip, Pack: pack(gzip.BestSpeed, gzip.Header{Name: "orders", Comment: "of today", Extra: []byte{1, 2, 0, 0}})},
		{Name: "gzip in two members", Codec: record.CodecGzip, Rare: true,
			Pack: compressInHalves(pack(gzip.DefaultCompression, gzip.Header{}))},
	}
}

func snappyForms() []Form {
	// java writes the framing of snappy-java's SnappyOutputStream with the given block size.
	java := func(block int) func(plain []byte) []byte {
		return func(plain []byte) []byte {
			out := []byte{0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0, 0, 0, 0, 1, 0, 0, 0, 1}
			for len(plain) > 0 {
				n := min(len(plain), block)
				packed := snappy.Encode(nil, plain[:n])
				out, plain = append(binary.BigEndian.AppendUint32(out, uint32(len(packed))), packed...), plain[n:]
			}
			return out
		}
	}
	return []Form{
		{Name: "snappy, raw", Codec: record.CodecSnappy, Pack: func(plain []byte) []byte { return snappy.Encode(nil, plain) }},
		{Name: "snappy, Java's framing", Codec: record.CodecSnappy, Pack: java(32 << 10)},
		{Name: "snappy, Java's framing, small blocks", Codec: record.CodecSnappy, Pack: java(1 << 10)},
		{Name: "snappy, Java's framing, one block", Codec: record.CodecSnappy, Pack: java(1 << 30)},
		{Name: "snappy, two streams in Java's framing", Codec: record.CodecSnappy, Rare: true,
			Pack: compressInHalves(java(32 << 10))},
	}
}

func zstdForms() []Form {
	// whole writes the content size into the frame header. stream omits it, like libzstd's streaming API, which
	// librdkafka and the Java client use.
	whole := func(options ...zstd.EOption) func(plain []byte) []byte {
		return func(plain []byte) []byte {
			return must(zstd.NewWriter(nil, append(options, zstd.WithEncoderConcurrency(1), zstd.WithZeroFrames(true))...)).EncodeAll(plain, nil)
		}
	}
	stream := func(options ...zstd.EOption) func(plain []byte) []byte {
		return func(plain []byte) []byte {
			var out bytes.Buffer
			w := must(zstd.NewWriter(&out, append(options, zstd.WithEncoderConcurrency(1), zstd.WithZeroFrames(true))...))
			must(w.Write(plain[:len(plain)/2]))
			must(0, w.Flush()) // Without the flush, a short input would be compressed as a whole, with its size.
			must(w.Write(plain[len(plain)/2:]))
			must(0, w.Close())
			return out.Bytes()
		}
	}
	plain, sum := zstd.WithEncoderCRC(false), zstd.WithEncoderCRC(true)
	skipped := append([]byte{0x50, 0x2a, 0x4d, 0x18, 3, 0, 0, 0}, "abc"...)
	return []Form{
		{Name: "zstd with its size", Codec: record.CodecZstd, Pack: whole(plain)},
		{Name: "zstd with its size and a checksum", Codec: record.CodecZstd, Pack: whole(sum)},
		{Name: "zstd in one segment", Codec: record.CodecZstd, Pack: whole(plain, zstd.WithSingleSegment(true))},
		{Name: "zstd without its size", Codec: record.CodecZstd, Pack: stream(plain)},
		{Name: "zstd without its size, with a checksum", Codec: record.CodecZstd, Pack: stream(sum)},
		{Name: "zstd without its size, best", Codec: record.CodecZstd, Pack: stream(plain, zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithWindowSize(8<<20))},
		{Name: "zstd without its size, small window", Codec: record.CodecZstd, Pack: stream(plain, zstd.WithWindowSize(zstd.MinWindowSize))},
		{Name: "zstd in two frames", Codec: record.CodecZstd, Pack: compressInHalves(whole(sum))},
		{Name: "zstd in two frames without their sizes", Codec: record.CodecZstd, Pack: compressInHalves(stream(sum))},
		{Name: "zstd behind a frame to be skipped", Codec: record.CodecZstd, Pack: func(plain []byte) []byte { return append(bytes.Clone(skipped), stream(sum)(plain)...) }},
	}
}
