package values

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"odradek/core/mask"
)

// Encoder writes one stream.
type Encoder struct {
	Bytes []byte // the output; the caller may consume and truncate it

	rules     map[reflect.Type]mask.Rule
	described map[*plan]bool
	formed    map[*plan]bool // the top-level and object types whose form has been written
	contexts  []*[]*memory
	memories  *[]*memory // of the current context, by plan
	texts     map[string]numbered
	ids       map[[16]byte]uint64
	graph     *graphWriter // nil when encoding trees
}

type numbered struct {
	n    uint64
	text string
}

// memory holds the previous value of a struct, for delta encoding.
type memory struct {
	last    []remembered
	keeps   bool // the struct has a rule, so its byte slices are recorded
	apply   func(any)
	copy    any // points to scratch space for the rule
	address unsafe.Pointer
}

type remembered struct {
	n     int64
	text  string
	id    [16]byte
	inner *memory // for a nested struct; each field has its own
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

// Form is the cached description of a struct type.
type Form[T any] struct{ plan *plan }

// FormOf returns the Form of T.
func FormOf[T any]() Form[T] { return Form[T]{planOf(reflect.TypeFor[T]())} }

// Write appends a value as a delta from the previous value of the same context. A context is a small number whose
// values all have the same type and are usually similar.
func (f Form[T]) Write(e *Encoder, context int, v *T) {
	e.number(uint64(context))
	if context >= len(e.contexts) {
		e.contexts = append(e.contexts, make([]*[]*memory, context+1-len(e.contexts))...)
	}
	if e.memories = e.contexts[context]; e.memories == nil {
		e.memories = new([]*memory)
		if e.contexts[context] = e.memories; !e.formed[f.plan] {
			e.formed[f.plan] = true
			e.form(f.plan)
		}
	}
	e.value(f.plan, unsafe.Pointer(v), false)
}

func (e *Encoder) number(n uint64) { e.Bytes = binary.AppendUvarint(e.Bytes, n) }

// These constants limit the strings and IDs that are written only once.
const (
	maxSharedLength = 256
	maxShared       = 1 << 16
)

// text writes a string and returns a copy that is safe to retain, because s may alias a buffer.
func (e *Encoder) text(s string) string {
	if known, ok := e.texts[s]; ok {
		e.number(known.n<<1 | 1)
		return known.text
	}
	e.number(uint64(len(s)) << 1)
	e.Bytes = append(e.Bytes, s...)
	if s = strings.Clone(s); len(s) <= maxSharedLength && len(e.texts) < maxShared {
		e.texts[s] = numbered{uint64(len(e.texts)), s}
	}
	return s
}

func (e *Encoder) id(id *[16]byte) {
	if n, ok := e.ids[*id]; ok {
		e.number(n + 1)
		return
	}
	e.Bytes = append(append(e.Bytes, 0), id[:]...)
	if len(e.ids) < maxShared {
		e.ids[*id] = uint64(len(e.ids))
	}
}

// bytes writes the length of b. It writes the contents only if keeps is set and they are not all zeros.
func (e *Encoder) bytes(b []byte, keeps bool) {
	if keeps && bytes.Count(b, []byte{0}) < len(b) {
		e.number(uint64(len(b))<<1 | 1)
		e.Bytes = append(e.Bytes, b...)
		return
	}
	e.number(uint64(len(b)) << 1)
}

// form describes a type down to its structs. Each struct is described separately before its first value.
func (e *Encoder) form(p *plan) {
	e.Bytes = append(e.Bytes, byte(p.form))
	switch p.form {
	case formStruct:
		e.text(p.name)
	case formArray:
		e.number(uint64(p.count))
		e.form(p.elem)
	case formMap:
		e.form(p.key)
		e.form(p.elem)
	case formPointer, formList:
		e.form(p.elem)
	}
}

// remember creates the delta state of a struct, and describes the struct on first use.
func (e *Encoder) remember(p *plan) *memory {
	if !e.described[p] {
		e.described[p] = true
		e.number(uint64(len(p.fields)))
		for i := range p.fields {
			e.text(p.fields[i].name)
			e.form(p.fields[i].plan)
		}
	}
	m := &memory{last: make([]remembered, len(p.fields))}
	var r mask.Rule
	if r, m.keeps = e.rules[p.typ]; r.Apply != nil {
		room := reflect.New(p.typ)
		m.apply, m.copy, m.address = r.Apply, room.Interface(), room.UnsafePointer()
	}
	return m
}

// value writes a non-nil value. If keeps is set, its byte slices are recorded instead of zeroed.
func (e *Encoder) value(p *plan, at unsafe.Pointer, keeps bool) {
	switch p.form {
	case formNumber:
		e.Bytes = binary.AppendVarint(e.Bytes, p.load(at))
	case formText:
		e.text(*(*string)(at))
	case formID:
		e.id((*[16]byte)(at))
	case formBytes:
		e.bytes(*(*[]byte)(at), keeps)
	case formStruct:
		if p.id >= len(*e.memories) {
			*e.memories = append(*e.memories, make([]*memory, p.id+1-len(*e.memories))...)
		}
		if (*e.memories)[p.id] == nil {
			(*e.memories)[p.id] = e.remember(p)
		}
		e.fields(p, (*e.memories)[p.id], at)
	case formArray:
		e.elements(p.elem, at, p.count, keeps)
	case formPointer:
		if to := *(*unsafe.Pointer)(at); !e.graph.refers(e, p.elem, to, pointed) {
			e.element(p.elem, to, keeps)
		}
	case formList:
		s := (*slice)(at)
		if e.number(uint64(s.len)); !e.graph.refers(e, p.elem, s.data, s.len) {
			e.elements(p.elem, s.data, s.len, keeps)
		}
	case formMap:
		e.entries(p, at, keeps)
	case formAny:
		held, address := unbox(p, at)
		e.text(held.name)
		e.form(held)
		e.element(held, address, false)
	default:
		panic(failure{"a " + p.name + " cannot be encoded"})
	}
}

// element writes a value that may be nil.
func (e *Encoder) element(p *plan, at unsafe.Pointer, keeps bool) {
	if p.form.nilable() {
		if absent(at) {
			e.Bytes = append(e.Bytes, 0)
			return
		}
		e.Bytes = append(e.Bytes, 1)
	}
	e.value(p, at, keeps)
}

func (f form) nilable() bool { return f == formBytes || f >= formPointer && f != formArray }

func (e *Encoder) elements(p *plan, at unsafe.Pointer, n int, keeps bool) {
	for i := range n {
		e.element(p, unsafe.Add(at, uintptr(i)*p.size), keeps)
	}
}

// entries writes a map. In a tree, the keys are numbers and are sorted, so that the encoding is deterministic.
func (e *Encoder) entries(p *plan, at unsafe.Pointer, keeps bool) {
	if e.graph.knows(e, at) {
		return
	}
	m := p.at(at)
	e.number(uint64(m.Len()))
	key, value := reflect.New(p.key.typ), reflect.New(p.elem.typ)
	write := func() {
		e.element(p.key, key.UnsafePointer(), keeps)
		e.element(p.elem, value.UnsafePointer(), keeps)
	}
	if e.graph != nil {
		for it := m.MapRange(); it.Next(); write() {
			key.Elem().SetIterKey(it)
			value.Elem().SetIterValue(it)
			e.graph.bound(e)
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

// fields writes a struct, and reports whether it wrote any field. Unchanged numbers and strings are omitted.
func (e *Encoder) fields(p *plan, m *memory, at unsafe.Pointer) (differs bool) {
	if m.apply != nil {
		p.at(m.address).Set(p.at(at))
		m.apply(m.copy)
		at = m.address
	}
	bitmap := len(e.Bytes)
	for range (len(p.fields) + 7) / 8 {
		e.Bytes = append(e.Bytes, 0)
	}
	for i := range p.fields {
		f, last := &p.fields[i], &m.last[i]
		q := unsafe.Add(at, f.offset)
		switch f.form {
		case formNumber:
			n := f.load(q)
			if n == last.n {
				continue
			}
			e.Bytes, last.n = binary.AppendVarint(e.Bytes, n-last.n), n
		case formText:
			if *(*string)(q) == last.text {
				continue
			}
			last.text = e.text(*(*string)(q))
		case formID:
			if *(*[16]byte)(q) == last.id {
				continue
			}
			last.id = *(*[16]byte)(q)
			e.id(&last.id)
		case formStruct:
			from, first := len(e.Bytes), last.inner == nil
			if first {
				last.inner = e.remember(f.plan)
			}
			if !e.fields(f.plan, last.inner, q) && !first {
				e.Bytes = e.Bytes[:from]
				continue
			}
		default:
			if f.form != formArray && absent(q) {
				continue
			}
			e.value(f.plan, q, m.keeps)
		}
		e.Bytes[bitmap+i/8] |= 1 << (i % 8)
		differs = true
	}
	return differs
}
