package values

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"odradek/core/base/mask"
)

// Encoder serializes a sequence of values into one byte stream. It writes each struct as a delta from the previous
// value of its type, and describes each type before its first use.
type Encoder struct {
	Bytes []byte // the output; the caller may consume and truncate it

	rules     map[reflect.Type]mask.Rule
	described map[*plan]bool
	formed    map[*plan]bool // the top-level and graph object types that are already described
	contexts  []*[]*memory
	memories  *[]*memory // the delta state of the current context, indexed by plan ID
	texts     map[string]numbered
	ids       map[[16]byte]uint64
	graph     *graphWriter // nil when encoding trees
}

// numbered is an entry of the string table: a string and the index by which later values refer to it.
type numbered struct {
	n    uint64
	text string
}

// memory holds the previous value of a struct, for delta encoding.
type memory struct {
	last    []remembered
	keeps   bool // the struct has a masking rule, so its byte slices are recorded
	apply   func(any)
	copy    any // points to a scratch copy, which the masking rule modifies
	address unsafe.Pointer
}

// remembered holds the previous value of one struct field.
type remembered struct {
	n     int64
	text  string
	id    [16]byte
	inner *memory // the delta state of a nested struct
}

// NewEncoder returns an Encoder for a new stream.
func NewEncoder(rules []mask.Rule) *Encoder {
	e := &Encoder{rules: make(map[reflect.Type]mask.Rule, len(rules)), described: map[*plan]bool{},
		formed: map[*plan]bool{}, texts: map[string]numbered{}, ids: map[[16]byte]uint64{}}
	for _, r := range rules {
		e.rules[reflect.TypeOf(r.Of).Elem()] = r
	}
	return e
}

// Form is the cached reflection data of a struct type. Its methods write, read and compare values of that type.
type Form[T any] struct{ plan *plan }

// FormOf returns the Form of T.
func FormOf[T any]() Form[T] { return Form[T]{planOf(reflect.TypeFor[T]())} }

// Write appends a value, encoded as a delta from the previous value in the same context. A context is a small integer
// that the caller chooses to group values that have the same type and are usually similar.
func (f Form[T]) Write(e *Encoder, context int, v *T) {
	e.writeUvarint(uint64(context))
	if context >= len(e.contexts) {
		e.contexts = append(e.contexts, make([]*[]*memory, context+1-len(e.contexts))...)
	}
	if e.memories = e.contexts[context]; e.memories == nil {
		e.memories = new([]*memory)
		if e.contexts[context] = e.memories; !e.formed[f.plan] {
			e.formed[f.plan] = true
			e.writeType(f.plan)
		}
	}
	e.writeValue(f.plan, unsafe.Pointer(v), false)
}

func (e *Encoder) writeUvarint(n uint64) { e.Bytes = binary.AppendUvarint(e.Bytes, n) }

// These constants limit the tables of strings and IDs. A value in a table is written once, and afterwards referred to
// by its index.
const (
	maxSharedLength = 256
	maxShared       = 1 << 16
)

// writeString writes a string and returns a copy that is safe to retain, because s may alias a buffer.
func (e *Encoder) writeString(s string) string {
	if known, ok := e.texts[s]; ok {
		e.writeUvarint(known.n<<1 | 1)
		return known.text
	}
	e.writeUvarint(uint64(len(s)) << 1)
	e.Bytes = append(e.Bytes, s...)
	if s = strings.Clone(s); len(s) <= maxSharedLength && len(e.texts) < maxShared {
		e.texts[s] = numbered{uint64(len(e.texts)), s}
	}
	return s
}

func (e *Encoder) writeID(id *[16]byte) {
	if n, ok := e.ids[*id]; ok {
		e.writeUvarint(n + 1)
		return
	}
	e.Bytes = append(append(e.Bytes, 0), id[:]...)
	if len(e.ids) < maxShared {
		e.ids[*id] = uint64(len(e.ids))
	}
}

// writeBytes writes the length of b. It writes the contents only if keepBytes is set and they are not all zeros.
func (e *Encoder) writeBytes(b []byte, keepBytes bool) {
	if keepBytes && bytes.Count(b, []byte{0}) < len(b) {
		e.writeUvarint(uint64(len(b))<<1 | 1)
		e.Bytes = append(e.Bytes, b...)
		return
	}
	e.writeUvarint(uint64(len(b)) << 1)
}

// writeType writes the description of a type. For a struct it writes only the name, because the fields are described
// before the struct's first value.
func (e *Encoder) writeType(p *plan) {
	e.Bytes = append(e.Bytes, byte(p.form))
	switch p.form {
	case formStruct:
		e.writeString(p.name)
	case formArray:
		e.writeUvarint(uint64(p.count))
		e.writeType(p.elem)
	case formMap:
		e.writeType(p.key)
		e.writeType(p.elem)
	case formPointer, formList:
		e.writeType(p.elem)
	}
}

// newDeltaState creates the delta state of a struct. On the first use of the struct, it also writes the names and types
// of the fields.
func (e *Encoder) newDeltaState(p *plan) *memory {
	if !e.described[p] {
		e.described[p] = true
		e.writeUvarint(uint64(len(p.fields)))
		for i := range p.fields {
			e.writeString(p.fields[i].name)
			e.writeType(p.fields[i].plan)
		}
	}
	m := &memory{last: make([]remembered, len(p.fields))}
	var r mask.Rule
	if r, m.keeps = e.rules[p.typ]; r.Apply != nil {
		scratch := reflect.New(p.typ)
		m.apply, m.copy, m.address = r.Apply, scratch.Interface(), scratch.UnsafePointer()
	}
	return m
}

// writeValue writes a non-nil value. If keepBytes is set, the contents of its byte slices are recorded. Otherwise only
// their lengths are.
func (e *Encoder) writeValue(p *plan, addr unsafe.Pointer, keepBytes bool) {
	switch p.form {
	case formNumber:
		e.Bytes = binary.AppendVarint(e.Bytes, p.load(addr))
	case formText:
		e.writeString(*(*string)(addr))
	case formID:
		e.writeID((*[16]byte)(addr))
	case formBytes:
		e.writeBytes(*(*[]byte)(addr), keepBytes)
	case formStruct:
		if p.id >= len(*e.memories) {
			*e.memories = append(*e.memories, make([]*memory, p.id+1-len(*e.memories))...)
		}
		if (*e.memories)[p.id] == nil {
			(*e.memories)[p.id] = e.newDeltaState(p)
		}
		e.writeStruct(p, (*e.memories)[p.id], addr)
	case formArray:
		e.writeElements(p.elem, addr, p.count, keepBytes)
	case formPointer:
		if to := *(*unsafe.Pointer)(addr); !e.graph.writeReference(e, p.elem, to, pointerTarget) {
			e.writeElement(p.elem, to, keepBytes)
		}
	case formList:
		s := (*slice)(addr)
		if e.writeUvarint(uint64(s.len)); !e.graph.writeReference(e, p.elem, s.data, s.len) {
			e.writeElements(p.elem, s.data, s.len, keepBytes)
		}
	case formMap:
		e.writeMap(p, addr, keepBytes)
	case formAny:
		concrete, address := unbox(p, addr)
		e.writeString(concrete.name)
		e.writeType(concrete)
		e.writeElement(concrete, address, false)
	default:
		panic(failure{"a " + p.name + " cannot be encoded"})
	}
}

// writeElement writes a value that may be nil.
func (e *Encoder) writeElement(p *plan, addr unsafe.Pointer, keepBytes bool) {
	if p.form.nilable() {
		if isNil(addr) {
			e.Bytes = append(e.Bytes, 0)
			return
		}
		e.Bytes = append(e.Bytes, 1)
	}
	e.writeValue(p, addr, keepBytes)
}

func (f form) nilable() bool { return f == formBytes || f >= formPointer && f != formArray }

func (e *Encoder) writeElements(p *plan, addr unsafe.Pointer, n int, keepBytes bool) {
	for i := range n {
		e.writeElement(p, unsafe.Add(addr, uintptr(i)*p.size), keepBytes)
	}
}

// writeMap writes a map. Unless the encoder writes a graph, the keys must be numbers and are sorted, so that the
// encoding is deterministic.
func (e *Encoder) writeMap(p *plan, addr unsafe.Pointer, keepBytes bool) {
	if e.graph.writeMapReference(e, addr) {
		return
	}
	m := p.at(addr)
	e.writeUvarint(uint64(m.Len()))
	key, value := reflect.New(p.key.typ), reflect.New(p.elem.typ)
	write := func() {
		e.writeElement(p.key, key.UnsafePointer(), keepBytes)
		e.writeElement(p.elem, value.UnsafePointer(), keepBytes)
	}
	if e.graph != nil {
		for it := m.MapRange(); it.Next(); write() {
			key.Elem().SetIterKey(it)
			value.Elem().SetIterValue(it)
			e.graph.checkOutputSize(e)
		}
		return
	}
	keys := m.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return cmp.Compare(a.Uint(), b.Uint()) })
	for _, k := range keys {
		key.Elem().Set(k)
		value.Elem().Set(m.MapIndex(k))
		write()
	}
}

// writeStruct writes a struct, and reports whether it wrote any field. Unchanged numbers and strings are omitted.
func (e *Encoder) writeStruct(p *plan, m *memory, addr unsafe.Pointer) (wroteField bool) {
	if m.apply != nil {
		p.at(m.address).Set(p.at(addr))
		m.apply(m.copy)
		addr = m.address
	}
	bitmap := len(e.Bytes)
	for range (len(p.fields) + 7) / 8 {
		e.Bytes = append(e.Bytes, 0)
	}
	for i := range p.fields {
		f, last := &p.fields[i], &m.last[i]
		fieldAddr := unsafe.Add(addr, f.offset)
		switch f.form {
		case formNumber:
			n := f.load(fieldAddr)
			if n == last.n {
				continue
			}
			e.Bytes, last.n = binary.AppendVarint(e.Bytes, n-last.n), n
		case formText:
			if *(*string)(fieldAddr) == last.text {
				continue
			}
			last.text = e.writeString(*(*string)(fieldAddr))
		case formID:
			if *(*[16]byte)(fieldAddr) == last.id {
				continue
			}
			last.id = *(*[16]byte)(fieldAddr)
			e.writeID(&last.id)
		case formStruct:
			start, isFirst := len(e.Bytes), last.inner == nil
			if isFirst {
				last.inner = e.newDeltaState(f.plan)
			}
			if !e.writeStruct(f.plan, last.inner, fieldAddr) && !isFirst {
				e.Bytes = e.Bytes[:start]
				continue
			}
		default:
			if f.form != formArray && isNil(fieldAddr) {
				continue
			}
			e.writeValue(f.plan, fieldAddr, m.keeps)
		}
		e.Bytes[bitmap+i/8] |= 1 << (i % 8)
		wroteField = true
	}
	return wroteField
}
