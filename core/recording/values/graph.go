package values

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"unsafe"

	"odradek/core/base/mask"
)

// In a graph, two pointers may refer to the same value, or one may point inside another value. A first pass therefore
// finds the objects, which are the maximal ranges of memory. Pointers and slices are then written as an object number
// and an offset. Each object is written once, after its first reference. Strings, byte slices, pointers to those, and
// slices of numbers or strings are copied, so they are no longer shared after decoding.
//
// Only a program with identical types can read a graph.

// Graph encodes and decodes object graphs whose root is a T.
type Graph[T any] struct {
	// Fixed lists the program's static tables, as pointers or slices. They are referenced but not written.
	Fixed []any
	Types *Types
}

// Restorer is implemented by structs whose invariants are broken by masking. Restored is called after the whole graph
// is decoded.
type Restorer interface{ Restored() }

// A Graph returns these errors.
var (
	ErrTooLarge     = errors.New("too large")
	ErrOtherProgram = errors.New("written by a release with different data types")
	errUnwritable   = errors.New("cannot be encoded")
)

// object is an array of n values of one type.
type object struct {
	plan   *plan
	at     unsafe.Pointer
	n      int
	number int // starts at 1; 0 until the first reference
}

func (o *object) start() uintptr { return uintptr(o.at) }
func (o *object) end() uintptr   { return uintptr(o.at) + uintptr(o.n)*o.plan.size }

// pointerTarget is the count that denotes the single target of a pointer.
const pointerTarget = -1

// isSharedObject reports whether n values belong to an object, as opposed to being copied. It also returns their actual
// count.
func isSharedObject(p *plan, n int) (int, bool) {
	if n == pointerTarget { // a pending request may point to the number that receives its result
		return 1, p.size > 0 && (p.form > formBytes || p.form == formNumber)
	}
	return n, n > 0 && p.size > 0 && p.form > formBytes
}

// holds reports whether an array of count values of this type contains n values of type inner at an offset.
func (p *plan) holds(count int, offset uintptr, inner *plan, n int) bool {
	if p.size == 0 || offset/p.size >= uintptr(count) {
		return false
	}
	if p == inner {
		return offset%p.size == 0 && n <= count-int(offset/p.size)
	}
	if offset %= p.size; p.form == formArray {
		return p.elem.holds(p.count, offset, inner, n)
	}
	for i := range p.fields {
		if f := &p.fields[i]; offset >= f.offset && f.holds(1, offset-f.offset, inner, n) {
			return true
		}
	}
	return false
}

func fixedObjects(fixed []any) (objects []*object) {
	for i, table := range fixed {
		v := reflect.ValueOf(table)
		o := &object{plan: planOf(v.Type().Elem()), at: v.UnsafePointer(), n: 1, number: i + 1}
		if v.Kind() == reflect.Slice {
			o.n = v.Len()
		}
		objects = append(objects, o)
	}
	return objects
}

type graphWriter struct {
	objects []*object // sorted by address after merge
	found   map[object]bool
	maps    map[unsafe.Pointer]int
	queue   []*object
	named   int
	left    int64 // the bytes of memory that the first pass may still visit
	most    int   // the limit on the length of the output
}

// tooLarge is the failure that aborts a pass at the size limit.
const tooLarge = "the data exceeds the size limit"

// memoryPerByte estimates the bytes of memory for each encoded byte.
const memoryPerByte = 8

// Append encodes everything that is reachable from root. It returns ErrTooLarge if that needs more than maxBytes. The
// limit also bounds its running time.
func (g *Graph[T]) Append(dst []byte, root *T, rules []mask.Rule, maxBytes int) (out []byte, err error) {
	w := &graphWriter{objects: fixedObjects(g.Fixed), found: map[object]bool{}, maps: map[unsafe.Pointer]int{},
		named: len(g.Fixed), left: int64(maxBytes) * memoryPerByte, most: len(dst) + maxBytes}
	defer func() {
		if err != nil && w.left < 0 {
			err = ErrTooLarge
		}
	}()
	defer recoverFailure(&err, errUnwritable)
	top := planOf(reflect.TypeFor[T]())
	for w.find(top, unsafe.Pointer(root), 1); len(w.queue) > 0; {
		o := w.queue[len(w.queue)-1]
		w.queue = w.queue[:len(w.queue)-1]
		w.walk(o.plan, o.at, o.n)
	}
	w.merge()
	clear(w.maps)
	e := NewEncoder(rules)
	e.Bytes, e.graph, e.memories = dst, w, new([]*memory)
	w.writeReference(e, top, unsafe.Pointer(root), 1)
	for i := 0; i < len(w.queue); i++ {
		e.writeElements(w.queue[i].plan, w.queue[i].at, w.queue[i].n, false)
		w.checkOutputSize(e)
	}
	return e.Bytes, nil
}

func (w *graphWriter) checkOutputSize(e *Encoder) {
	if len(e.Bytes) > w.most {
		w.left = -1
		panic(failure{tooLarge})
	}
}

func (w *graphWriter) chargeMemory(bytes int64) {
	if w.left -= bytes; w.left < 0 {
		panic(failure{tooLarge})
	}
}

func (w *graphWriter) find(p *plan, at unsafe.Pointer, n int) {
	n, isShared := isSharedObject(p, n)
	o := object{plan: p, at: at, n: n}
	if !isShared || w.found[o] {
		return
	}
	w.chargeMemory(int64(p.size)*int64(n) + int64(unsafe.Sizeof(o)))
	w.found[o] = true
	if w.objects = append(w.objects, &o); p.points {
		w.queue = append(w.queue, &o)
	}
}

// walk finds the objects that n values point to.
func (w *graphWriter) walk(p *plan, first unsafe.Pointer, n int) {
	for i := 0; i < n && p.points; i++ {
		at := unsafe.Add(first, uintptr(i)*p.size)
		if p.form.nilable() && isNil(at) {
			continue
		}
		switch p.form {
		case formStruct:
			for j := range p.fields {
				if f := &p.fields[j]; f.points {
					w.walk(f.plan, unsafe.Add(at, f.offset), 1)
				}
			}
		case formArray:
			w.walk(p.elem, at, p.count)
		case formPointer:
			w.find(p.elem, *(*unsafe.Pointer)(at), pointerTarget)
		case formList:
			w.find(p.elem, (*slice)(at).data, (*slice)(at).len)
		case formMap:
			w.walkMap(p, at)
		case formAny:
			concrete, address := unbox(p, at)
			w.walk(concrete, address, 1)
		}
	}
}

func (w *graphWriter) walkMap(p *plan, at unsafe.Pointer) {
	if w.maps[*(*unsafe.Pointer)(at)] != 0 {
		return
	}
	w.maps[*(*unsafe.Pointer)(at)] = 1
	m := p.at(at)
	if w.chargeMemory(int64(m.Len()) * int64(p.key.size+p.elem.size)); !p.key.points && !p.elem.points {
		return
	}
	key, value := reflect.New(p.key.typ), reflect.New(p.elem.typ)
	for it := m.MapRange(); it.Next(); {
		key.Elem().SetIterKey(it)
		value.Elem().SetIterValue(it)
		w.walk(p.key, key.UnsafePointer(), 1)
		w.walk(p.elem, value.UnsafePointer(), 1)
	}
}

// merge removes the objects that are contained in others, and joins overlapping slices.
func (w *graphWriter) merge() {
	slices.SortFunc(w.objects, func(a, b *object) int {
		if a.at != b.at {
			return cmp.Compare(a.start(), b.start())
		}
		order := cmp.Or(cmp.Compare(b.end(), a.end()), cmp.Compare(b.number, a.number))
		if order != 0 || a.plan == b.plan {
			return order
		}
		if a.plan.holds(a.n, 0, b.plan, b.n) {
			return -1
		}
		return 1
	})
	outer := w.objects[:1]
	for _, o := range w.objects[1:] {
		switch last := outer[len(outer)-1]; {
		case o.start() >= last.end():
			outer = append(outer, o)
		case o.end() <= last.end():
		case o.plan == last.plan:
			last.n = int((o.end() - last.start()) / last.plan.size)
		default:
			panic(failure{"a " + o.plan.name + " overlaps a " + last.plan.name})
		}
	}
	w.objects = outer
}

// writeReference writes a reference to n values. It returns false if the caller must write them inline.
func (w *graphWriter) writeReference(e *Encoder, p *plan, at unsafe.Pointer, n int) bool {
	if w == nil {
		return false
	}
	if _, isShared := isSharedObject(p, n); !isShared {
		return false
	}
	i, found := slices.BinarySearchFunc(w.objects, uintptr(at), func(o *object, at uintptr) int {
		return cmp.Compare(o.start(), at)
	})
	if !found {
		i--
	}
	if i < 0 || uintptr(at) >= w.objects[i].end() {
		panic(failure{"a masking rule allocated a new " + p.name})
	}
	o := w.objects[i]
	if e.writeUvarint(uint64(o.number)); o.number == 0 {
		w.named++
		o.number, w.queue = w.named, append(w.queue, o)
		e.writeString(o.plan.name)
		if e.writeUvarint(uint64(o.n)); !e.formed[o.plan] {
			e.formed[o.plan] = true
			e.writeType(o.plan)
		}
	}
	e.writeUvarint(uint64(uintptr(at) - o.start()))
	return true
}

// writeMapReference writes the number of a map that was already written. It returns false if the caller must write the
// map inline.
func (w *graphWriter) writeMapReference(e *Encoder, at unsafe.Pointer) bool {
	if w == nil {
		return false
	}
	m := *(*unsafe.Pointer)(at)
	number := w.maps[m]
	if e.writeUvarint(uint64(number)); number == 0 {
		w.maps[m] = len(w.maps) + 1
	}
	return number != 0
}

type graphReader struct {
	objects  []*object
	maps     []reflect.Value
	restorer map[*plan]bool
	restore  []Restorer
	other    string // the name of a type that differs in this program
}

// Read decodes a graph.
func (g *Graph[T]) Read(b []byte) (root *T, err error) {
	r := &graphReader{objects: fixedObjects(g.Fixed), restorer: map[*plan]bool{}}
	defer func() {
		if r.other != "" {
			root, err = nil, fmt.Errorf("%w: %s", ErrOtherProgram, r.other)
		}
	}()
	defer recoverFailure(&err, ErrMalformed)
	d := NewDecoder(g.Types)
	d.Bytes, d.graph, d.recalls, d.allowance = b, r, map[*described]*recalled{}, maxZeros
	top, _ := r.readReference(d, planOf(reflect.TypeFor[T]()), 1)
	for i := len(g.Fixed); i < len(r.objects); i++ {
		o := r.objects[i]
		d.readElements(d.tops[o.plan], o.plan, o.at, o.n)
	}
	for _, v := range r.restore {
		v.Restored()
	}
	return (*T)(top), nil
}

// readReference reads a reference to n values. It returns false if the values follow inline.
func (r *graphReader) readReference(d *Decoder, p *plan, n int) (unsafe.Pointer, bool) {
	if r == nil {
		return nil, false
	}
	n, isShared := isSharedObject(p, n)
	if !isShared {
		return nil, false
	}
	number := d.readUvarint()
	if number == 0 {
		name := d.readString()
		o := &object{plan: d.types.find(name), n: int(min(d.readUvarint(), maxZeros))}
		if o.plan != nil && d.tops[o.plan] == nil {
			d.tops[o.plan] = d.readType()
		}
		if o.plan == nil || !d.tops[o.plan].fits(o.plan) {
			r.other = name
			panic(failure{"unknown value of type " + name})
		}
		o.at, r.objects = d.allocate(o.plan, o.n), append(r.objects, o)
		number = uint64(len(r.objects))
	}
	offset := uintptr(d.readUvarint())
	if number > uint64(len(r.objects)) || !r.objects[number-1].plan.holds(r.objects[number-1].n, offset, p, n) {
		panic(failure{"no " + p.name + " exists at the referenced location"})
	}
	return unsafe.Add(r.objects[number-1].at, offset), true
}

// readMapReference reads a reference to a map. It returns false if the map follows inline.
func (r *graphReader) readMapReference(d *Decoder, p *plan, at unsafe.Pointer) bool {
	if r == nil {
		return false
	}
	number := d.readUvarint()
	if number == 0 {
		return false
	}
	if number > uint64(len(r.maps)) || r.maps[number-1].Type() != p.typ {
		panic(failure{"no " + p.name + " was recorded at the referenced index"})
	}
	p.at(at).Set(r.maps[number-1])
	return true
}

func (r *graphReader) addMap(m reflect.Value) {
	if r != nil {
		r.maps = append(r.maps, m)
	}
}

// noteRestorer records a decoded struct if it implements Restorer.
func (r *graphReader) noteRestorer(p *plan, at unsafe.Pointer) {
	if r == nil {
		return
	}
	isShared, known := r.restorer[p]
	if !known {
		isShared = reflect.PointerTo(p.typ).Implements(reflect.TypeFor[Restorer]())
		r.restorer[p] = isShared
	}
	if isShared {
		r.restore = append(r.restore, reflect.NewAt(p.typ, at).Interface().(Restorer))
	}
}
