package rows

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"strings"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/formats"
	"odradek/internal/base/iceberg/columns"
	"odradek/internal/base/iceberg/values"
	"odradek/internal/services/iceberg/datafile"
	"odradek/internal/services/iceberg/rows/rowstest"
)

var ctx = context.Background()

type testingT interface {
	Helper()
	Fatalf(format string, args ...any)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// registry holds schemas with IDs from 1. The first byte of a GUID is the ID.
type registry struct {
	schemas []schema.Parsed
	err     error
}

func (r *registry) Resolve(_ context.Context, f schema.Frame) (int32, schema.Parsed, error) {
	id := f.ID + int(f.GUID[0])
	if id < 1 || id > len(r.schemas) {
		return 0, nil, fmt.Errorf("%w: unknown ID %d", ErrBadSchema, id)
	}
	return int32(id), r.schemas[id-1], r.err
}

// table stands for a topic and its table.
type table struct {
	Config
	t        testingT
	registry registry
	records  []Record
	files    []File
	earlier  []columns.Schema
}

func newTable(t testingT) *table {
	tb := &table{t: t}
	tb.Config = Config{Schema: columns.Base(), Registry: &tb.registry}
	return tb
}

// frame registers a schema, and returns a record with a payload.
func (tb *table) frame(s schema.Source, index []int, payload string) Record {
	s.Lenient = true
	tb.registry.schemas = append(tb.registry.schemas, must(formats.Parse(s)))
	return Record{Value: append(schema.AppendPrefix(nil, s.Type, len(tb.registry.schemas), index), payload...)}
}

func (tb *table) encode(f rowstest.Format) Record {
	r := tb.frame(f.Source(), f.Index(), "")
	r.Value = append(r.Value, must(tb.registry.schemas[len(tb.registry.schemas)-1].Encode(f.Input(), f.Index()))...)
	return r
}

// avro returns a record for fields of the form `NAME TYPE`.
func (tb *table) avro(payload string, fields ...string) Record {
	return tb.frame(schema.Source{Text: avroRecord("R", fields...)}, nil, payload)
}

func avroRecord(name string, fields ...string) string {
	var parts []string
	for _, f := range fields {
		name, declaration, _ := strings.Cut(f, " ")
		parts = append(parts, fmt.Sprintf(`{"name":%q,"type":%s}`, name, declaration))
	}
	return fmt.Sprintf(`{"type":"record","name":%q,"fields":[%s]}`, name, strings.Join(parts, ","))
}

// commit writes records with a new builder, and stores the schema as a catalog does.
func (tb *table) commit(records ...Record) {
	tb.t.Helper()
	b := must(NewBuilder(tb.Config))
	for _, r := range records {
		r.Offset = int64(len(tb.records))
		if err := b.Add(ctx, &r); err != nil {
			tb.t.Fatalf("%v", err)
		}
		tb.records = append(tb.records, r)
	}
	tb.files = append(tb.files, must(b.Flush())...)
	s, lastID, changed := b.Schema()
	text := must(json.Marshal(s))
	if changed == bytes.Equal(text, must(json.Marshal(tb.Schema))) || json.Unmarshal(text, &tb.Schema) != nil {
		tb.t.Fatalf("changed is %t for %s", changed, text)
	}
	tb.LastColumnID = lastID
}

func inputOf(data []byte) Input {
	return Input{ReaderAt: bytes.NewReader(data), Size: int64(len(data))}
}

func (tb *table) inputs() (in []Input) {
	for _, f := range tb.files {
		in = append(in, inputOf(f.Data.Bytes()))
	}
	return in
}

func (tb *table) merge() { tb.files = []File{must(Merge(tb.Schema, tb.inputs()))} }

func (tb *table) scan() (all []Row) {
	for _, in := range tb.inputs() {
		start := len(all)
		must(0, Scan(tb.Schema, in, func(position int64, r Row) error {
			if all = append(all, r); start+int(position) != len(all)-1 {
				return fmt.Errorf("unexpected position %d", position)
			}
			return nil
		}))
	}
	return all
}

// verify checks that each row matches its record, before and after a merge.
func (tb *table) verify() {
	tb.t.Helper()
	for range 2 {
		m, all := NewMatcher(tb.Config, tb.earlier...), tb.scan()
		equal(tb.t, len(all), len(tb.records))
		for i, row := range all {
			if !must(m.Matches(ctx, &tb.records[i], row)) {
				tb.t.Fatalf("row %d does not match: %.500s", i, show(tb.read(byName)[i]))
			}
		}
		tb.merge()
	}
}

func byName(f *columns.Field) string { return f.Name }

// read returns the rows in the form of rowstest.Case.Stored.
func (tb *table) read(name func(*columns.Field) string) (all []map[string]any) {
	for _, in := range tb.inputs() {
		must(0, datafile.Read(tb.Schema, in, func(row *values.Value) error {
			all = append(all, render(columns.StructOf(tb.Schema.Fields...), *row, name).(map[string]any))
			return nil
		}))
	}
	return all
}

func withoutKafka(all []map[string]any) []map[string]any {
	for _, row := range all {
		for _, f := range columns.Base().Fields {
			delete(row, f.Name)
		}
	}
	return all
}

func render(t columns.Type, v values.Value, name func(*columns.Field) string) any {
	object, list := map[string]any{}, []any{}
	switch k := t.Kind; {
	case !v.Valid:
		return nil
	case k == columns.Struct:
		for i, item := range v.Items {
			if item.Valid {
				object[name(&t.Fields[i])] = render(t.Fields[i].Type, item, name)
			}
		}
		return object
	case k == columns.Map:
		for i := 0; i < len(v.Items); i += 2 {
			key := fmt.Sprint(render(t.Fields[0].Type, v.Items[i], name))
			if _, repeated := object[key]; repeated {
				return "repeated key"
			}
			object[key] = render(t.Fields[1].Type, v.Items[i+1], name)
		}
		return object
	case k == columns.List:
		for _, item := range v.Items {
			list = append(list, render(t.Fields[0].Type, item, name))
		}
		return list
	case k == columns.Boolean:
		return v.Int == 1
	case (k == columns.Float || k == columns.Double) && math.IsNaN(v.Float()):
		return "NaN"
	case k == columns.Float, k == columns.Double:
		return v.Float()
	case k == columns.String:
		return string(v.Bytes)
	case k == columns.Binary, k == columns.UUID, k == columns.Fixed:
		return hex.EncodeToString(v.Bytes)
	case k == columns.Decimal:
		number, _ := new(big.Rat).SetString(fmt.Sprintf("%ve-%d", signed(v.Bytes), t.Scale))
		return number.FloatString(t.Scale)
	}
	return v.Int
}

func signed(data []byte) *big.Int {
	n := new(big.Int).SetBytes(data)
	return n.Sub(n, new(big.Int).Lsh(big.NewInt(int64(data[0]>>7)), uint(8*len(data))))
}

func describe(t columns.Type) string {
	var parts []string
	for _, f := range t.Fields {
		if t.Kind == columns.Struct {
			parts = append(parts, f.Name+" "+describe(f.Type))
		} else {
			parts = append(parts, describe(f.Type))
		}
	}
	if t.Kind.Nested() {
		return t.String() + "<" + strings.Join(parts, ",") + ">"
	}
	return t.String()
}

func (tb *table) addedColumns() string {
	return describe(columns.StructOf(tb.Schema.Fields[columns.KafkaCount:]...))
}

func show(v any) string { return string(must(json.Marshal(v))) }

func equal[T comparable](t testingT, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("\n got %v\nwant %v", got, want)
	}
}
