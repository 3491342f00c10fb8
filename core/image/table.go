package image

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"odradek/core/record"
)

// buckets is the number of buckets of a table. A change copies one bucket, so 100 000 topics cost some 400 pointers a change.
const buckets = 256

// fewMost is how many entries a table holds in one sorted list: a change of brokers or features copies that and no buckets.
const fewMost = 16

// key is what a table is sorted and hashed by.
type key[K any] interface {
	comparable
	bucket() uint8
	compare(other K) int
}

type (
	nameKey string
	uuidKey record.UUID
	nodeKey record.NodeID
	// resourceKey names what a config belongs to.
	resourceKey struct {
		kind ResourceType
		name string
	}
	// credentialKey names a SCRAM credential.
	credentialKey struct {
		name      string
		mechanism int8
	}
)

func (k nameKey) bucket() uint8       { return uint8(xxhash.Sum64String(string(k))) }
func (k uuidKey) bucket() uint8       { return uint8(xxhash.Sum64(k[:])) }
func (k nodeKey) bucket() uint8       { return uint8(k) }
func (k resourceKey) bucket() uint8   { return nameKey(k.name).bucket() + uint8(k.kind) }
func (k credentialKey) bucket() uint8 { return nameKey(k.name).bucket() + uint8(k.mechanism) }

func (k nameKey) compare(o nameKey) int { return strings.Compare(string(k), string(o)) }
func (k uuidKey) compare(o uuidKey) int { return bytes.Compare(k[:], o[:]) }
func (k nodeKey) compare(o nodeKey) int { return cmp.Compare(k, o) }
func (k resourceKey) compare(o resourceKey) int {
	return cmp.Or(cmp.Compare(k.kind, o.kind), strings.Compare(k.name, o.name))
}
func (k credentialKey) compare(o credentialKey) int {
	return cmp.Or(strings.Compare(k.name, o.name), cmp.Compare(k.mechanism, o.mechanism))
}

type pair[K, V any] struct {
	key   K
	value V
}

// table is a persistent map: a copy of it is a snapshot, and who changes one says through an owner which parts of it nobody else sees
// yet. Invariants: up to fewMost entries are in few, more in buckets; each list is sorted by key; an empty one is nil; a table without
// entries is the zero table, so that equal tables are deeply equal.
//
// Do not give table methods. The compiler would instantiate all of them again in every package that mentions an Image,
// whereas it instantiates a function only where it is called.
type table[K key[K], V any] struct {
	few []pair[K, V]
	top *[buckets][]pair[K, V] // nil: there are few
	n   int
}

// owner remembers what of a table was copied since the last snapshot. Its zero value owns nothing.
type owner struct {
	top     bool // or few
	buckets [buckets / 64]uint64
}

func find[K key[K], V any](bucket []pair[K, V], k K) (int, bool) {
	return slices.BinarySearchFunc(bucket, k, func(p pair[K, V], k K) int { return p.key.compare(k) })
}

// sameTable reports whether two tables are copies of one that nobody has changed since.
func sameTable[K key[K], V any](t, other *table[K, V]) bool {
	return t.n == other.n && t.top == other.top && (len(t.few) == 0 || len(other.few) == len(t.few) && &t.few[0] == &other.few[0])
}

func lookup[K key[K], V any](t *table[K, V], k K) (value V, ok bool) {
	bucket := t.few
	if t.top != nil {
		bucket = t.top[k.bucket()]
	}
	if len(bucket) <= fewMost { // in a short list, testing for equality is faster than a binary search
		for i := range bucket {
			if bucket[i].key == k {
				return bucket[i].value, true
			}
		}
		return value, false
	}
	i, ok := find(bucket, k)
	if ok {
		value = bucket[i].value
	}
	return value, ok
}

// ownBucket makes the list that k belongs to writable and returns it.
func ownBucket[K key[K], V any](t *table[K, V], o *owner, k K) *[]pair[K, V] {
	if t.top == nil {
		if !o.top {
			t.few, *o = slices.Clone(t.few), owner{top: true}
		}
		return &t.few
	}
	if !o.top {
		top := *t.top
		t.top, *o = &top, owner{top: true}
	}
	i := k.bucket()
	if word, bit := i/64, uint64(1)<<(i%64); o.buckets[word]&bit == 0 {
		t.top[i] = slices.Clone(t.top[i])
		o.buckets[word] |= bit
	}
	return &t.top[i]
}

func put[K key[K], V any](t *table[K, V], o *owner, k K, v V) {
	bucket := ownBucket(t, o, k)
	i, found := find(*bucket, k)
	if found {
		(*bucket)[i].value = v
		return
	}
	if t.top == nil && t.n == fewMost {
		spread(t, o)
		bucket = &t.top[k.bucket()]
		i, _ = find(*bucket, k)
	}
	*bucket = slices.Insert(*bucket, i, pair[K, V]{k, v})
	t.n++
}

// spread makes buckets of few, all of them writable.
func spread[K key[K], V any](t *table[K, V], o *owner) {
	top := new([buckets][]pair[K, V])
	for _, p := range t.few {
		i := p.key.bucket()
		top[i] = append(top[i], p)
	}
	t.few, t.top, o.top = nil, top, true
	for i := range o.buckets {
		o.buckets[i] = ^uint64(0)
	}
}

// remove says whether k was there.
func remove[K key[K], V any](t *table[K, V], o *owner, k K) bool {
	if _, found := lookup(t, k); !found {
		return false
	}
	bucket := ownBucket(t, o, k)
	i, _ := find(*bucket, k)
	*bucket = slices.Delete(*bucket, i, i+1)
	if len(*bucket) == 0 {
		*bucket = nil
	}
	if t.n--; t.n == 0 {
		*t = table[K, V]{}
	} else if t.top != nil && t.n == fewMost {
		t.few, t.top = sortedPairs(t), nil
	}
	return true
}

// sortedPairs returns the entries in ascending order of their keys. It merges the buckets, which are sorted. With
// slices.SortFunc, each package that iterates over a table would compile its own copy of the sorting algorithm.
func sortedPairs[K key[K], V any](t *table[K, V]) []pair[K, V] {
	if t.top == nil {
		return t.few
	}
	both := make([]pair[K, V], 2*t.n)
	from, to := both[:t.n:t.n], both[t.n:]
	var starts [buckets + 1]int // of the sorted runs in from
	runs := 0
	for _, bucket := range t.top {
		if len(bucket) > 0 {
			starts[runs+1] = starts[runs] + copy(from[starts[runs]:], bucket)
			runs++
		}
	}
	for width := 1; width < runs; width *= 2 {
		for i := 0; i < runs; i += 2 * width {
			start, middle, end := starts[i], starts[min(i+width, runs)], starts[min(i+2*width, runs)]
			mergePairs(to[start:end], from[start:middle], from[middle:end])
		}
		from, to = to, from
	}
	return from
}

// mergePairs fills merged with the entries of two sorted lists.
func mergePairs[K key[K], V any](merged, a, b []pair[K, V]) {
	for i := range merged {
		if len(b) == 0 || len(a) > 0 && a[0].key.compare(b[0].key) <= 0 {
			merged[i], a = a[0], a[1:]
		} else {
			merged[i], b = b[0], b[1:]
		}
	}
}

// entriesOf yields the entries by rising key. Meanwhile none may come or go.
func entriesOf[K key[K], V any](t *table[K, V]) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		for _, p := range sortedPairs(t) {
			if !yield(p.key, p.value) {
				return
			}
		}
	}
}
