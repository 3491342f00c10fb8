package largecluster

import (
	"bytes"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// sharedMemory keeps one copy of the metadata batches and snapshots that many nodes store.
type sharedMemory map[uint64][]byte

// intern returns a slice with the same content as data. Callers must not modify it.
func (s sharedMemory) intern(data []byte) []byte {
	sum := xxhash.Sum64(data)
	if !bytes.Equal(s[sum], data) {
		s[sum] = slices.Clone(data)
	}
	return s[sum]
}
