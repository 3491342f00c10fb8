// Package compaction holds the in-memory state of one log compaction: the latest offset of each key, and the
// transactions that have been read. Start reading at KeyMap.
package compaction

import (
	"math/bits"

	"github.com/cespare/xxhash/v2"

	"odradek/core/record"
)

// KeyMap stores the last offset of each key in 24 bytes. A key is represented by two 64-bit hashes with secret seeds.
// Among a billion keys, the probability of a collision is below 10⁻¹⁹.
type KeyMap struct {
	slots        []keySlot
	capacityLeft int // remaining capacity in keys
	seeds        [2]uint64
	hash         *xxhash.Digest
}

// keySlot is an entry of the hash table. It is free if next is 0.
type keySlot struct {
	high, low uint64
	next      record.Offset // the key's last offset plus one
}

// KeySlotSize is the size of a slot in bytes.
const KeySlotSize = 24

// NewKeyMap returns a map with capacity for the given number of keys, or for as many as fit in memory bytes.
func NewKeyMap(memory, keys int64, seeds [2]uint64) KeyMap {
	n := max(min(memory/KeySlotSize, keys+keys/8+1), 2)
	return KeyMap{slots: make([]keySlot, n), capacityLeft: int(max(n*9/10, 1)), seeds: seeds, hash: xxhash.New()}
}

// KeySum holds the hashes of a key and the offset of one record with that key.
type KeySum struct {
	high, low uint64
	At        record.Offset
}

func (m *KeyMap) Sum(key []byte, at record.Offset) KeySum {
	return KeySum{m.hashed(key, m.seeds[0]), m.hashed(key, m.seeds[1]), at}
}

func (m *KeyMap) hashed(key []byte, seed uint64) uint64 {
	m.hash.ResetWithSeed(seed)
	_, _ = m.hash.Write(key) // Write cannot fail.
	return m.hash.Sum64()
}

// Fetch prefetches the slots of the given keys. Almost every slot is a cache miss, and a tight loop lets the CPU
// overlap those misses, so that later lookups need not wait for them one by one. The result only keeps the compiler
// from removing the loads.
func (m *KeyMap) Fetch(sums []KeySum) (any record.Offset) {
	for i := range sums {
		any |= m.slots[m.startSlot(sums[i].high)].next
	}
	return any
}

// startSlot returns the slot at which the probe sequence for a hash starts.
func (m *KeyMap) startSlot(high uint64) uint64 {
	at, _ := bits.Mul64(high, uint64(len(m.slots)))
	return at
}

// find returns the key's slot, or the free slot in which to insert the key.
func (m *KeyMap) find(k *KeySum) *keySlot {
	for at := m.startSlot(k.high); ; {
		if s := &m.slots[at]; s.next == 0 || s.high == k.high && s.low == k.low {
			return s
		}
		if at++; at == uint64(len(m.slots)) {
			at = 0
		}
	}
}

// Put records a key's offset. It returns false if the map is full.
func (m *KeyMap) Put(k *KeySum) bool {
	s := m.find(k)
	if s.next == 0 {
		if m.capacityLeft == 0 {
			return false
		}
		m.capacityLeft--
	}
	*s = keySlot{k.high, k.low, k.At + 1}
	return true
}

// Replaced reports whether a later record of the key is known.
func (m *KeyMap) Replaced(k *KeySum) bool { return m.find(k).next > k.At+1 }
