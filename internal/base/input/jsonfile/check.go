package jsonfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// Field describes a JSON field of a struct.
type Field struct {
	Name               string
	Type               reflect.Type
	optional, nullable bool
}

var fieldCache sync.Map // reflect.Type to []Field

// Fields returns the JSON fields of a struct type, including the fields of embedded structs.
func Fields(t reflect.Type) []Field {
	if cached, ok := fieldCache.Load(t); ok {
		return cached.([]Field)
	}
	var fields []Field
	for _, f := range reflect.VisibleFields(t) {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if !f.IsExported() || f.Anonymous || name == "-" {
			continue
		}
		if name == "" {
			name = f.Name
		}
		input := f.Tag.Get("input")
		fields = append(fields, Field{Name: name, Type: f.Type, nullable: strings.Contains(input, "nullable"),
			optional: strings.Contains(options, "omit") || strings.Contains(input, "optional")})
	}
	fieldCache.Store(t, fields)
	return fields
}

// path is the location of a value, such as partitions[2].replicas. The top-level value has a nil path.
type path struct {
	parent *path
	name   string
	index  int // -1 for a member of an object
}

func (p *path) String() string {
	switch {
	case p == nil:
		return ""
	case p.index >= 0:
		return fmt.Sprintf("%s[%d]", p.parent.String(), p.index)
	case p.parent == nil:
		return p.name
	}
	return p.parent.String() + "." + p.name
}

func (p *path) subject() string {
	if p == nil {
		return "the top-level value"
	}
	return fmt.Sprintf("field %q", p.String())
}

// checker compares a JSON value with a Go type.
type checker struct {
	unknown      Unknown
	partial      bool // Accept missing and null struct fields.
	checkScalars bool // Decoding has failed: find the value that caused it.
}

func (c checker) check(v *Value, t reflect.Type, at *path) error {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if v.IsNull() {
		return v.Errorf("%s is null", at.subject())
	}
	switch kind, first := t.Kind(), v.Raw[0]; {
	case kind == reflect.Struct && first == '{':
		return c.checkStruct(v, Fields(t), at)
	case kind == reflect.Map && first == '{', kind == reflect.Slice && first == '[':
		return c.checkElements(v, t.Elem(), at)
	case !c.checkScalars:
		return nil
	}
	err := json.Unmarshal([]byte(v.Raw), reflect.New(t).Interface())
	var mismatch *json.UnmarshalTypeError
	switch {
	case errors.As(err, &mismatch) && strings.HasPrefix(mismatch.Value, "number "):
		return v.Errorf("%s is %s: expected an integer in the range of %s", at.subject(), v.Raw, t.Kind())
	case errors.As(err, &mismatch) && mismatch.Err != nil: // The type is right, but the content is invalid.
		return v.Errorf("%s: %w", at.subject(), mismatch.Err)
	case errors.As(err, &mismatch):
		return v.Errorf("%s cannot be %s", at.subject(), v.kind())
	case err != nil:
		return v.Errorf("%s: %w", at.subject(), err)
	}
	return nil
}

func (c checker) checkElements(v *Value, element reflect.Type, at *path) error {
	keys := map[string]bool{}
	for i := range v.Children {
		child, childPath := &v.Children[i], &path{parent: at, index: i}
		if v.Raw[0] == '{' {
			childPath.name, childPath.index = child.Name, -1
			if keys[child.Name] {
				return child.Errorf("%s appears twice", childPath.subject())
			}
			keys[child.Name] = true
		}
		if err := c.check(child, element, childPath); err != nil {
			return err
		}
	}
	return nil
}

func (c checker) checkStruct(v *Value, fields []Field, at *path) error {
	present := make([]bool, len(fields))
	for i := range v.Children {
		member := &v.Children[i]
		memberPath := &path{at, member.Name, -1}
		n := slices.IndexFunc(fields, func(f Field) bool { return strings.EqualFold(f.Name, member.Name) })
		switch {
		case n < 0 && c.unknown == RejectUnknown:
			return member.Errorf("unknown %s", memberPath.subject())
		case n < 0:
			continue
		case present[n]:
			return member.Errorf("%s appears twice", memberPath.subject())
		}
		present[n] = true
		if member.IsNull() && (c.partial || fields[n].nullable) {
			continue
		}
		if err := c.check(member, fields[n].Type, memberPath); err != nil {
			return err
		}
	}
	for n, f := range fields {
		if !present[n] && !f.optional && !c.partial {
			return v.Errorf("%s is missing", (&path{at, f.Name, -1}).subject())
		}
	}
	return nil
}
