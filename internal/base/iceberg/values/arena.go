package values

import (
	"bytes"
	"errors"
)

const (
	// maxRowBytes limits what decoding adds to the memory of one record.
	maxRowBytes = 64 << 20
	valueBytes  = 64
	slabItems   = 4096
	slabBytes   = 4096
)

// ErrTooLarge means that a record needs too much memory as a row.
var ErrTooLarge = errors.New("the value expands to more than 64 MiB, or a million fields and elements")

// Arena provides the memory for the values of one row. The zero Arena is ready to use.
type Arena struct {
	// Lossy is set if the values do not hold everything that the record does.
	Lossy bool
	// Lost is set if a value could not be converted at all, and is null instead.
	Lost bool
	// Respelled is set if a time was infinite, or not in the format of RFC 3339. Earlier releases stored null for it.
	Respelled bool

	items []Value
	bytes []byte
	spent int64
}

// Reset starts the next row, and invalidates all values.
func (a *Arena) Reset() {
	clear(a.items)
	*a = Arena{items: a.items[:0], bytes: a.bytes[:0]}
}

// Reserve counts values against the limit of the row. Call it before you allocate them.
func (a *Arena) Reserve(count int64) error {
	a.spent += int64(min(uint64(count), maxRowBytes)) * valueBytes
	if a.spent > maxRowBytes {
		return ErrTooLarge
	}
	return nil
}

// Text returns a string that is not part of the payload, and counts it for the next Reserve.
func (a *Arena) Text(text []byte) Value {
	a.spent += int64(len(text))
	return Bytes(text)
}

// String is like Text, but copies the string.
func (a *Arena) String(text string) Value { return a.Text(append(a.buffer(len(text)), text...)) }

// Extend appends null values to items, which is nil or an earlier result.
func (a *Arena) Extend(items []Value, count int) []Value {
	length := len(items) + count
	if length <= cap(items) {
		return items[:length]
	}
	size := max(length, 2*len(items))
	if size > slabItems {
		return append(items, make([]Value, count)...)
	}
	if len(a.items)+size > cap(a.items) {
		a.items = make([]Value, 0, max(size, min(2*cap(a.items)+32, 4*slabItems)))
	}
	start := len(a.items)
	a.items = a.items[:start+size]
	copy(a.items[start:], items)
	return a.items[start : start+length : start+size]
}

func (a *Arena) buffer(size int) []byte {
	if size > slabBytes {
		return make([]byte, 0, size)
	}
	if len(a.bytes)+size > cap(a.bytes) {
		a.bytes = make([]byte, 0, slabBytes)
	}
	start := len(a.bytes)
	a.bytes = a.bytes[:start+size]
	return a.bytes[start : start : start+size]
}

// Map returns a map of alternating keys and values. A repeated key, which some engines cannot read, keeps its first
// position and its last value.
func (a *Arena) Map(items []Value) Value {
	if len(items) <= 32 && distinctKeys(items) {
		return Nested(items)
	}
	type key struct {
		number int64
		text   string
	}
	positions, kept := map[key]int{}, items[:0]
	for i := 0; i < len(items); i += 2 {
		k := key{items[i].Int, string(items[i].Bytes)}
		if at, repeated := positions[k]; repeated {
			kept[at+1], a.Lossy = items[i+1], true
		} else {
			positions[k], kept = len(kept), append(kept, items[i], items[i+1])
		}
	}
	return Nested(kept)
}

func distinctKeys(items []Value) bool {
	for i := 2; i < len(items); i += 2 {
		for j := 0; j < i; j += 2 {
			if items[i].Int == items[j].Int && bytes.Equal(items[i].Bytes, items[j].Bytes) {
				return false
			}
		}
	}
	return true
}
