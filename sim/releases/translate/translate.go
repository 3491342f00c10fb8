// Package translate copies plain data between the types of two releases, field by field of the same name.
//
// What has the same type on both sides is shared, not copied: bytes, and requests of kmsg. A field that the
// source lacks stays zero. One that the target lacks must be zero, so nothing is lost without a word.
package translate

import (
	"fmt"
	"reflect"
	"slices"
	"sync"
)

// Translator knows how each pair of types is copied. The zero value is ready; after the last Special,
// several goroutines may use it.
type Translator struct {
	plans   sync.Map // by pair: plan
	omitted map[reflect.Type][]string
}

type pair struct{ to, from reflect.Type }

// plan sets to, which is zero, from a value that is not.
type plan func(to, from reflect.Value)

// Special has a pair of types translated by a function wherever they meet: a number that has changed its
// meaning, or what is no plain data. Zero stays zero.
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

// To returns from as a value of another type. It panics if something has no place there.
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
	case kind >= reflect.Int && kind <= reflect.Int64: // Convert would allocate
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
	places, plans := make([][]int, from.NumField()), make([]func() plan, from.NumField()) // nil: it has no place
	for i := range places {
		if f, ok := to.FieldByName(from.Field(i).Name); ok && f.IsExported() {
			places[i] = f.Index
			plans[i] = sync.OnceValue(func() plan { return t.plan(f.Type, from.Field(i).Type) }) // types may recur
		}
	}
	return func(to, from reflect.Value) {
		for i, place := range places {
			switch field := from.Field(i); {
			case field.IsZero():
			case place != nil:
				plans[i]()(to.FieldByIndex(place), field)
			case !slices.Contains(t.omitted[from.Type()], from.Type().Field(i).Name):
				panic(fmt.Sprintf("translate: %v.%s is set, but the other release has no such field", from.Type(),
					from.Type().Field(i).Name))
			}
		}
	}
}
