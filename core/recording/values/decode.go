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

// written describes a type as the encoder defined it in the stream.
type written struct {
	form  form
	count int
	key   *written
	elem  *written
	of    *described
}

// described holds the name and the fields of a struct, as the encoder defined them in the stream.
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

// recalledField holds the previous value of one struct field.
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

func recoverFailure(err *error, kind error) {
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
	defer recoverFailure(&err, ErrMalformed)
	context := d.readUvarint()
	if d.recalls = d.contexts[context]; d.recalls == nil {
		d.recalls = map[*described]*recalled{}
		d.contexts[context] = d.recalls
	}
	d.depth, d.allowance = 0, min(int64(len(d.Bytes))*maxGrowth, maxZeros)
	if d.tops[f.plan] == nil {
		d.tops[f.plan] = d.readType()
	}
	d.readValue(d.tops[f.plan], f.plan, unsafe.Pointer(v))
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

func (d *Decoder) readUvarint() uint64 {
	n, size := binary.Uvarint(d.Bytes)
	if size <= 0 {
		panic(failure{"the data ends in the middle of a number"})
	}
	d.Bytes = d.Bytes[size:]
	return n
}

func (d *Decoder) readVarint() int64 {
	n := d.readUvarint()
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

// readCount reads the number of following elements, each of which takes at least one byte.
func (d *Decoder) readCount() int {
	n := d.readUvarint()
	if n > uint64(len(d.Bytes)) {
		panic(failure{"a list length exceeds the remaining data"})
	}
	return int(n)
}

// chargeAllocation subtracts an allocation from the remaining allowance.
func (d *Decoder) chargeAllocation(size uintptr, n int) {
	if d.allowance -= int64(size) * int64(n); d.allowance < 0 {
		panic(failure{"a value exceeds the maximum size"})
	}
}

func (d *Decoder) enter() {
	if d.depth++; d.depth > maxDepth {
		panic(failure{"values exceed the maximum nesting depth"})
	}
}

func (d *Decoder) readString() string {
	n := d.readUvarint()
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

func (d *Decoder) readID() [16]byte {
	n := d.readUvarint()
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

func (d *Decoder) readBytes() []byte {
	n := d.readUvarint()
	switch size := n >> 1; {
	case n&1 == 1:
		return append([]byte{}, d.take(size)...)
	case size > maxZeros:
		panic(failure{"a byte string exceeds the maximum length"})
	case d.graph != nil || size == 0: // the core writes to its buffers
		d.chargeAllocation(1, int(size))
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

func (d *Decoder) readType() *written {
	d.enter()
	w := &written{form: form(d.take(1)[0])}
	switch w.form {
	case formStruct:
		name := d.readString()
		if w.of = d.structs[name]; w.of == nil {
			w.of = &described{name: name}
			d.structs[name] = w.of
		}
	case formArray:
		w.count, w.elem = int(min(d.readUvarint(), maxZeros)), d.readType()
	case formMap:
		w.key, w.elem = d.readType(), d.readType()
	case formPointer, formList:
		w.elem = d.readType()
	}
	d.depth--
	return w
}

// fits reports whether the recorded type can be decoded into a local type.
func (w *written) fits(p *plan) bool {
	return w.form == p.form && w.count == p.count && (w.key == nil || w.key.fits(p.key)) &&
		(w.elem == nil || w.elem.fits(p.elem))
}

// newDeltaState creates the delta state of a struct. If the struct is skipped, p is nil.
func (d *Decoder) newDeltaState(s *described, p *plan) *recalled {
	if !s.known {
		s.known = true
		for range d.readCount() {
			s.names, s.fields = append(s.names, d.readString()), append(s.fields, d.readType())
		}
	}
	d.chargeAllocation(unsafe.Sizeof(recalledField{}), len(s.fields))
	r := &recalled{last: make([]recalledField, len(s.fields))}
	d.matchFields(r, s, p)
	return r
}

func (d *Decoder) matchFields(r *recalled, s *described, p *plan) {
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

// readValue decodes a non-nil value and stores it at addr. It skips the value if p is nil.
func (d *Decoder) readValue(w *written, p *plan, addr unsafe.Pointer) {
	if p != nil && p.form != w.form {
		panic(failure{"a " + p.name + " was recorded as a different type"})
	}
	d.enter()
	switch w.form {
	case formNumber:
		if n := d.readVarint(); p != nil {
			p.store(addr, n)
		}
	case formText:
		set(p, addr, d.readString())
	case formID:
		set(p, addr, d.readID())
	case formBytes:
		set(p, addr, d.readBytes())
	case formStruct:
		if d.recalls[w.of] == nil {
			d.recalls[w.of] = d.newDeltaState(w.of, p)
		}
		d.readStruct(w.of, d.recalls[w.of], p, addr, true)
	case formArray:
		d.readElements(w.elem, p.inner(), addr, w.count)
	case formPointer:
		d.readPointer(w, p, addr)
	case formList:
		d.readList(w, p, addr)
	case formMap:
		d.readMap(w, p, addr)
	case formAny:
		d.readInterface(p, addr)
	default:
		panic(failure{"a value has an unknown encoding"})
	}
	d.depth--
}

func set[T any](p *plan, addr unsafe.Pointer, v T) {
	if p != nil {
		*(*T)(addr) = v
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
	if d.chargeAllocation(p.size, n); n == 1 {
		return reflect.New(p.typ).UnsafePointer()
	}
	return reflect.MakeSlice(reflect.SliceOf(p.typ), n, n).UnsafePointer()
}

func (d *Decoder) readPointer(w *written, p *plan, addr unsafe.Pointer) {
	to, refers := d.graph.readReference(d, p.inner(), pointerTarget)
	if !refers {
		to = d.allocate(p.inner(), 1)
		d.readElement(w.elem, p.inner(), to)
	}
	set(p, addr, to)
}

func (d *Decoder) readList(w *written, p *plan, addr unsafe.Pointer) {
	n := int(min(d.readUvarint(), maxZeros))
	data, refers := d.graph.readReference(d, p.inner(), n)
	if !refers {
		data = d.allocate(p.inner(), n)
		d.readElements(w.elem, p.inner(), data, n)
	}
	set(p, addr, slice{data, n, n})
}

func (d *Decoder) readElement(w *written, p *plan, addr unsafe.Pointer) {
	if !w.form.nilable() || d.take(1)[0] != 0 {
		d.readValue(w, p, addr)
	}
}

func (d *Decoder) readElements(w *written, p *plan, addr unsafe.Pointer, n int) {
	d.chargeAllocation(1, n) // also bounds skipped elements that take no input
	for i := range n {
		if p == nil {
			d.readElement(w, nil, nil)
		} else {
			d.readElement(w, p, unsafe.Add(addr, uintptr(i)*p.size))
		}
	}
}

func (d *Decoder) readMap(w *written, p *plan, addr unsafe.Pointer) {
	if d.graph.readMapReference(d, p, addr) {
		return
	}
	n := d.readCount()
	if p == nil {
		for range n {
			d.readElement(w.key, nil, nil)
			d.readElement(w.elem, nil, nil)
		}
		return
	}
	m := reflect.MakeMap(p.typ)
	p.at(addr).Set(m)
	d.graph.addMap(m)
	for range n {
		key, value := d.allocate(p.key, 1), d.allocate(p.elem, 1)
		d.readElement(w.key, p.key, key)
		d.readElement(w.elem, p.elem, value)
		m.SetMapIndex(p.key.at(key), p.elem.at(value))
	}
}

// readInterface decodes an interface value. It leaves the interface nil if this program lacks the type.
func (d *Decoder) readInterface(p *plan, addr unsafe.Pointer) {
	name, w := d.readString(), d.readType()
	concrete := d.types.find(name)
	if concrete != nil && (p == nil || !w.fits(concrete) || !concrete.typ.AssignableTo(p.typ)) {
		concrete = nil
	}
	if concrete == nil && d.graph != nil {
		d.graph.other = name
		panic(failure{"unknown type " + name})
	}
	address := d.allocate(concrete, 1)
	if d.readElement(w, concrete, address); concrete != nil {
		p.at(addr).Set(concrete.at(address))
	}
}

// readStruct decodes a struct. If changed is false, the struct repeats its previous value.
func (d *Decoder) readStruct(s *described, r *recalled, p *plan, addr unsafe.Pointer, changed bool) {
	if r.plan != p {
		d.matchFields(r, s, p)
	}
	d.enter()
	d.chargeAllocation(1, len(r.last))
	if r.lacks { // protocol messages have defaults for missing fields
		if v, ok := reflect.NewAt(p.typ, addr).Interface().(interface{ Default() }); ok {
			v.Default()
		}
	}
	var bitmap []byte
	if changed {
		bitmap = d.take(uint64(len(r.last)+7) / 8)
	}
	for i := range r.last {
		d.readField(s.fields[i], &r.last[i], addr, changed && bitmap[i/8]&(1<<(i%8)) != 0)
	}
	d.graph.noteRestorer(p, addr)
	d.depth--
}

func (d *Decoder) readField(w *written, last *recalledField, addr unsafe.Pointer, changed bool) {
	var p *plan
	if last.to != nil {
		p, addr = last.to.plan, unsafe.Add(addr, last.to.offset)
	}
	switch w.form {
	case formNumber:
		if changed {
			last.n += d.readVarint()
		}
		if p != nil {
			p.store(addr, last.n)
		}
	case formText:
		if changed {
			last.text = d.readString()
		}
		set(p, addr, last.text)
	case formID:
		if changed {
			last.id = d.readID()
		}
		set(p, addr, last.id)
	case formStruct:
		if changed && last.inner == nil {
			last.inner = d.newDeltaState(w.of, p)
		}
		if last.inner != nil {
			d.readStruct(w.of, last.inner, p, addr, changed)
		}
	default:
		if changed {
			d.readValue(w, p, addr)
		}
	}
}
