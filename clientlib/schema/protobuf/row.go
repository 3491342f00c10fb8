package protobuf

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strconv"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/internal/base/iceberg/columns"
	"odradek/internal/base/iceberg/values"
)

// rowDecoder decodes a payload to the values of Iceberg columns.
type rowDecoder struct {
	schema *parsed
	arena  *values.Arena
}

func (d *rowDecoder) message(m *messageColumn, data []byte) (v values.Value, err error) {
	if err = d.arena.Reserve(int64(len(m.fields))); err != nil {
		return v, err
	}
	if m.asJSON {
		return d.json(m.descriptor, data)
	}
	items := d.arena.Extend(nil, len(m.fields))
	for len(data) > 0 && err == nil {
		number, wireType, size := protowire.ConsumeField(data)
		if size < 0 {
			return v, fmt.Errorf("invalid message %s: %w",
				m.descriptor.FullName(), cleanError(protowire.ParseError(size)))
		}
		if i, known := m.byNumber[number]; known {
			_, tagSize := protowire.ConsumeVarint(data)
			m.selectInOneof(items, i)
			err = d.occurrence(m.fields[i], &items[i], wireType, data[tagSize:size])
		} else {
			d.arena.Lossy = true
		}
		data = data[size:]
	}
	for i := 0; i < len(items) && err == nil; i++ {
		err = d.complete(m.fields[i], &items[i])
	}
	if m.collapse != nil && err == nil {
		return m.collapse(d.arena, items), nil
	}
	return values.Nested(items), err
}

// selectInOneof clears the other fields of a field's oneof, because the last one in the payload wins.
func (m *messageColumn) selectInOneof(items []values.Value, selected int) {
	if oneof := m.fields[selected].oneof; oneof >= 0 && !items[selected].Valid {
		for i, f := range m.fields {
			if f.oneof == oneof {
				items[i] = values.Value{}
			}
		}
	}
}

// occurrence adds one encoded value to a field. It only collects the bytes of a singular message, because all its
// occurrences merge.
func (d *rowDecoder) occurrence(f *fieldColumn, v *values.Value, wireType protowire.Type, data []byte) (err error) {
	switch wireType {
	case protowire.BytesType:
		data, _ = protowire.ConsumeBytes(data)
	case protowire.StartGroupType:
		data, _ = protowire.ConsumeGroup(f.descriptor.Number(), data)
	}
	switch repeated := f.cardinality == protoreflect.Repeated; {
	case wireType != f.wireType && wireType == protowire.BytesType && repeated && f.message == nil:
		for len(data) > 0 && err == nil {
			size := protowire.ConsumeFieldValue(1, f.wireType, data)
			if size < 0 {
				return fmt.Errorf("the packed field %s is truncated", f.descriptor.FullName())
			}
			err, data = d.appendElement(f, v, data[:size]), data[size:]
		}
	case wireType != f.wireType && (wireType != protowire.StartGroupType || !mayBeGroup(f.descriptor)):
		err = fmt.Errorf("the field %s is not encoded as %s", f.descriptor.FullName(), typeName(f.descriptor))
	case repeated:
		err = d.appendElement(f, v, data)
	case f.message == nil:
		*v, err = d.value(f, data)
	case v.Valid:
		v.Bytes = append(v.Bytes, data...)
	default:
		*v = values.Bytes(slices.Clip(data))
	}
	return err
}

func (d *rowDecoder) appendElement(f *fieldColumn, v *values.Value, data []byte) error {
	element, err := d.value(f, data)
	if err != nil {
		return err
	}
	start := len(v.Items)
	v.Items = d.arena.Extend(v.Items, len(f.target.Fields))
	if f.target.Kind == columns.Map {
		copy(v.Items[start:], element.Items)
	} else {
		v.Items[start] = element
	}
	return d.arena.Reserve(int64(len(f.target.Fields)))
}

// complete gives a field its final value, after all its occurrences.
func (d *rowDecoder) complete(f *fieldColumn, v *values.Value) (err error) {
	switch {
	case f.target.Kind == columns.Map:
		*v = d.arena.Map(v.Items)
	case f.cardinality == protoreflect.Repeated:
		v.Valid = true
	case !v.Valid && f.cardinality == protoreflect.Required:
		err = fmt.Errorf("the required field %s is missing", f.descriptor.FullName())
	case v.Valid && f.message != nil, !v.Valid && !f.nullable:
		*v, err = d.value(f, v.Bytes)
	}
	return err
}

// value decodes a single value. Empty data yields the zero value.
func (d *rowDecoder) value(f *fieldColumn, data []byte) (values.Value, error) {
	var bits uint64
	switch {
	case f.message != nil:
		return d.message(f.message, data)
	case f.wireType == protowire.VarintType:
		bits, _ = protowire.ConsumeVarint(data)
	case f.wireType == protowire.Fixed64Type:
		bits, _ = protowire.ConsumeFixed64(data)
	case f.wireType == protowire.Fixed32Type:
		narrow, _ := protowire.ConsumeFixed32(data)
		bits = uint64(narrow)
	case f.kind == protoreflect.BytesKind || utf8.Valid(data):
		return values.Bytes(data), nil
	case f.descriptor.Syntax() == protoreflect.Proto2:
		d.arena.Lossy = true
		return values.Bytes(bytes.ToValidUTF8(data, []byte("\uFFFD"))), nil
	default:
		return values.Value{}, fmt.Errorf("the string field %s is not UTF-8", f.descriptor.FullName())
	}
	return d.number(f, bits), nil
}

func (d *rowDecoder) number(f *fieldColumn, bits uint64) values.Value {
	switch f.kind {
	case protoreflect.BoolKind:
		return values.Bool(bits != 0)
	case protoreflect.Int32Kind, protoreflect.Sfixed32Kind:
		return values.Int(int64(int32(bits)))
	case protoreflect.Uint32Kind:
		return values.Int(int64(uint32(bits)))
	case protoreflect.Sint32Kind:
		return values.Int(protowire.DecodeZigZag(bits & math.MaxUint32))
	case protoreflect.Sint64Kind:
		return values.Int(protowire.DecodeZigZag(bits))
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return d.arena.Int128(0, bits)
	case protoreflect.FloatKind:
		return values.Float(float64(math.Float32frombits(uint32(bits))))
	case protoreflect.DoubleKind:
		return values.Float(math.Float64frombits(bits))
	case protoreflect.EnumKind:
		if symbol := f.descriptor.Enum().Values().ByNumber(protoreflect.EnumNumber(bits)); symbol != nil {
			return d.arena.String(string(symbol.Name()))
		}
		return d.arena.String(strconv.Itoa(int(int32(bits))))
	}
	return values.Int(int64(bits))
}

func (d *rowDecoder) json(descriptor protoreflect.MessageDescriptor, data []byte) (values.Value, error) {
	c := checker{types: d.schema.types, decoding: true}
	if err := c.message(descriptor, data, 0); err != nil {
		return values.Value{}, err
	}
	text, err := c.print(descriptor, data, protojson.MarshalOptions{UseProtoNames: true})
	if err != nil { // such as an Any of a type that the schema does not import
		return d.arena.Lose(), nil
	}
	d.arena.Lossy = d.arena.Lossy || c.unknownFields
	return d.arena.Text(text), nil
}
