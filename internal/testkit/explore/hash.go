package explore

import (
	"hash/maphash"
	"math"
	"math/bits"
	"reflect"
	"slices"
	"sync"
)

var seed = maphash.MakeSeed()

// Hash returns a hash of all data that the values contain or point to, including unexported fields. It ignores
// functions, and the difference between nil and empty slices or maps. A search that hashes the real code's state needs
// no change when that code gains a field.
func Hash(values ...any) uint64 { return hash(0, reflect.ValueOf(values), make([]uintptr, 0, 16)) }

func mix(h, x uint64) uint64 {
	high, low := bits.Mul64(bits.RotateLeft64(h, 23)^x^0xa0761d6478bd642f, 0xe7037ed1a0b428db)
	return high ^ low
}

// hash adds a value to h. The path lists the pointers that lead to the value, so that a cycle ends.
func hash(h uint64, v reflect.Value, path []uintptr) uint64 {
	switch v.Kind() {
	case reflect.Bool:
		if v.Bool() {
			return mix(h, 1)
		}
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return mix(h, uint64(v.Int()))
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return mix(h, v.Uint())
	case reflect.Float32, reflect.Float64:
		return mix(h, math.Float64bits(v.Float()))
	case reflect.String:
		return mix(h, maphash.String(seed, v.String()))
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			h = hash(h, v.Index(i), path)
		}
		return mix(h, uint64(v.Len()))
	case reflect.Struct:
		for i := range v.NumField() {
			h = hash(h, v.Field(i), path)
		}
	case reflect.Map:
		var sum uint64
		for entry := v.MapRange(); entry.Next(); {
			sum += hash(hash(0, entry.Key(), path), entry.Value(), path)
		}
		return mix(h, sum)
	case reflect.Interface:
		if !v.IsNil() {
			return hash(mix(h, maphash.Comparable(seed, v.Elem().Type())), v.Elem(), path)
		}
	case reflect.Pointer:
		if !v.IsNil() && !slices.Contains(path, v.Pointer()) {
			return hash(mix(h, 1), v.Elem(), append(path, v.Pointer()))
		}
	}
	return mix(h, 0)
}

var interned sync.Map // from a hash to the first pointer with that hash

// Intern returns the same pointer for all equal values, so that a state can hold and compare them cheaply. The caller
// must not modify the value afterwards.
func Intern[T any](value T) *T {
	first, _ := interned.LoadOrStore(Hash(&value), &value)
	return first.(*T)
}
