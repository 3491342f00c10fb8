// Package columns describes the schema of an Iceberg table, and decides how it evolves.
// docs/reference/iceberg-columns.md specifies the rules.
package columns

import (
	"fmt"
	"slices"
)

// Kind is an Iceberg type without its parameters.
type Kind uint8

// The types of format version 2. Unknown stands for any other type.
const (
	Unknown Kind = iota
	Boolean
	Int
	Long
	Float
	Double
	Date
	Time
	Timestamp
	TimestampTZ
	String
	Binary
	UUID
	Fixed
	Decimal
	Struct
	List
	Map
)

var kindNames = []string{"unknown", "boolean", "int", "long", "float", "double", "date", "time", "timestamp",
	"timestamptz", "string", "binary", "uuid", "fixed", "decimal", "struct", "list", "map"}

func (k Kind) String() string { return kindNames[k] }

// Nested reports whether the kind is Struct, List or Map.
func (k Kind) Nested() bool { return k >= Struct }

// Type is the type of a column.
type Type struct {
	Kind             Kind
	Precision, Scale int // of a Decimal
	Length           int // of a Fixed
	// Fields holds the fields of a Struct, the element of a List, or the key and the value of a Map.
	Fields []Field

	logical Logical // of a record's field
	digits  Digits  // of a DecimalText
	unknown string  // the JSON of an Unknown type
	other   attributes
}

// Field is a column, or a part of a nested column.
type Field struct {
	ID       int
	Name     string
	Required bool
	Type     Type
	Doc      string

	other attributes
}

// Schema is the schema of a table. Its JSON form is Iceberg's, and preserves what other engines have added.
type Schema struct {
	ID     int
	Fields []Field

	other attributes
}

// Of returns a type without parameters.
func Of(k Kind) Type { return Type{Kind: k} }

// DecimalOf returns a decimal type, and whether Iceberg supports it.
func DecimalOf(precision, scale int) (Type, bool) {
	supported := precision >= 1 && precision <= 38 && scale >= 0 && scale <= precision
	return Type{Kind: Decimal, Precision: precision, Scale: scale}, supported
}

// StructOf returns a struct type.
func StructOf(fields ...Field) Type { return Type{Kind: Struct, Fields: fields} }

// ListOf returns a list type.
func ListOf(element Type) Type {
	return Type{Kind: List, Fields: []Field{{Name: "element", Type: element}}}
}

// MapOf returns a map type.
func MapOf(key, value Type) Type {
	return Type{Kind: Map, Fields: []Field{{Name: "key", Type: key, Required: true}, {Name: "value", Type: value}}}
}

// String returns Iceberg's name of the type, without the fields of a nested type.
func (t Type) String() string {
	switch t.Kind {
	case Decimal:
		return fmt.Sprintf("decimal(%d, %d)", t.Precision, t.Scale)
	case Fixed:
		return fmt.Sprintf("fixed[%d]", t.Length)
	}
	return t.Kind.String()
}

// MaxID returns the highest field ID.
func (s Schema) MaxID() (id int) {
	for _, f := range s.Fields {
		id = max(id, f.ID, Schema{Fields: f.Type.Fields}.MaxID())
	}
	return id
}

// FieldID returns the ID of a top-level column. It finds a _kafka_ column also after another engine has renamed it.
func (s Schema) FieldID(name string) (int, bool) {
	i := slices.IndexFunc(s.Fields, func(f Field) bool { return f.Name == name })
	if k := slices.IndexFunc(kafkaFields(), func(f Field) bool { return f.Name == name }); k >= 0 {
		i = s.KafkaPositions()[k]
	}
	if i < 0 {
		return 0, false
	}
	return s.Fields[i].ID, true
}

// Leaves counts the columns of primitive types.
func Leaves(fields []Field) (count int) {
	for i := range fields {
		if t := &fields[i].Type; t.Kind.Nested() {
			count += Leaves(t.Fields)
		} else {
			count++
		}
	}
	return count
}

func clone(fields []Field) []Field {
	fields = slices.Clone(fields)
	for i := range fields {
		fields[i].Type.Fields = clone(fields[i].Type.Fields)
	}
	return fields
}
