package frames

import (
	"bytes"
	"encoding/binary"
	"math/bits"

	"github.com/pierrec/lz4/v4"

	"odradek/core/record"
)

func lz4Forms() []Form {
	pack := func(options ...lz4.Option) func(plain []byte) []byte {
		return func(plain []byte) []byte {
			var out bytes.Buffer
			w := lz4.NewWriter(&out)
			must(0, w.Apply(append([]lz4.Option{lz4.ConcurrencyOption(1), lz4.ChecksumOption(false)}, options...)...))
			must(w.Write(plain))
			must(0, w.Close())
			return out.Bytes()
		}
	}
	small, large := lz4.BlockSizeOption(lz4.Block64Kb), lz4.BlockSizeOption(lz4.Block4Mb)
	sums := []lz4.Option{lz4.ChecksumOption(true), lz4.BlockChecksumOption(true)}
	sized := func(plain []byte) []byte { return pack(small, lz4.SizeOption(uint64(len(plain))))(plain) }
	return []Form{
		{Name: "lz4, blocks of 64 KiB", Codec: record.CodecLZ4, Pack: pack(small)},
		{Name: "lz4, blocks of 4 MiB", Codec: record.CodecLZ4, Pack: pack(large)},
		{Name: "lz4, best", Codec: record.CodecLZ4, Pack: pack(small, lz4.CompressionLevelOption(lz4.Level9))},
		{Name: "lz4 with a checksum", Codec: record.CodecLZ4, Pack: pack(large, sums[0])},
		{Name: "lz4 with checksums of blocks", Codec: record.CodecLZ4, Pack: pack(small, sums[1])},
		{Name: "lz4 with all checksums", Codec: record.CodecLZ4, Pack: pack(append(sums, small)...)},
		{Name: "lz4 with its size", Codec: record.CodecLZ4, Pack: sized},
		{Name: "lz4, dependent blocks", Codec: record.CodecLZ4, Refused: true,
			Pack: func(plain []byte) []byte { return markBlocksDependent(pack(small)(plain)) }},
		{Name: "lz4, dependent blocks, with its size", Codec: record.CodecLZ4, Refused: true,
			Pack: func(plain []byte) []byte { return markBlocksDependent(sized(plain)) }},
		{Name: "lz4 in two frames", Codec: record.CodecLZ4, Refused: true, Pack: compressInHalves(pack(small))},
		{Name: "lz4 of before frames", Codec: record.CodecLZ4, Refused: true, Pack: pack(lz4.LegacyOption(true))},
	}
}

// markBlocksDependent clears the block independence flag of an LZ4 frame. The blocks remain independent, which does not
// matter, because readers only check the flag.
func markBlocksDependent(frame []byte) []byte {
	const flags, independent, hasSize = 4, 1 << 5, 1 << 3
	frame[flags] &^= independent
	end := flags + 2
	if frame[flags]&hasSize != 0 {
		end += 8
	}
	frame[end] = byte(shortXXH32(frame[flags:end]) >> 8)
	return frame
}

// shortXXH32 returns the XXH32 checksum, with seed 0, of fewer than 16 bytes.
func shortXXH32(p []byte) uint32 {
	const p1, p2, p3, p4, p5 = 2654435761, 2246822519, 3266489917, 668265263, 374761393
	h := uint32(p5 + len(p))
	for ; len(p) >= 4; p = p[4:] {
		h = bits.RotateLeft32(h+binary.LittleEndian.Uint32(p)*p3, 17) * p4
	}
	for _, b := range p {
		h = bits.RotateLeft32(h+uint32(b)*p5, 11) * p1
	}
	h = (h ^ h>>15) * p2
	h = (h ^ h>>13) * p3
	return h ^ h>>16
}
