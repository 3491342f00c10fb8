// Package compaction holds the in-memory state of one log compaction: the latest offset of each key, and the
// transactions that have been read.
package compaction

import (
	"math/bits"

	"github.com/cespare/xxhash/v2"

	"odradek/core/record"
)

// KeyMap holds the last offset of each key in 24 bytes: two hashes of it, with seeds that nobody knows, stand
// for the key. Two keys of a billion share them with a probability below 10⁻¹⁹.
type KeyMap struct {
	slots []keySlot
	left  int // how many more keys fit
	seeds [2]uint64
	hash  *xxhash.Digest
}

// keySlot is free if next is 0.
type keySlot struct {
	high, low uint64
	next      record.Offset // the one after the key's last
}

// KeySlotSize is the size of a slot in bytes.
const KeySlotSize = 24

// NewKeyMap returns a map of at most so many bytes that has room for so many keys, or as many as there can be.
func NewKeyMap(memory, keys int64, seeds [2]uint64) KeyMap {
	n := max(min(memory/KeySlotSize, keys+keys/8+1), 2)
	return KeyMap{slots: make([]keySlot, n), left: int(max(n*9/10, 1)), seeds: seeds, hash: xxhash.New()}
}

// KeySum stands for a key, and says where a record of it is.
type KeySum struct {
	high, low uint64
	At        record.Offset
}

func (m *KeyMap) Sum(key []byte, at record.Offset) KeySum {
	return KeySum{m.hashed(key, m.seeds[0]), m.hashed(key, m.seeds[1]), at}
}

func (m *KeyMap) hashed(key []byte, seed uint64) uint64 {
	m.hash.ResetWithSeed(seed)
	_, _ = m.hash.Write(key) // it never fails
	return m.hash.Sum64()
}

// Fetch reads the slots where keys belong, and returns something of them. Nearly each lies in memory that no
// cache has: asked for by a loop that does nothing else they come together, and who looks them up then need
// not wait for one after another.
func (m *KeyMap) Fetch(sums []KeySum) (any record.Offset) {
	for i := range sums {
		any |= m.slots[m.home(sums[i].high)].next
	}
	return any
}

// home is where a key belongs, if no other has come before it.
func (m *KeyMap) home(high uint64) uint64 {
	at, _ := bits.Mul64(high, uint64(len(m.slots)))
	return at
}

// find returns the slot of a key, or the free one where it belongs.
func (m *KeyMap) find(k *KeySum) *keySlot {
	for at := m.home(k.high); ; {
		if s := &m.slots[at]; s.next == 0 || s.high == k.high && s.low == k.low {
			return s
		}
		if at++; at == uint64(len(m.slots)) {
			at = 0
		}
	}
}

// Put enters a key's offset; false: the map is full.
func (m *KeyMap) Put(k *KeySum) bool {
	s := m.find(k)
	if s.next == 0 {
		if m.left == 0 {
			return false
		}
		m.left--
	}
	*s = keySlot{k.high, k.low, k.At + 1}
	return true
}

// Replaced reports whether a later record of the key is known.
func (m *KeyMap) Replaced(k *KeySum) bool { return m.find(k).next > k.At+1 }
