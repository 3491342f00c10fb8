// Package values serializes Go values by reflection, for the flight recorder. Start with Form, Encoder and Decoder.
//
// A stream describes each struct before its first value, with the struct's name and the names and forms of its fields.
// A reader matches fields by name and skips unknown ones, so releases can read each other's recordings. Renaming a
// recorded type or field therefore changes the format. A struct is encoded as a bitmap, followed by the fields that
// differ from its previous value. Numbers are deltas, and short strings are written only once.
//
// Events are trees. The state of a core is a graph; see graph.go.
//
// The recorder runs on the core's thread, so it accesses fields by offset for speed. Every use of unsafe follows a plan
// that was built from the value's exact type.
package values

import (
	"reflect"
	"sync"
	"unsafe"
)

// form is the kind of encoding that a type uses. The constants are stored in files and must not change.
type form uint8

const (
	formNumber form = iota + 1 // integers, floats and booleans
	formText
	formID // 16 bytes
	formBytes
	formStruct
	formPointer
	formList
	formArray
	formMap
	formAny  // an interface
	formNone // functions, which cannot be encoded
)

// plan is the cached reflection data of a type.
type plan struct {
	typ    reflect.Type
	name   string
	id     int
	form   form
	size   uintptr
	signed bool
	count  int // the length of an array
	key    *plan
	elem   *plan
	fields []field
	points bool // the type contains pointers other than strings and byte slices
}

type field struct {
	name   string
	offset uintptr
	form   form
	*plan
}

var plans = struct {
	sync.Mutex
	of   map[reflect.Type]*plan
	done sync.Map // the plans that are complete
}{of: map[reflect.Type]*plan{}}

func planOf(t reflect.Type) *plan {
	if p, ok := plans.done.Load(t); ok {
		return p.(*plan)
	}
	plans.Lock()
	defer plans.Unlock()
	p := makePlan(t)
	plans.done.Store(t, p)
	return p
}

func makePlan(t reflect.Type) *plan {
	if p := plans.of[t]; p != nil {
		return p
	}
	p := &plan{typ: t, name: t.String(), id: len(plans.of), size: t.Size(), form: formOf(t)}
	p.points = p.form >= formPointer && p.form != formArray
	plans.of[t] = p
	switch p.form {
	case formNumber:
		p.signed = t.Kind() >= reflect.Int && t.Kind() <= reflect.Int64
	case formPointer, formList:
		p.elem = makePlan(t.Elem())
	case formArray:
		p.points = true // provisional, because the element type may be recursive
		p.elem, p.count = makePlan(t.Elem()), t.Len()
		p.points = p.elem.points
	case formMap:
		p.key, p.elem = makePlan(t.Key()), makePlan(t.Elem())
	case formStruct:
		p.points = true
		points := false
		for i := range t.NumField() {
			f := t.Field(i)
			fieldPlan := makePlan(f.Type)
			p.fields, points = append(p.fields, field{f.Name, f.Offset, fieldPlan.form, fieldPlan}), points ||
				fieldPlan.points
		}
		p.points = points
	}
	return p
}

func formOf(t reflect.Type) form {
	switch k := t.Kind(); {
	case k >= reflect.Bool && k <= reflect.Float64:
		return formNumber
	case k == reflect.String:
		return formText
	case k == reflect.Array && t.Len() == 16 && t.Elem().Kind() == reflect.Uint8:
		return formID
	case k == reflect.Array:
		return formArray
	case k == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		return formBytes
	case k == reflect.Slice:
		return formList
	case k == reflect.Struct:
		return formStruct
	case k == reflect.Pointer:
		return formPointer
	case k == reflect.Map:
		return formMap
	case k == reflect.Interface:
		return formAny
	}
	return formNone
}

// at returns the value at an address. It is settable even if it is an unexported field.
func (p *plan) at(address unsafe.Pointer) reflect.Value { return reflect.NewAt(p.typ, address).Elem() }

// load reads a number.
func (p *plan) load(address unsafe.Pointer) int64 {
	switch {
	case p.size == 8:
		return *(*int64)(address)
	case p.size == 4 && p.signed:
		return int64(*(*int32)(address))
	case p.size == 4:
		return int64(*(*uint32)(address))
	case p.size == 2 && p.signed:
		return int64(*(*int16)(address))
	case p.size == 2:
		return int64(*(*uint16)(address))
	case p.signed:
		return int64(*(*int8)(address))
	}
	return int64(*(*uint8)(address))
}

// store sets a number.
func (p *plan) store(address unsafe.Pointer, n int64) {
	switch {
	case p.size == 8:
		*(*int64)(address) = n
	case p.size == 4:
		*(*int32)(address) = int32(n)
	case p.size == 2:
		*(*int16)(address) = int16(n)
	case p.typ.Kind() == reflect.Bool:
		*(*bool)(address) = n != 0
	default:
		*(*int8)(address) = int8(n)
	}
}

// slice is the memory layout of any slice.
type slice struct {
	data     unsafe.Pointer
	len, cap int
}

// isNil reports whether a pointer, slice, map, interface or function is nil. In each case, the first word is then
// zero.
func isNil(address unsafe.Pointer) bool { return *(*unsafe.Pointer)(address) == nil }

// unbox returns the plan and a copy of the value in an interface.
func unbox(p *plan, address unsafe.Pointer) (*plan, unsafe.Pointer) {
	v := p.at(address).Elem()
	copied := reflect.New(v.Type())
	copied.Elem().Set(v)
	return planOf(v.Type()), copied.UnsafePointer()
}

// Types is the set of types that a decoder may create for interfaces and graph objects.
type Types struct {
	// Examples returns values of those types. All types that they contain are included too. It is called when a decoder
	// first needs a type.
	Examples func() []any

	once  sync.Once
	named map[string]reflect.Type
}

func (ts *Types) find(name string) *plan {
	ts.once.Do(func() {
		ts.named = map[string]reflect.Type{}
		for _, v := range ts.Examples() {
			ts.add(reflect.TypeOf(v))
		}
	})
	if t := ts.named[name]; t != nil {
		return planOf(t)
	}
	return nil
}

func (ts *Types) add(t reflect.Type) {
	if known, ok := ts.named[t.String()]; ok {
		if known != t {
			panic("invariant: two types have the name " + t.String())
		}
		return
	}
	ts.named[t.String()] = t
	switch t.Kind() {
	case reflect.Map:
		ts.add(t.Key())
		ts.add(t.Elem())
	case reflect.Pointer, reflect.Slice, reflect.Array:
		ts.add(t.Elem())
	case reflect.Struct:
		for i := range t.NumField() {
			ts.add(t.Field(i).Type)
		}
	}
}
