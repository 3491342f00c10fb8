// Package datafile writes and reads the Parquet files of an Iceberg table.
//
// The writer assembles pages itself from parquet-go's encoders, so that all columns share one memory budget. The
// reader is parquet-go's, which knows the encodings and codecs of other engines.
package datafile

import (
	"errors"
	"math"
	"slices"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"odradek/internal/base/iceberg/columns"
)

// ErrUnsupported is wrapped by the error for a file or a row that a retry cannot process either.
var ErrUnsupported = errors.New("unsupported data file")

// place is a position in a Parquet schema.
type place struct {
	path       []string
	definition byte // the definition level of a value that is not null
	repetition byte // the number of enclosing lists and maps
}

func (p place) child(name string, r format.FieldRepetitionType) place {
	p.path = append(slices.Clip(p.path), name)
	if r != format.Required {
		p.definition++
	}
	if r == format.Repeated {
		p.repetition++
	}
	return p
}

// node is a field of a file that is being written.
type node struct {
	place
	kind     columns.Kind
	required bool
	position int // in the parent's Items
	children []*node
	leaves   []*column // all primitive columns at or below this node
}

// writable reports whether Parquet can store a type. Readers see the omitted columns as null.
func writable(f columns.Field) bool {
	if f.Type.Kind == columns.Struct {
		return slices.ContainsFunc(f.Type.Fields, writable)
	}
	return f.Type.Kind != columns.Unknown &&
		!slices.ContainsFunc(f.Type.Fields, func(part columns.Field) bool { return !writable(part) })
}

// addChildren appends the fields of the group that is the last element of the file's schema.
func (w *Writer) addChildren(parent *node, at place, fields []columns.Field) {
	group := len(w.footer.Schema) - 1
	for i, f := range fields {
		if writable(f) {
			child := w.addField(at, f)
			child.position = i
			parent.children, parent.leaves = append(parent.children, child), append(parent.leaves, child.leaves...)
		}
	}
	w.footer.Schema[group].NumChildren = thrift.New(int32(len(parent.children)))
}

func (w *Writer) addField(parent place, f columns.Field) *node {
	e := elementOf(f)
	n := &node{place: parent.child(f.Name, e.RepetitionType.V), kind: f.Type.Kind, required: f.Required}
	w.footer.Schema = append(w.footer.Schema, e)
	switch n.kind {
	case columns.Struct:
		w.addChildren(n, n.place, f.Type.Fields)
	case columns.List, columns.Map:
		entries := format.SchemaElement{Name: "list", RepetitionType: thrift.New(format.Repeated)}
		if n.kind == columns.Map {
			entries.Name = "key_value"
		}
		w.footer.Schema = append(w.footer.Schema, entries)
		w.addChildren(n, n.child(entries.Name, format.Repeated), f.Type.Fields)
	default:
		n.leaves = []*column{{place: n.place, id: f.ID, kind: n.kind, physical: e.Type.V, length: int(e.TypeLength.V)}}
		w.footer.ColumnOrders = append(w.footer.ColumnOrders, format.ColumnOrder{Value: &format.TypeDefinedOrder{}})
	}
	return n
}

// elementOf follows appendix A of Iceberg's specification.
func elementOf(f columns.Field) format.SchemaElement {
	e := format.SchemaElement{Name: f.Name, FieldID: int32(f.ID), RepetitionType: thrift.New(format.Optional)}
	if f.Required {
		e.RepetitionType.V = format.Required
	}
	t := f.Type
	if !t.Kind.Nested() {
		physical, length := physicalType(t)
		e.Type, e.TypeLength = thrift.New(physical), thrift.Null[int32]{V: int32(length), Valid: length > 0}
	}
	annotate := func(logical format.LogicalTypeValue, converted deprecated.ConvertedType) {
		e.LogicalType.Value, e.ConvertedType = logical, thrift.New(converted)
	}
	micros := format.TimeUnit{Value: &format.MicroSeconds{}}
	switch t.Kind {
	case columns.Date:
		annotate(&format.DateType{}, deprecated.Date)
	case columns.Time:
		annotate(&format.TimeType{Unit: micros}, deprecated.TimeMicros)
	case columns.Timestamp, columns.TimestampTZ:
		annotate(&format.TimestampType{IsAdjustedToUTC: t.Kind == columns.TimestampTZ, Unit: micros},
			deprecated.TimestampMicros)
	case columns.String:
		annotate(&format.StringType{}, deprecated.UTF8)
	case columns.UUID:
		e.LogicalType.Value = &format.UUIDType{}
	case columns.Decimal:
		e.Precision, e.Scale = thrift.New(int32(t.Precision)), thrift.New(int32(t.Scale))
		annotate(&format.DecimalType{Precision: e.Precision.V, Scale: e.Scale.V}, deprecated.Decimal)
	case columns.List:
		e.NumChildren = thrift.New[int32](1)
		annotate(&format.ListType{}, deprecated.List)
	case columns.Map:
		e.NumChildren = thrift.New[int32](1)
		annotate(&format.MapType{}, deprecated.Map)
	}
	return e
}

func physicalType(t columns.Type) (physical format.Type, length int) {
	switch t.Kind {
	case columns.Boolean:
		return format.Boolean, 0
	case columns.Int, columns.Date:
		return format.Int32, 0
	case columns.Float:
		return format.Float, 0
	case columns.Double:
		return format.Double, 0
	case columns.String, columns.Binary:
		return format.ByteArray, 0
	case columns.UUID:
		return format.FixedLenByteArray, 16
	case columns.Fixed:
		return format.FixedLenByteArray, t.Length
	case columns.Decimal:
		if t.Precision <= 9 {
			return format.Int32, 0
		}
		if t.Precision > 18 {
			return format.FixedLenByteArray, int(math.Ceil((float64(t.Precision)*math.Log2(10) + 1) / 8))
		}
	}
	return format.Int64, 0
}
