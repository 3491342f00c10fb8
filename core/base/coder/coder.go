// Package coder reads and writes stored records in Kafka's flexible encoding. One method for each
// field type does both, so a record states its layout once.
package coder

import (
	"encoding/binary"
	"fmt"

	"odradek/core/record"
)

// maxString is the longest string that Kafka reads, in bytes.
const maxString = 0x7fff

// Format holds what differs between families of records.
type Format struct {
	Malformed   error // wrapped by the errors for invalid bytes
	Unsupported error // wrapped by the errors of Lacks
	// Lenient accepts what existing group logs may hold: tags in any order or repeated, unread
	// bytes inside a tag, null in place of an empty value, and strings of any length.
	Lenient bool
}

// Reader returns a Coder that reads b.
func (f *Format) Reader(b []byte) *Coder { return &Coder{format: f, buf: b} }

// Writer returns a Coder that appends to dst.
func (f *Format) Writer(dst []byte) *Coder { return &Coder{format: f, writing: true, buf: dst} }

// Coder reads or writes the fields of one record. A size is an unsigned varint of the size plus
// one, 0 means null, and each struct ends with its tagged fields. After the first error, reads
// return nothing. A writer never stores to a field, because other goroutines may be reading it.
type Coder struct {
	format  *Format
	writing bool
	buf     []byte // writing: what is written; reading: what is to be read
	pos     int    // reading: the next byte
	err     error
	omit    bool   // writing a tag: its value is the default, leave it out
	scratch []byte // writing: the value of one tag
}

// Err returns the first error.
func (c *Coder) Err() error { return c.err }

// Written returns the writer's buffer.
func (c *Coder) Written() []byte { return c.buf }

// Finish returns the reader's first error. Unread bytes are an error too.
func (c *Coder) Finish() error {
	if c.pos != len(c.buf) {
		c.fail(c.format.Malformed, "the record has %d extra bytes after its last field", len(c.buf)-c.pos)
	}
	return c.err
}

// Unread returns the number of bytes that a reader has left.
func (c *Coder) Unread() int { return len(c.buf) - c.pos }

// OmitIf leaves out the tagged field that is being written if it has its default value.
func (c *Coder) OmitIf(isDefault bool) { c.omit = isDefault }

func (c *Coder) fail(kind error, format string, args ...any) {
	if c.err == nil {
		c.err = fmt.Errorf("%w: %s", kind, fmt.Sprintf(format, args...))
	}
}

// take returns the next n bytes to be read, or nil.
func (c *Coder) take(n int) []byte {
	if c.err != nil {
		return nil
	}
	if n < 0 || n > len(c.buf)-c.pos {
		c.fail(c.format.Malformed, "the record is truncated: a field needs %d bytes at position %d, but only %d "+
			"remain", n, c.pos, len(c.buf)-c.pos)
		return nil
	}
	b := c.buf[c.pos : c.pos+n]
	c.pos += n
	return b
}

func (c *Coder) uint8(v *uint8) {
	if c.writing {
		c.buf = append(c.buf, *v)
	} else if b := c.take(1); b != nil {
		*v = b[0]
	}
}

// Uint16 codes an unsigned 16-bit integer.
func (c *Coder) Uint16(v *uint16) {
	if c.writing {
		c.buf = binary.BigEndian.AppendUint16(c.buf, *v)
	} else if b := c.take(2); b != nil {
		*v = binary.BigEndian.Uint16(b)
	}
}

func (c *Coder) uint32(v *uint32) {
	if c.writing {
		c.buf = binary.BigEndian.AppendUint32(c.buf, *v)
	} else if b := c.take(4); b != nil {
		*v = binary.BigEndian.Uint32(b)
	}
}

// Uint64 codes an unsigned 64-bit integer.
func (c *Coder) Uint64(v *uint64) {
	if c.writing {
		c.buf = binary.BigEndian.AppendUint64(c.buf, *v)
	} else if b := c.take(8); b != nil {
		*v = binary.BigEndian.Uint64(b)
	}
}

// set stores a decoded value. It does nothing while the Coder writes.
func set[T any](c *Coder, field *T, decoded T) {
	if !c.writing {
		*field = decoded
	}
}

// Bool codes a boolean.
func (c *Coder) Bool(v *bool) {
	var b uint8
	if *v {
		b = 1
	}
	c.uint8(&b)
	set(c, v, b != 0)
}

// Int8 codes an 8-bit integer.
func (c *Coder) Int8(v *int8) { u := uint8(*v); c.uint8(&u); set(c, v, int8(u)) }

// Int16 codes a 16-bit integer.
func (c *Coder) Int16(v *int16) { u := uint16(*v); c.Uint16(&u); set(c, v, int16(u)) }

// Int32 codes a 32-bit integer of any defined type.
func Int32[T ~int32](c *Coder, v *T) { u := uint32(*v); c.uint32(&u); set(c, v, T(u)) }

// Int64 codes a 64-bit integer of any defined type.
func Int64[T ~int64](c *Coder, v *T) { u := uint64(*v); c.Uint64(&u); set(c, v, T(u)) }

// UUID codes a UUID.
func (c *Coder) UUID(v *record.UUID) {
	if c.writing {
		c.buf = append(c.buf, v[:]...)
	} else if b := c.take(len(v)); b != nil {
		copy(v[:], b)
	}
}

// Uvarint codes an unsigned LEB128 number of at most 32 bits.
func (c *Coder) Uvarint(v *uint32) {
	if c.writing {
		c.buf = binary.AppendUvarint(c.buf, uint64(*v))
		return
	}
	if c.err != nil {
		return
	}
	u, n := binary.Uvarint(c.buf[c.pos:])
	if n <= 0 || n > 5 || u > 1<<32-1 || c.format.Lenient && u > 1<<31-1 {
		c.fail(c.format.Malformed, "invalid 32-bit varint at position %d", c.pos)
		return
	}
	c.pos += n
	*v = uint32(u)
}

// length codes a length as Kafka's flexible versions do, plus one; −1 stands for null. elem is the
// least number of bytes that one element takes, so that a length is refused before memory is taken
// for it.
func (c *Coder) length(n int, elem int) int {
	u := uint32(n + 1)
	c.Uvarint(&u)
	if c.writing {
		return n
	}
	if c.err == nil && int64(u)-1 > int64((len(c.buf)-c.pos)/elem) {
		c.fail(c.format.Malformed, "the field length %d at position %d exceeds the size of the record", u, c.pos)
	}
	if c.err != nil {
		return 0
	}
	return int(u) - 1
}

// notNull is length for what may not be null.
func (c *Coder) notNull(n int, elem int) int {
	if n = c.length(n, elem); n < 0 {
		if !c.format.Lenient {
			c.fail(c.format.Malformed, "the record has an unexpected null value at position %d", c.pos)
		}
		return 0
	}
	return n
}

func (c *Coder) text(n int, s string) string {
	if n > maxString && !c.format.Lenient {
		c.fail(c.format.Malformed, "a string of %d bytes exceeds the maximum length", n)
		return ""
	}
	if c.writing {
		c.buf = append(c.buf, s...)
		return s
	}
	return string(c.take(n))
}

// String codes a string that is not nullable.
func (c *Coder) String(s *string) { set(c, s, c.text(c.notNull(len(*s), 1), *s)) }

// NullString codes a string that may be null, which is nil.
func (c *Coder) NullString(s **string) {
	n := -1
	var text string
	if *s != nil {
		n, text = len(**s), **s
	}
	if n = c.length(n, 1); n < 0 {
		set(c, s, nil)
		return
	}
	text = c.text(n, text)
	if !c.writing {
		*s = &text
	}
}

// Bytes codes a byte string; what is read is a copy.
func (c *Coder) Bytes(b *[]byte) {
	n := c.notNull(len(*b), 1)
	if c.writing {
		c.buf = append(c.buf, *b...)
	} else {
		*b = append([]byte(nil), c.take(n)...)
	}
}

// SharedBytes is Bytes, except that the result aliases the input.
func (c *Coder) SharedBytes(b *[]byte) {
	if c.writing {
		c.Bytes(b)
	} else {
		*b = c.take(c.notNull(0, 1))
	}
}

// KeyString codes a string with a 16-bit length, because record keys are not flexible.
func (c *Coder) KeyString(s *string) {
	n := int16(len(*s))
	if c.Int16(&n); c.writing {
		c.buf = append(c.buf, *s...)
	} else {
		*s = string(c.take(int(n)))
	}
}

// NullStruct codes a tagged struct that may be null, which is nil.
func NullStruct[T any](c *Coder, v **T, code func(v *T, c *Coder)) {
	var present uint32
	if *v != nil {
		present = 1
	}
	if c.Uvarint(&present); !c.writing {
		if *v = nil; present != 0 {
			*v = new(T)
		}
	}
	if *v != nil {
		code(*v, c)
	}
}

// Array codes an array that is never null; read empty it is nil. elem is the least size of an
// element in bytes.
func Array[T any](c *Coder, s *[]T, elem int, code func(c *Coder, v *T)) {
	n := c.notNull(len(*s), elem)
	if !c.writing {
		*s = nil
		if n > 0 {
			*s = make([]T, n)
		}
	}
	for i := 0; i < n && c.err == nil; i++ {
		code(c, &(*s)[i])
	}
}

// NullArray codes an array where nil, null and empty differ: nil is null.
func NullArray[T any](c *Coder, s *[]T, elem int, code func(c *Coder, v *T)) {
	n := -1
	if *s != nil {
		n = len(*s)
	}
	n = c.length(n, elem)
	if !c.writing {
		*s = nil
		if n >= 0 {
			*s = make([]T, n)
		}
	}
	for i := 0; i < n && c.err == nil; i++ {
		code(c, &(*s)[i])
	}
}

// Nodes codes an array of node IDs.
func (c *Coder) Nodes(s *[]record.NodeID) { Array(c, s, 4, Int32[record.NodeID]) }

// UUIDs codes an array of UUIDs.
func (c *Coder) UUIDs(s *[]record.UUID) { Array(c, s, 16, (*Coder).UUID) }

// Strings codes an array of strings.
func (c *Coder) Strings(s *[]string) { Array(c, s, 1, (*Coder).String) }

// OptNodes codes a tagged array of node IDs that is omitted if nil.
func (c *Coder) OptNodes(s *[]record.NodeID) {
	c.omit = *s == nil
	NullArray(c, s, 4, Int32[record.NodeID])
}

// OptUUIDs codes a tagged array of UUIDs that is omitted if nil.
func (c *Coder) OptUUIDs(s *[]record.UUID) {
	c.omit = *s == nil
	NullArray(c, s, 16, (*Coder).UUID)
}

// OptString codes a tagged string that is omitted if nil.
func (c *Coder) OptString(s **string) { c.omit = *s == nil; c.NullString(s) }

// OptInt8 codes a tagged integer that is omitted if it equals def.
func (c *Coder) OptInt8(v *int8, def int8) {
	c.omit = *v == def
	c.Int8(v)
}

// Lacks is called for a field that the version does not have: writing anything but its default
// would lose it.
func (c *Coder) Lacks(differs bool, field string) {
	if c.writing && differs {
		c.fail(c.format.Unsupported, "this version of the record format does not support the field %s", field)
	}
}

// End codes the trailer of a struct that has no tagged fields.
func (c *Coder) End() { c.Tags(0, nil) }

// EndUnchecked is End for the outermost struct of a record whose trailer a reader does not look at.
func (c *Coder) EndUnchecked() {
	if c.writing {
		c.End()
	}
}

// Reading reports whether the Coder reads.
func (c *Coder) Reading() bool { return !c.writing }

// Tags codes the trailer of a struct with tags 0 to count−1. code codes the value of one tag and,
// writing, calls OmitIf where it is the default; it returns false for a tag that this version of
// the record lacks, which is an error where such a tag is read. Tags from count on are unknown to
// all versions and skipped.
func (c *Coder) Tags(count uint32, code func(tag uint32) bool) { c.trailer(count, false, code) }

// OwnTag is a tag that Kafka's records do not have: its readers skip it.
const OwnTag = 10_000

// TagsAndOwn is Tags for a struct that also has OwnTag.
func (c *Coder) TagsAndOwn(count uint32, code func(tag uint32) bool) { c.trailer(count, true, code) }

// trailer codes tags, and OwnTag behind them if own says so.
func (c *Coder) trailer(count uint32, own bool, code func(tag uint32) bool) {
	if !c.writing {
		c.readTags(count, own, code)
		return
	}
	// The trailer begins with the number of tags: their values are collected first.
	outer, scratch, omit, written := c.buf, c.scratch, c.omit, uint32(0)
	c.scratch = nil // a tagged struct has a trailer of its own
	var all []byte
	for tag := uint32(0); tag <= count; tag++ {
		if tag == count {
			if !own {
				break
			}
			tag = OwnTag
		}
		c.buf, c.omit = scratch[:0], false
		present := code(tag)
		scratch = c.buf
		if !present || c.omit {
			continue
		}
		all = binary.AppendUvarint(all, uint64(tag))
		all = binary.AppendUvarint(all, uint64(len(scratch)))
		all = append(all, scratch...)
		written++
	}
	c.buf = append(binary.AppendUvarint(outer, uint64(written)), all...)
	c.scratch, c.omit = scratch, omit
}

func (c *Coder) readTags(count uint32, own bool, code func(tag uint32) bool) {
	var n, tag, size uint32
	c.Uvarint(&n)
	next := uint32(0)
	for ; n > 0 && c.err == nil; n-- {
		c.Uvarint(&tag)
		c.Uvarint(&size)
		if c.format.Lenient {
			value := c.take(int(size))
			if c.err == nil && (tag < count || own && tag == OwnTag) {
				outer, pos := c.buf, c.pos
				c.buf, c.pos = value, 0
				code(tag)
				c.buf, c.pos = outer, pos
			}
			continue
		}
		if tag < next || tag == 1<<32-1 {
			c.fail(c.format.Malformed, "tagged field %d at position %d is out of order", tag, c.pos)
			return
		}
		next = tag + 1
		if tag >= count && !(own && tag == OwnTag) {
			c.take(int(size))
			continue
		}
		start := c.pos
		if !code(tag) {
			c.fail(c.format.Malformed, "tagged field %d belongs to a later version of the record format", tag)
		}
		if c.err == nil && c.pos-start != int(size) {
			c.fail(c.format.Malformed, "tagged field %d declares %d bytes but contains %d", tag, size, c.pos-start)
		}
	}
}
