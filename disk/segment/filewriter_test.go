package segment

import (
	"reflect"
	"slices"
	"testing"
)

// A task uses these types without the lock, so they must not lead to the state that the lock guards.
func TestTaskStateCannotReachTheLockedState(t *testing.T) {
	locked := []reflect.Type{reflect.TypeFor[Dir](), reflect.TypeFor[Log](), reflect.TypeFor[journalWriter](),
		reflect.TypeFor[scheduler]()}
	seen := map[reflect.Type]bool{}
	var visit func(path string, typ reflect.Type)
	visit = func(path string, typ reflect.Type) {
		if slices.Contains(locked, typ) {
			t.Errorf("%s leads to a %s", path, typ.Name())
			return
		}
		if seen[typ] {
			return
		}
		seen[typ] = true
		switch typ.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
			visit(path, typ.Elem())
		case reflect.Struct:
			for field := range typ.Fields() {
				visit(path+"."+field.Name, field.Type)
			}
		}
	}
	visit("fileWriter", reflect.TypeFor[fileWriter]())
	visit("logFiles", reflect.TypeFor[logFiles]())
}
