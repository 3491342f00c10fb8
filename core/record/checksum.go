package record

import "hash/crc32"

const (
	// maxCachedBytes is the largest batch that is expected to be in the CPU cache.
	maxCachedBytes = 64 << 10
	// checksumStep must be below 4032. From that size on, hash/crc32 interleaves three distant streams, which defeats
	// prefetching and is three times slower for uncached data.
	checksumStep = 7 * 504
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Checksum returns the CRC-32C of b.
func Checksum(b []byte) (crc uint32) {
	if len(b) > maxCachedBytes {
		for ; len(b) > checksumStep; b = b[checksumStep:] {
			crc = crc32.Update(crc, castagnoli, b[:checksumStep])
		}
	}
	return crc32.Update(crc, castagnoli, b)
}
