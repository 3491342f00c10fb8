package main

import (
	"context"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
)

// movedAPI compares the parts of the API that apidiff misjudges after a type has moved into an internal package and
// left an alias behind. apidiff identifies a type by its import path. It therefore reports the alias, and every
// signature that uses it, as changed, and does not compare the fields and methods of the type.
type movedAPI struct {
	released, today types.Importer
}

// importerOf loads the packages of a tree from the compiler's export data.
func importerOf(ctx context.Context, t *tree) (types.Importer, error) {
	list, err := output(ctx, t.dir, "go", "list", "-buildvcs=false", "-export", "-f", "{{.ImportPath}} {{.Export}}",
		"./...")
	files := map[string]string{}
	for line := range strings.Lines(list) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		files[path] = file
	}
	open := func(path string) (io.ReadCloser, error) { return os.Open(files[path]) }
	return importer.ForCompiler(token.NewFileSet(), "gc", open), err
}

// compare corrects the changes that apidiff has reported for a released package. It drops a report of a changed type
// if the only difference is the location of a type. It adds the fields and methods that a moved type has lost or
// changed, in the format of apidiff. The changes of other packages pass through.
func (m movedAPI) compare(pkg string, reported []string) (changes []string, err error) {
	released, err := m.released.Import("odradek/" + pkg)
	if err != nil {
		return nil, fmt.Errorf("cannot load the released package %s: %w", pkg, err)
	}
	prefix := "./" + pkg + "."
	unchanged := map[string]bool{}
	for _, name := range released.Scope().Names() {
		old := released.Scope().Lookup(name)
		current := m.successor(old)
		if current == nil {
			continue // The name is not exported, or apidiff reports its removal.
		}
		before, after := m.symbols(old), m.symbols(current)
		for _, symbol := range slices.Sorted(maps.Keys(before)) {
			now, exists := after[symbol]
			switch {
			case now == before[symbol]:
				// A report about a type as a whole hides its members, and only those of a moved type are compared here.
				unchanged[prefix+symbol] = symbol != name || !isType(current) || hasMoved(current)
			case !hasMoved(current):
				// apidiff reports the difference.
			case !exists:
				changes = append(changes, prefix+symbol+": removed")
			default:
				changes = append(changes, prefix+symbol+": changed from "+before[symbol]+" to "+now)
			}
		}
	}
	for _, change := range reported {
		if symbol, _, ok := strings.Cut(change, ": changed from "); !ok || !unchanged[symbol] {
			changes = append(changes, change)
		}
	}
	return changes, nil
}

// successor returns what today's tree exports under the import path and name of an object, or nil.
func (m movedAPI) successor(old types.Object) types.Object {
	if !old.Exported() || !strings.HasPrefix(old.Pkg().Path(), "odradek/") {
		return nil
	}
	pkg, err := m.today.Import(old.Pkg().Path())
	if err != nil {
		return nil // The package no longer exists.
	}
	return pkg.Scope().Lookup(old.Name())
}

func isInternal(path string) bool { return strings.Contains("/"+path+"/", "/internal/") }

func isType(object types.Object) bool {
	_, ok := object.(*types.TypeName)
	return ok
}

// hasMoved reports whether an object is an alias of a type in an internal package.
func hasMoved(object types.Object) bool {
	named, isNamed := types.Unalias(object.Type()).(*types.Named)
	return isType(object) && isNamed && named.Obj().Pkg() != nil && isInternal(named.Obj().Pkg().Path())
}

// symbols describes an object and, for a type, each exported field and method. The keys are the names that apidiff
// uses: T, T.Field, T.Method and (*T).Method.
func (m movedAPI) symbols(object types.Object) map[string]string {
	name, t := object.Name(), object.Type()
	switch object.(type) {
	case *types.Const:
		return map[string]string{name: "const " + m.describe(t)}
	case *types.Var:
		return map[string]string{name: "var " + m.describe(t)}
	case *types.Func:
		return map[string]string{name: m.describe(t)}
	}
	symbols := map[string]string{name: m.describe(t.Underlying())}
	switch t.Underlying().(type) {
	case *types.Struct:
		symbols[name] = "struct"
	case *types.Interface:
		symbols[name] = "interface"
	}
	for _, field := range fieldNames(t, map[types.Type]bool{}) {
		selected, _, _ := types.LookupFieldOrMethod(t, false, nil, field)
		if v, ok := selected.(*types.Var); ok { // A promoted field can be hidden or ambiguous.
			symbols[name+"."+field] = "field " + m.describe(v.Type())
		}
	}
	for receiver, t := range map[string]types.Type{name: t, "(*" + name + ")": types.NewPointer(t)} {
		for method := range types.NewMethodSet(t).Methods() {
			if method.Obj().Exported() {
				symbols[receiver+"."+method.Obj().Name()] = m.describe(method.Type())
			}
		}
	}
	return symbols
}

// fieldNames returns the exported fields of a struct and of the structs that it embeds.
func fieldNames(t types.Type, seen map[types.Type]bool) (names []string) {
	if pointer, ok := types.Unalias(t).(*types.Pointer); ok {
		t = pointer.Elem()
	}
	fields, ok := t.Underlying().(*types.Struct)
	if !ok || seen[fields] {
		return nil
	}
	seen[fields] = true
	for field := range fields.Fields() {
		if field.Exported() {
			names = append(names, field.Name())
		}
		if field.Embedded() {
			names = append(names, fieldNames(field.Type(), seen)...)
		}
	}
	return names
}

// describe returns the same text for a released type and for its equivalent in today's tree. The text omits aliases
// and the names of parameters.
func (m movedAPI) describe(t types.Type) string {
	var parts []string
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		return m.describeNamed(t)
	case *types.Basic:
		return types.Typ[t.Kind()].String() // byte is uint8
	case *types.Pointer:
		return "*" + m.describe(t.Elem())
	case *types.Slice:
		return "[]" + m.describe(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), m.describe(t.Elem()))
	case *types.Map:
		return "map[" + m.describe(t.Key()) + "]" + m.describe(t.Elem())
	case *types.Signature:
		parameters := m.describe(t.Params())
		if t.Variadic() {
			parameters += "..."
		}
		return "func(" + parameters + ") (" + m.describe(t.Results()) + ")"
	case *types.Tuple:
		for v := range t.Variables() {
			parts = append(parts, m.describe(v.Type()))
		}
		return strings.Join(parts, ", ")
	case *types.Struct:
		for field := range t.Fields() {
			parts = append(parts, field.Name()+" "+m.describe(field.Type()))
		}
		return "struct{" + strings.Join(parts, "; ") + "}"
	default:
		return t.String() // This text contains import paths, so it can only report too many changes.
	}
}

// describeNamed names a type by today's definition. A program cannot import an internal package, so the directory of
// such a package is not part of the name.
func (m movedAPI) describeNamed(t *types.Named) string {
	object := t.Obj()
	if object.Pkg() == nil {
		return object.Name() // error
	}
	if current := m.successor(object); current != nil {
		if named, ok := types.Unalias(current.Type()).(*types.Named); ok && named.Obj().Pkg() != nil {
			object = named.Obj()
		}
	}
	name := object.Pkg().Path() + "." + object.Name()
	if isInternal(object.Pkg().Path()) {
		name = object.Pkg().Name() + "." + object.Name()
	}
	for argument := range t.TypeArgs().Types() {
		name += "[" + m.describe(argument) + "]"
	}
	return name
}
