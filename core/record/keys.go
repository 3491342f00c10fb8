package record

import "fmt"

// KeyIter iterates over the keys of a batch's records and skips their values:
//
//	it := Keys(raw, b.Count)
//	for it.Next() {
//		use(it.Key)
//	}
//	err := it.Err()
type KeyIter struct {
	OffsetDelta    int32
	TimestampDelta int64
	Key            []byte // nil for a null key; aliases the input
	HasValue       bool
	Start, End     int // the position of the record in the input

	raw   []byte
	left  int32
	fault string
}

// Keys returns an iterator over count uncompressed records.
func Keys(raw []byte, count int32) KeyIter { return KeyIter{raw: raw, left: count} }

// Next advances to the next record and reports whether there is one.
func (it *KeyIter) Next() bool {
	if it.left <= 0 || it.fault != "" {
		if it.left == 0 && it.End != len(it.raw) && it.fault == "" {
			it.fault = "extra bytes follow the last record"
		}
		return false
	}
	c, end, fault := openRecord(it.raw, it.End)
	if fault != "" {
		it.fault = fault
		return false
	}
	it.TimestampDelta, it.OffsetDelta = c.varlong(), c.varint()
	it.Key = c.bytes()
	if n := c.varint(); c.bad || n < -1 || int(n) > end-c.pos {
		it.fault = "a field is malformed or longer than the record"
		return false
	} else {
		it.HasValue = n >= 0
	}
	it.Start, it.End = it.End, end
	it.left--
	return true
}

// Err returns the error that stopped the iteration, if any.
func (it *KeyIter) Err() error {
	if it.fault == "" {
		return nil
	}
	return fmt.Errorf("%w: cannot parse the record at byte %d: %s", ErrRecord, it.End, it.fault)
}
