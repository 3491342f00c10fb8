package record

import "hash/crc32"

const (
	// cachedMost is how large a batch may be that a processor is expected to have in its cache.
	cachedMost = 64 << 10
	// checksumStep is below 4 032. From there on hash/crc32 reads three places far apart in turns,
	// which a processor does not fetch ahead: from memory that has a third of the rate.
	checksumStep = 7 * 504
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Checksum returns the CRC-32C of b.
func Checksum(b []byte) (crc uint32) {
	if len(b) > cachedMost {
		for ; len(b) > checksumStep; b = b[checksumStep:] {
			crc = crc32.Update(crc, castagnoli, b[:checksumStep])
		}
	}
	return crc32.Update(crc, castagnoli, b)
}
