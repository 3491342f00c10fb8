package evidence

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

// Tag is the number of the tagged field that carries this package's data in each request and response.
const Tag = 10_002

// tagged returns the value of Tag, or nil.
func tagged(tags *kmsg.Tags) []byte { return taggedAs(tags, Tag) }

func taggedAs(tags *kmsg.Tags, wanted uint32) (value []byte) {
	tags.Each(func(tag uint32, data []byte) {
		if tag == wanted {
			value = data
		}
	})
	return value
}

func appendInts(dst []byte, values ...int64) []byte {
	for _, v := range values {
		dst = binary.AppendVarint(dst, v)
	}
	return dst
}

// flags packs booleans into a number, the first into the lowest bit.
func flags(set ...bool) (bits int64) {
	for i, is := range set {
		if is {
			bits |= 1 << i
		}
	}
	return bits
}

// reader decodes a tagged field. After the first error it returns zeros.
type reader struct {
	rest []byte
	bad  bool
}

func (r *reader) more() bool { return len(r.rest) > 0 }

func (r *reader) fail() { r.rest, r.bad = nil, true }

func (r *reader) int() int64 {
	v, n := binary.Varint(r.rest)
	if n <= 0 {
		r.fail()
		return 0
	}
	r.rest = r.rest[n:]
	return v
}

// count reads the length of a list. Each element takes at least one byte.
func (r *reader) count() int {
	n := r.int()
	if n < 0 || n > int64(len(r.rest)) {
		r.fail()
		return 0
	}
	return int(n)
}

func (r *reader) flags(set ...*bool) {
	bits := r.int()
	for i, is := range set {
		*is = bits&(1<<i) != 0
	}
}

func (r *reader) uuid() (id record.UUID) {
	if len(r.rest) < len(id) {
		r.fail()
		return id
	}
	r.rest = r.rest[copy(id[:], r.rest):]
	return id
}

func (r *reader) text() string {
	n := r.count()
	text := string(r.rest[:n])
	r.rest = r.rest[n:]
	return text
}

func appendText(dst []byte, text string) []byte {
	return append(appendInts(dst, int64(len(text))), text...)
}
