package record

import (
	"hash/crc32"
	"testing"
)

func TestChecksumInSteps(t *testing.T) {
	data := make([]byte, 1<<20)
	for i := range data {
		data[i] = byte(i % 251)
	}
	whole := (maxCachedBytes/checksumStep + 1) * checksumStep
	for _, size := range []int{0, 1, maxCachedBytes, maxCachedBytes + 1, whole - 1, whole, whole + 1, len(data)} {
		if got, want := Checksum(data[:size]), crc32.Checksum(data[:size], castagnoli); got != want {
			t.Errorf("%d bytes: %08x, want %08x", size, got, want)
		}
	}
}

// BenchmarkChecksum reads 1 MiB batches from a buffer that is larger than the CPU cache.
func BenchmarkChecksum(b *testing.B) {
	const batch, batches = 1 << 20, 256
	data := make([]byte, batches*batch)
	for i := range data {
		data[i] = byte(i)
	}
	run := func(name string, sum func([]byte) uint32) {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(batch)
			for i := 0; b.Loop(); i++ {
				sum(data[i%batches*batch:][:batch])
			}
		})
	}
	run("in steps", Checksum)
	run("at once", func(p []byte) uint32 { return crc32.Checksum(p, castagnoli) })
}
