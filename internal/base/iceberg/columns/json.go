package columns

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// attributes holds the members of a JSON object that this package does not interpret. It is never modified.
type attributes map[string]json.RawMessage

// members binds the keys of a JSON object to pointers.
type members map[string]any

func (m members) marshal(other attributes) ([]byte, error) {
	for key, value := range other {
		m[key] = value
	}
	return json.Marshal(m)
}

func (m members) unmarshal(data []byte) (other attributes, err error) {
	err = json.Unmarshal(data, &other)
	for key, target := range m {
		if value, ok := other[key]; ok {
			err = cmp.Or(err, json.Unmarshal(value, target))
			delete(other, key)
		}
	}
	if len(other) == 0 {
		return nil, err
	}
	return other, err
}

func (s *Schema) members() members {
	return members{"type": new("struct"), "schema-id": &s.ID, "fields": &s.Fields}
}

// MarshalJSON implements [json.Marshaler].
func (s Schema) MarshalJSON() ([]byte, error) { return s.members().marshal(s.other) }

// UnmarshalJSON implements [json.Unmarshaler].
func (s *Schema) UnmarshalJSON(data []byte) (err error) {
	*s = Schema{}
	s.other, err = s.members().unmarshal(data)
	return err
}

func (f *Field) members() members {
	return members{"id": &f.ID, "name": &f.Name, "required": &f.Required, "type": &f.Type, "doc": &f.Doc}
}

// MarshalJSON implements [json.Marshaler].
func (f Field) MarshalJSON() ([]byte, error) {
	m := f.members()
	if f.Doc == "" {
		delete(m, "doc")
	}
	return m.marshal(f.other)
}

// UnmarshalJSON implements [json.Unmarshaler].
func (f *Field) UnmarshalJSON(data []byte) (err error) {
	f.other, err = f.members().unmarshal(data)
	return err
}

func (t *Type) members() members {
	m := members{"type": new(t.Kind.String())}
	if t.Kind == Struct {
		m["fields"] = &t.Fields
		return m
	}
	for i := range t.Fields {
		f := &t.Fields[i]
		m[f.Name], m[f.Name+"-id"], m[f.Name+"-required"] = &f.Type, &f.ID, &f.Required
	}
	delete(m, "key-required")
	return m
}

// MarshalJSON implements [json.Marshaler].
func (t Type) MarshalJSON() ([]byte, error) {
	switch {
	case t.unknown != "":
		return []byte(t.unknown), nil
	case t.Kind.Nested():
		return t.members().marshal(t.other)
	}
	return json.Marshal(t.String())
}

// UnmarshalJSON implements [json.Unmarshaler].
func (t *Type) UnmarshalJSON(data []byte) (err error) {
	var head struct{ Type string }
	if json.Unmarshal(data, &head) != nil {
		*t = parsePrimitive(data)
		return nil
	}
	switch head.Type {
	case "struct":
		*t = StructOf()
	case "list":
		*t = ListOf(Type{})
	case "map":
		*t = MapOf(Type{}, Type{})
	default:
		*t = Type{unknown: string(data)}
		return nil
	}
	t.other, err = t.members().unmarshal(data)
	return err
}

func parsePrimitive(data []byte) Type {
	name := strings.ReplaceAll(string(bytes.Trim(data, `"`)), " ", "")
	if i := slices.Index(kindNames[:Fixed], name); i > 0 {
		return Of(Kind(i))
	}
	var size, scale int
	if _, err := fmt.Sscanf(name, "decimal(%d,%d)", &size, &scale); err == nil {
		if t, ok := DecimalOf(size, scale); ok {
			return t
		}
	}
	if _, err := fmt.Sscanf(name, "fixed[%d]", &size); err == nil && size > 0 {
		return Type{Kind: Fixed, Length: size}
	}
	return Type{unknown: string(data)}
}
