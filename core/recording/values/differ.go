package values

import (
	"bytes"
	"fmt"
	"reflect"
	"strconv"
	"unsafe"
)

// Difference describes the first field in which two values differ.
type Difference struct {
	Path       string // such as Calls[0](BrokerRegistrationRequest).Features
	One, Other string
}

// Differ returns the first difference between two trees, or nil. It skips the fields that ignored selects, and treats
// empty and nil slices as equal.
func (f Form[T]) Differ(one, other *T, ignored func(typ, field string) bool) *Difference {
	return differ(f.plan, unsafe.Pointer(one), unsafe.Pointer(other), ignored)
}

func differ(p *plan, a, b unsafe.Pointer, ignored func(typ, field string) bool) *Difference {
	same := true
	switch p.form {
	case formStruct:
		for i := range p.fields {
			f := &p.fields[i]
			d := differ(f.plan, unsafe.Add(a, f.offset), unsafe.Add(b, f.offset), ignored)
			if d != nil && !ignored(p.name, f.name) {
				return d.within("." + f.name)
			}
		}
	case formArray:
		return differEach(p.elem, a, b, p.count, ignored)
	case formList:
		one, other := (*slice)(a), (*slice)(b)
		if one.len != other.len {
			return &Difference{One: summarizeList(p.at(a)), Other: summarizeList(p.at(b))}
		}
		return differEach(p.elem, one.data, other.data, one.len, ignored)
	case formPointer:
		if same = isNil(a) == isNil(b); same && !isNil(a) {
			return differ(p.elem, *(*unsafe.Pointer)(a), *(*unsafe.Pointer)(b), ignored)
		}
	case formAny:
		if same = isNil(a) == isNil(b); !same || isNil(a) {
			break
		}
		concrete, one := unbox(p, a)
		otherConcrete, other := unbox(p, b)
		if same = concrete == otherConcrete; same {
			return differ(concrete, one, other, ignored).within("(" + summarize(p.at(a)) + ")")
		}
	case formBytes:
		same = bytes.Equal(*(*[]byte)(a), *(*[]byte)(b))
	case formMap:
		same = p.at(a).Len()+p.at(b).Len() == 0 || reflect.DeepEqual(p.at(a).Interface(), p.at(b).Interface())
	default:
		same = p.at(a).Equal(p.at(b))
	}
	if same {
		return nil
	}
	return &Difference{One: summarize(p.at(a)), Other: summarize(p.at(b))}
}

func differEach(p *plan, a, b unsafe.Pointer, n int, ignored func(typ, field string) bool) *Difference {
	for i := range n {
		at := uintptr(i) * p.size
		if d := differ(p, unsafe.Add(a, at), unsafe.Add(b, at), ignored); d != nil {
			return d.within("[" + strconv.Itoa(i) + "]")
		}
	}
	return nil
}

func (d *Difference) within(step string) *Difference {
	if d != nil {
		d.Path = step + d.Path
	}
	return d
}

// maxListed limits the elements of a slice that are printed.
const maxListed = 12

func summarizeList(v reflect.Value) string {
	var words []string
	for i := range min(v.Len(), maxListed) {
		words = append(words, summarize(v.Index(i)))
	}
	if len(words) == 0 {
		return "none"
	}
	return fmt.Sprintf("%d: %v", v.Len(), words)
}

// summarize returns a short description of a value. For a struct, that is its first nonempty string or else its type
// name.
func summarize(v reflect.Value) string {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if v.IsNil() {
			return "none"
		}
		if concrete := reflect.Indirect(v.Elem()); v.Kind() == reflect.Interface && concrete.IsValid() {
			return concrete.Type().Name()
		}
		return summarize(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).Kind() == reflect.String && v.Field(i).Len() > 0 {
				return summarize(v.Field(i))
			}
		}
		return v.Type().Name()
	case reflect.String:
		return strconv.Quote(v.String())
	case reflect.Slice, reflect.Map:
		return strconv.Itoa(v.Len()) + " long"
	}
	return fmt.Sprint(v)
}
