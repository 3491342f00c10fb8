// Package frames compresses data in every variant of Kafka's four codecs that clients send. It also has variants that
// Apache Kafka's clients cannot read, which a broker must reject. Tests of decompression use it; start with Forms.
package frames

import (
	"bytes"
	"fmt"
	"math/rand/v2"

	"odradek/core/record"
)

// Form is one variant of a codec.
type Form struct {
	Name    string
	Codec   record.CodecID
	Refused bool // Apache Kafka's clients cannot decompress it completely.
	Rare    bool // Apache Kafka's clients read it, but librdkafka or franz-go do not. No client writes it.
	Pack    func(plain []byte) []byte
}

// Forms returns all variants.
func Forms() []Form {
	var all []Form
	all = append(all, gzipForms()...)
	all = append(all, snappyForms()...)
	all = append(all, lz4Forms()...)
	return append(all, zstdForms()...)
}

// Batch returns a compressed record batch as a producer sends it, with one keyless record per value.
func (f *Form) Batch(at record.UnixMillis, values ...[]byte) []byte {
	var b record.Builder
	b.Reset(record.PlainSpec(record.Attributes(f.Codec)))
	for _, v := range values {
		b.Append(at, nil, v, nil)
	}
	built, err := b.Build(packer{f})
	if err != nil {
		panic(err) // packer.Compress never fails.
	}
	return built.Data
}

// packer makes record.Builder compress with a Form.
type packer struct{ f *Form }

func (p packer) Compress(dst, src []byte, _ record.CodecID, _ int) ([]byte, error) {
	return append(dst, p.f.Pack(src)...), nil
}

func (p packer) Decompress(dst, _ []byte, id record.CodecID, _ int) ([]byte, error) {
	return dst, fmt.Errorf("%v is packed here, not unpacked", id)
}

// Content is test data to compress.
type Content struct {
	Name  string
	Plain []byte
}

// Contents returns incompressible data, log lines, and a repeated letter that compresses 1000:1. The sizes lie around
// the block boundaries of the codecs, up to the largest value that fits the default max.message.bytes.
func Contents() []Content {
	const largest = 1048588 - record.HeaderSize - 1024 // 1024 bytes are left for the framing.
	noise := make([]byte, largest)
	r := rand.New(rand.NewPCG(1, 2))
	for i := range noise {
		noise[i] = byte(r.Uint32())
	}
	var log []byte
	for i := 0; len(log) < 2*largest; i++ {
		log = fmt.Appendf(log, "2026-01-31T12:00:%02d GET /articles/%d 200 %d\n", i%60, r.IntN(1000), r.IntN(100_000))
	}
	var out []Content
	for _, size := range []int{1, 100, 16<<10 + 1, 64<<10 + 1, 128 << 10, 128<<10 + 1, largest} {
		out = append(out, Content{fmt.Sprintf("%d bytes of noise", size), noise[:size]}, Content{fmt.Sprintf("%d bytes of a log", size), log[:size]},
			Content{fmt.Sprintf("one letter %d times", size), bytes.Repeat([]byte("a"), size)})
	}
	return append(out, Content{fmt.Sprintf("%d bytes of a log", len(log)), log}, Content{"one letter 4 million times", bytes.Repeat([]byte("a"), 4_000_000)})
}

// compressInHalves compresses the two halves of the input separately and concatenates the results.
func compressInHalves(pack func(plain []byte) []byte) func(plain []byte) []byte {
	return func(plain []byte) []byte {
		middle := (len(plain) + 1) / 2
		return append(pack(plain[:middle]), pack(plain[middle:])...)
	}
}
