package values

import (
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"unsafe"
)

// Decoder reads one stream. It terminates on any input, and its memory use is bounded by the input size and by
// maxZeros.
type Decoder struct {
	Bytes []byte // the remaining input

	types     *Types
	structs   map[string]*described
	tops      map[*plan]*written
	contexts  map[uint64]map[*described]*recalled
	recalls   map[*described]*recalled // of the current context
	texts     []string
	ids       [][16]byte
	zeros     []byte
	depth     int
	allowance int64        // the bytes that the current value may still allocate
	graph     *graphReader // nil when decoding trees
}

// written describes a type as the writer defined it.
type written struct {
	form  form
	count int
	key   *written
	elem  *written
	of    *described
}

// described describes a struct as the writer defined it.
type described struct {
	name   string
	known  bool
	names  []string
	fields []*written
}

// recalled holds the previous value of a struct, for delta decoding.
type recalled struct {
	last  []recalledField
	plan  *plan
	lacks bool // the local type has fields that the writer's type lacked
}

type recalledField struct {
	to    *field // nil if the field is skipped
	n     int64
	text  string
	id    [16]byte
	inner *recalled
}

// failure is the panic value that aborts encoding or decoding.
type failure struct{ why string }

// ErrMalformed is wrapped by all decoding errors.
var ErrMalformed = errors.New("damaged")

const (
	maxDepth = 200
	maxZeros = 1 << 30 // no batch is larger
	// maxGrowth is the largest decoded size of one input byte, which can encode an unchanged struct.
	maxGrowth = 1024
)

// NewDecoder returns a Decoder for a new stream.
func NewDecoder(types *Types) *Decoder {
	return &Decoder{types: types, structs: map[string]*described{}, tops: map[*plan]*written{},
		contexts: map[uint64]map[*described]*recalled{}}
}

func caught(err *error, kind error) {
	switch cause := recover().(type) {
	case nil:
	case failure:
		*err = fmt.Errorf("%w: %s", kind, cause.why)
	default:
		panic(cause)
	}
}

// Read decodes the next value into v, which must be zero. Byte slices of zeros in the result are shared and must not be
// modified. After an error, the Decoder is unusable.
func (f Form[T]) Read(d *Decoder, v *T) (err error) {
	defer caught(&err, ErrMalformed)
	context := d.number()
	if d.recalls = d.contexts[context]; d.recalls == nil {
		d.recalls = map[*described]*recalled{}
		d.contexts[context] = d.recalls
	}
	d.depth, d.allowance = 0, min(int64(len(d.Bytes))*maxGrowth, maxZeros)
	if d.tops[f.plan] == nil {
		d.tops[f.plan] = d.form()
	}
	d.value(d.tops[f.plan], f.plan, unsafe.Pointer(v))
	return nil
}

// Lacks reports whether the writer's version of a struct lacked a field.
func (d *Decoder) Lacks(typ, name string) bool {
	s := d.structs[typ]
	if s == nil || !s.known {
		return false
	}
	for _, has := range s.names {
		if has == name {
			return false
		}
	}
	return true
}

func (d *Decoder) number() uint64 {
	n, size := binary.Uvarint(d.Bytes)
	if size <= 0 {
		panic(failure{"the data ends in the middle of a number"})
	}
	d.Bytes = d.Bytes[size:]
	return n
}

func (d *Decoder) signed() int64 {
	n := d.number()
	return int64(n>>1) ^ -int64(n&1)
}

func (d *Decoder) take(n uint64) []byte {
	if n > uint64(len(d.Bytes)) {
		panic(failure{"a length exceeds the remaining data"})
	}
	b := d.Bytes[:n]
	d.Bytes = d.Bytes[n:]
	return b
}

// count reads the number of following elements, each of which takes at least one byte.
func (d *Decoder) count() int {
	n := d.number()
	if n > uint64(len(d.Bytes)) {
		panic(failure{"a list length exceeds the remaining data"})
	}
	return int(n)
}

// spend charges an allocation to the allowance.
func (d *Decoder) spend(size uintptr, n int) {
	if d.allowance -= int64(size) * int64(n); d.allowance < 0 {
		panic(failure{"a value exceeds the maximum size"})
	}
}

func (d *Decoder) enter() {
	if d.depth++; d.depth > maxDepth {
		panic(failure{"values exceed the maximum nesting depth"})
	}
}

func (d *Decoder) text() string {
	n := d.number()
	if n&1 == 1 {
		if n>>1 >= uint64(len(d.texts)) {
			panic(failure{"reference to an undefined string"})
		}
		return d.texts[n>>1]
	}
	s := string(d.take(n >> 1))
	if len(s) <= maxSharedLength && len(d.texts) < maxShared {
		d.texts = append(d.texts, s)
	}
	return s
}

func (d *Decoder) id() [16]byte {
	n := d.number()
	if n > uint64(len(d.ids)) {
		panic(failure{"reference to an undefined ID"})
	}
	if n > 0 {
		return d.ids[n-1]
	}
	id := [16]byte(d.take(16))
	if len(d.ids) < maxShared {
		d.ids = append(d.ids, id)
	}
	return id
}

func (d *Decoder) bytes() []byte {
	n := d.number()
	switch size := n >> 1; {
	case n&1 == 1:
		return append([]byte{}, d.take(size)...)
	case size > maxZeros:
		panic(failure{"a byte string exceeds the maximum length"})
	case d.graph != nil || size == 0: // the core writes to its buffers
		d.spend(1, int(size))
		return make([]byte, size)
	}
	return d.Zeros(n >> 1)
}

// Zeros returns a shared slice of zeros in place of bytes that were not recorded, or nil if size is too large. The
// caller must not modify it.
func (d *Decoder) Zeros(size uint64) []byte {
	if size > maxZeros {
		return nil
	}
	if uint64(len(d.zeros)) < size {
		d.zeros = make([]byte, min(2*size, maxZeros))
	}
	return d.zeros[:size:size]
}

func (d *Decoder) form() *written {
	d.enter()
	w := &written{form: form(d.take(1)[0])}
	switch w.form {
	case formStruct:
		name := d.text()
		if w.of = d.structs[name]; w.of == nil {
			w.of = &described{name: name}
			d.structs[name] = w.of
		}
	case formArray:
		w.count, w.elem = int(min(d.number(), maxZeros)), d.form()
	case formMap:
		w.key, w.elem = d.form(), d.form()
	case formPointer, formList:
		w.elem = d.form()
	}
	d.depth--
	return w
}

// fits reports whether the recorded type can be decoded into a local type.
func (w *written) fits(p *plan) bool {
	return w.form == p.form && w.count == p.count && (w.key == nil || w.key.fits(p.key)) &&
		(w.elem == nil || w.elem.fits(p.elem))
}

// recall creates the delta state of a struct. If the struct is skipped, p is nil.
func (d *Decoder) recall(s *described, p *plan) *recalled {
	if !s.known {
		s.known = true
		for range d.count() {
			s.names, s.fields = append(s.names, d.text()), append(s.fields, d.form())
		}
	}
	d.spend(unsafe.Sizeof(recalledField{}), len(s.fields))
	r := &recalled{last: make([]recalledField, len(s.fields))}
	d.match(r, s, p)
	return r
}

func (d *Decoder) match(r *recalled, s *described, p *plan) {
	r.plan = p
	found := 0
	for i, name := range s.names {
		r.last[i].to = nil
		for j := 0; p != nil && j < len(p.fields); j++ {
			if f := &p.fields[j]; f.name == name && s.fields[i].fits(f.plan) {
				r.last[i].to = f
				found++
			}
		}
	}
	r.lacks = p != nil && found < len(p.fields)
	if d.graph != nil && (p == nil || r.lacks || found < len(s.names)) {
		d.graph.other = s.name
		panic(failure{s.name + " has different fields in this release"})
	}
}

// value decodes a non-nil value into at. It skips the value if p is nil.
func (d *Decoder) value(w *written, p *plan, at unsafe.Pointer) {
	if p != nil && p.form != w.form {
		panic(failure{"a " + p.name + " was recorded as a different type"})
	}
	d.enter()
	switch w.form {
	case formNumber:
		if n := d.signed(); p != nil {
			p.store(at, n)
		}
	case formText:
		set(p, at, d.text())
	case formID:
		set(p, at, d.id())
	case formBytes:
		set(p, at, d.bytes())
	case formStruct:
		if d.recalls[w.of] == nil {
			d.recalls[w.of] = d.recall(w.of, p)
		}
		d.fields(w.of, d.recalls[w.of], p, at, true)
	case formArray:
		d.elements(w.elem, p.inner(), at, w.count)
	case formPointer:
		d.pointer(w, p, at)
	case formList:
		d.list(w, p, at)
	case formMap:
		d.entries(w, p, at)
	case formAny:
		d.boxed(p, at)
	default:
		panic(failure{"a value has an unknown encoding"})
	}
	d.depth--
}

func set[T any](p *plan, at unsafe.Pointer, v T) {
	if p != nil {
		*(*T)(at) = v
	}
}

func (p *plan) inner() *plan {
	if p == nil {
		return nil
	}
	return p.elem
}

// allocate allocates n values. It returns nil if they are skipped.
func (d *Decoder) allocate(p *plan, n int) unsafe.Pointer {
	if p == nil {
		return nil
	}
	if d.spend(p.size, n); n == 1 {
		return reflect.New(p.typ).UnsafePointer()
	}
	return reflect.MakeSlice(reflect.SliceOf(p.typ), n, n).UnsafePointer()
}

func (d *Decoder) pointer(w *written, p *plan, at unsafe.Pointer) {
	to, refers := d.graph.referred(d, p.inner(), pointed)
	if !refers {
		to = d.allocate(p.inner(), 1)
		d.element(w.elem, p.inner(), to)
	}
	set(p, at, to)
}

func (d *Decoder) list(w *written, p *plan, at unsafe.Pointer) {
	n := int(min(d.number(), maxZeros))
	data, refers := d.graph.referred(d, p.inner(), n)
	if !refers {
		data = d.allocate(p.inner(), n)
		d.elements(w.elem, p.inner(), data, n)
	}
	set(p, at, slice{data, n, n})
}

func (d *Decoder) element(w *written, p *plan, at unsafe.Pointer) {
	if !w.form.nilable() || d.take(1)[0] != 0 {
		d.value(w, p, at)
	}
}

func (d *Decoder) elements(w *written, p *plan, at unsafe.Pointer, n int) {
	d.spend(1, n) // also bounds skipped elements that take no input
	for i := range n {
		if p == nil {
			d.element(w, nil, nil)
		} else {
			d.element(w, p, unsafe.Add(at, uintptr(i)*p.size))
		}
	}
}

func (d *Decoder) entries(w *written, p *plan, at unsafe.Pointer) {
	if d.graph.known(d, p, at) {
		return
	}
	n := d.count()
	if p == nil {
		for range n {
			d.element(w.key, nil, nil)
			d.element(w.elem, nil, nil)
		}
		return
	}
	m := reflect.MakeMap(p.typ)
	p.at(at).Set(m)
	d.graph.made(m)
	for range n {
		key, value := d.allocate(p.key, 1), d.allocate(p.elem, 1)
		d.element(w.key, p.key, key)
		d.element(w.elem, p.elem, value)
		m.SetMapIndex(p.key.at(key), p.elem.at(value))
	}
}

// boxed decodes an interface value. It leaves the interface nil if this program lacks the type.
func (d *Decoder) boxed(p *plan, at unsafe.Pointer) {
	name, w := d.text(), d.form()
	held := d.types.find(name)
	if held != nil && (p == nil || !w.fits(held) || !held.typ.AssignableTo(p.typ)) {
		held = nil
	}
	if held == nil && d.graph != nil {
		d.graph.other = name
		panic(failure{"unknown type " + name})
	}
	address := d.allocate(held, 1)
	if d.element(w, held, address); held != nil {
		p.at(at).Set(held.at(address))
	}
}

// fields decodes a struct. If there is false, the struct repeats its previous value.
func (d *Decoder) fields(s *described, r *recalled, p *plan, at unsafe.Pointer, there bool) {
	if r.plan != p {
		d.match(r, s, p)
	}
	d.enter()
	d.spend(1, len(r.last))
	if r.lacks { // protocol messages have defaults for missing fields
		if v, ok := reflect.NewAt(p.typ, at).Interface().(interface{ Default() }); ok {
			v.Default()
		}
	}
	var bitmap []byte
	if there {
		bitmap = d.take(uint64(len(r.last)+7) / 8)
	}
	for i := range r.last {
		d.field(s.fields[i], &r.last[i], at, there && bitmap[i/8]&(1<<(i%8)) != 0)
	}
	d.graph.read(p, at)
	d.depth--
}

func (d *Decoder) field(w *written, last *recalledField, at unsafe.Pointer, there bool) {
	var p *plan
	if last.to != nil {
		p, at = last.to.plan, unsafe.Add(at, last.to.offset)
	}
	switch w.form {
	case formNumber:
		if there {
			last.n += d.signed()
		}
		if p != nil {
			p.store(at, last.n)
		}
	case formText:
		if there {
			last.text = d.text()
		}
		set(p, at, last.text)
	case formID:
		if there {
			last.id = d.id()
		}
		set(p, at, last.id)
	case formStruct:
		if there && last.inner == nil {
			last.inner = d.recall(w.of, p)
		}
		if last.inner != nil {
			d.fields(w.of, last.inner, p, at, there)
		}
	default:
		if there {
			d.value(w, p, at)
		}
	}
}
