// Package translate copies plain data between the types of two releases, matching fields by name. Values of the same
// type on both sides, such as byte slices and kmsg requests, are shared and not copied. A field that the source lacks
// stays zero. A field that the target lacks must be zero, so that nothing is lost silently. Start reading at To.
package translate

import (
	"fmt"
	"reflect"
	"slices"
	"sync"
)

// Translator caches how each pair of types is copied. The zero value is ready to use. After the last call of Special,
// it is safe for concurrent use.
type Translator struct {
	OmitsAll bool // every field that the target lacks may be left out

	plans   sync.Map // maps a pair to its plan
	omitted map[reflect.Type][]string
}

type pair struct{ to, from reflect.Type }

// plan copies a non-zero value to a zero one.
type plan func(to, from reflect.Value)

// Special registers a function that translates a pair of types wherever they occur. Use it for a number whose meaning
// has changed, or for a type that is not plain data. A zero value stays zero.
func Special[To, From any](t *Translator, f func(From) To) {
	t.plans.Store(pair{reflect.TypeFor[To](), reflect.TypeFor[From]()}, plan(func(to, from reflect.Value) {
		to.Set(reflect.ValueOf(f(from.Interface().(From))))
	}))
}

// Omit declares fields of From that the other release does not have and that may be left out, such as
// the contents of a file that it never reads. It must be called before the first translation.
func Omit[From any](t *Translator, fields ...string) {
	from := reflect.TypeFor[From]()
	for _, name := range fields {
		if _, ok := from.FieldByName(name); !ok {
			panic(fmt.Sprintf("translate: %v has no field %s", from, name))
		}
	}
	if t.omitted == nil {
		t.omitted = map[reflect.Type][]string{}
	}
	t.omitted[from] = append(t.omitted[from], fields...)
}

// To converts from to type T. It panics if a non-zero field has no counterpart in T.
func To[T, From any](t *Translator, from *From) (to T) {
	t.set(reflect.ValueOf(&to).Elem(), reflect.ValueOf(from).Elem())
	return to
}

func (t *Translator) set(to, from reflect.Value) {
	if !from.IsZero() {
		t.plan(to.Type(), from.Type())(to, from)
	}
}

func (t *Translator) plan(to, from reflect.Type) plan {
	p, known := t.plans.Load(pair{to, from})
	if !known {
		p, _ = t.plans.LoadOrStore(pair{to, from}, t.planOf(to, from))
	}
	return p.(plan)
}

func (t *Translator) planOf(to, from reflect.Type) plan {
	switch kind := from.Kind(); {
	case to == from:
		return reflect.Value.Set
	case to.Kind() != kind:
	case kind == reflect.Struct:
		return t.planOfStruct(to, from)
	case kind == reflect.Pointer:
		return func(to, from reflect.Value) {
			to.Set(reflect.New(to.Type().Elem()))
			t.set(to.Elem(), from.Elem())
		}
	case kind == reflect.Slice:
		return func(to, from reflect.Value) {
			to.Set(reflect.MakeSlice(to.Type(), from.Len(), from.Len()))
			t.setElements(to, from)
		}
	case kind >= reflect.Int && kind <= reflect.Int64: // Convert would allocate.
		return func(to, from reflect.Value) { to.SetInt(from.Int()) }
	case kind >= reflect.Uint && kind <= reflect.Uint64:
		return func(to, from reflect.Value) { to.SetUint(from.Uint()) }
	case kind != reflect.Interface && from.ConvertibleTo(to):
		return func(to, from reflect.Value) { to.Set(from.Convert(to.Type())) }
	case kind == reflect.Array && to.Len() == from.Len():
		return t.setElements
	}
	panic(fmt.Sprintf("translate: cannot convert %v to %v; register a Special conversion in the bridge", from, to))
}

func (t *Translator) setElements(to, from reflect.Value) {
	for i := range from.Len() {
		t.set(to.Index(i), from.Index(i))
	}
}

func (t *Translator) planOfStruct(to, from reflect.Type) plan {
	// An entry is nil if the target has no such field.
	targets, plans := make([][]int, from.NumField()), make([]func() plan, from.NumField())
	for i := range targets {
		if f, ok := to.FieldByName(from.Field(i).Name); ok && f.IsExported() {
			targets[i] = f.Index
			// Plan lazily, because types may be recursive.
			plans[i] = sync.OnceValue(func() plan { return t.plan(f.Type, from.Field(i).Type) })
		}
	}
	return func(to, from reflect.Value) {
		for i, target := range targets {
			switch field := from.Field(i); {
			case field.IsZero():
			case target != nil:
				plans[i]()(to.FieldByIndex(target), field)
			case !t.OmitsAll && !slices.Contains(t.omitted[from.Type()], from.Type().Field(i).Name):
				panic(fmt.Sprintf("translate: %v.%s is set, but the other release has no such field", from.Type(),
					from.Type().Field(i).Name))
			}
		}
	}
}
