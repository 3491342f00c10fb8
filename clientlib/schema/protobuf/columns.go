package protobuf

import (
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/internal/base/iceberg/columns"
	"odradek/internal/base/iceberg/values"
)

// messageColumn is one use of a message in an Iceberg table.
type messageColumn struct {
	descriptor protoreflect.MessageDescriptor
	target     columns.Type
	asJSON     bool
	fields     []*fieldColumn
	byNumber   map[protowire.Number]int
	collapse   collapser // set for a message that becomes a primitive column
}

// fieldColumn caches what the decoder needs from a field's descriptor.
type fieldColumn struct {
	descriptor  protoreflect.FieldDescriptor
	kind        protoreflect.Kind
	wireType    protowire.Type
	cardinality protoreflect.Cardinality
	nullable    bool
	oneof       int // the index of the field's oneof, or -1
	message     *messageColumn
	target      columns.Type
}

// Converter implements [values.Convertible].
func (s *parsed) Converter(index []int) (values.Converter, error) {
	descriptor, err := s.message(index)
	if err != nil {
		return values.Converter{}, err
	}
	var p columnPlanner
	root := p.planStruct(descriptor, 0)
	return values.Converter{Type: root.target, Convert: func(payload []byte, a *values.Arena) (values.Value, error) {
		return (&rowDecoder{s, a}).message(root, payload)
	}}, p.Err
}

type columnPlanner struct {
	values.TypeBudget
	enclosing []protoreflect.FullName
}

func (p *columnPlanner) planStruct(descriptor protoreflect.MessageDescriptor, level int) *messageColumn {
	m := &messageColumn{descriptor: descriptor, target: columns.StructOf(), byNumber: map[protowire.Number]int{}}
	p.enclosing = append(p.enclosing, descriptor.FullName())
	for i := range descriptor.Fields().Len() {
		field := descriptor.Fields().Get(i)
		m.fields, m.byNumber[field.Number()] = append(m.fields, p.planField(field, level+1)), i
		m.target.Fields = append(m.target.Fields, p.Field(string(field.Name()), m.fields[i].target))
	}
	p.enclosing = p.enclosing[:len(p.enclosing)-1]
	return m
}

func (p *columnPlanner) planField(field protoreflect.FieldDescriptor, level int) *fieldColumn {
	f := &fieldColumn{descriptor: field, kind: field.Kind(), wireType: wireTypeOf(field.Kind()), oneof: -1,
		cardinality: field.Cardinality(), nullable: field.HasPresence() && !field.ContainingMessage().IsMapEntry()}
	if oneof := field.ContainingOneof(); oneof != nil && oneof.Fields().Len() > 1 {
		f.oneof = oneof.Index()
	}
	if field.IsList() {
		level++
	}
	switch {
	case !p.Visit(level):
	case field.IsMap():
		f.message = p.planStruct(field.Message(), level)
		f.target = columns.MapOf(f.message.fields[0].target, f.message.fields[1].target)
	case field.Message() != nil:
		f.message = p.planMessage(field, level)
		f.target = f.message.target
	default:
		f.target = scalarColumn(f.kind)
	}
	if field.IsList() {
		f.target = columns.ListOf(f.target)
	}
	return f
}

func (p *columnPlanner) planMessage(field protoreflect.FieldDescriptor, level int) *messageColumn {
	descriptor := field.Message()
	if name := descriptor.FullName(); descriptor.Fields().Len() == 0 || slices.Contains(p.enclosing, name) ||
		slices.Contains(dynamicMessages, name) {
		return &messageColumn{descriptor: descriptor, target: columns.Of(columns.String), asJSON: true}
	}
	target, collapse := wellKnownColumn(field)
	if collapse == nil {
		return p.planStruct(descriptor, level)
	}
	m := p.planStruct(descriptor, 0)
	m.target, m.collapse = target, collapse
	return m
}

func scalarColumn(kind protoreflect.Kind) columns.Type {
	switch kind {
	case protoreflect.BoolKind:
		return columns.Of(columns.Boolean)
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		return columns.Of(columns.Int)
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return columns.Type{Kind: columns.Decimal, Precision: 20}
	case protoreflect.FloatKind:
		return columns.Of(columns.Float)
	case protoreflect.DoubleKind:
		return columns.Of(columns.Double)
	case protoreflect.StringKind, protoreflect.EnumKind:
		return columns.Of(columns.String)
	case protoreflect.BytesKind:
		return columns.Of(columns.Binary)
	}
	return columns.Of(columns.Long)
}
