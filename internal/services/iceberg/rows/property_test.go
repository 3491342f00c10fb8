package rows

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/formats"
	"odradek/internal/base/iceberg/columns"
	"odradek/internal/base/iceberg/values"
	"odradek/internal/services/iceberg/datafile"
	"odradek/internal/services/iceberg/rows/rowstest"
)

// randomType is an Avro type that generates payloads, each with the value that a table must hold for it.
type randomType struct {
	text  string
	value func() (payload string, stored any)
}

func sized(data string) string { return long(int64(len(data))) + data }

func randomPrimitive(t *rapid.T) randomType {
	decimal := func(precision, size int) randomType {
		return randomType{fmt.Sprintf(`{"type":"bytes","logicalType":"decimal","precision":%d}`, precision),
			func() (string, any) {
				data := rapid.SliceOfN(rapid.Byte(), 1, size).Draw(t, "")
				return sized(string(data)), signed(data).String()
			}}
	}
	return rapid.SampledFrom([]randomType{
		{`"int"`, func() (string, any) { n := rapid.Int32().Draw(t, ""); return long(int64(n)), n }},
		{`"long"`, func() (string, any) { n := rapid.Int64().Draw(t, ""); return long(n), n }},
		{`"boolean"`, func() (string, any) { b := rapid.ByteMax(1).Draw(t, ""); return string([]byte{b}), b == 1 }},
		{`"string"`, func() (string, any) {
			s := rapid.StringOfN(rapid.RuneFrom([]rune("a\U0010ffff\ud7ff\x7f")), 14, 20, -1).Draw(t, "")
			return sized(s), s
		}},
		{`"bytes"`, func() (string, any) {
			data := rapid.SliceOfN(rapid.ByteMin(254), 14, 20).Draw(t, "")
			return sized(string(data)), hex.EncodeToString(data)
		}},
		{`"float"`, func() (string, any) {
			f := rapid.Float32().Draw(t, "")
			return string(binary.LittleEndian.AppendUint32(nil, math.Float32bits(f))), float64(f)
		}},
		{`"double"`, func() (string, any) { return "\x00\x00\x00\x00\x00\x00\xf8\x7f", "NaN" }},
		decimal(9, 3), decimal(18, 7), decimal(22, 9), decimal(38, 15),
	}).Draw(t, "primitive")
}

func randomField(t *rapid.T, path string) randomType {
	kind := rapid.IntRange(0, 5).Draw(t, "kind")
	if kind == 0 || kind == 5 || len(path) > 4 {
		return randomPrimitive(t)
	} else if kind == 1 {
		return randomRecord(t, path)
	}
	part := randomField(t, path+"x")
	if kind == 2 && part.text[0] != '[' {
		return randomType{`["null",` + part.text + "]", func() (string, any) {
			if payload, stored := part.value(); rapid.Bool().Draw(t, "present") {
				return "\x02" + payload, stored
			}
			return "\x00", nil
		}}
	} else if kind == 3 {
		return randomType{`{"type":"map","values":` + part.text + "}", func() (string, any) {
			blocks, entries := "", map[string]any{}
			for _, key := range []string{"k", ""}[:rapid.IntRange(0, 2).Draw(t, "entries")] {
				payload, stored := part.value()
				blocks, entries[key] = blocks+"\x02"+sized(key)+payload, stored
			}
			return blocks + "\x00", entries
		}}
	}
	return randomType{`{"type":"array","items":` + part.text + "}", func() (string, any) {
		blocks, elements := "", []any{}
		for range rapid.IntRange(0, 3).Draw(t, "elements") {
			payload, stored := part.value()
			blocks, elements = blocks+"\x02"+payload, append(elements, stored)
		}
		return blocks + "\x00", elements
	}}
}

func randomRecord(t *rapid.T, path string) randomType {
	pool := rapid.SampledFrom([]string{"a", "A", "a_1", "a__string", "a.1", "_pos"})
	names := rapid.SliceOfNDistinct(pool, 1, 4, rapid.ID).Draw(t, "names")
	var parts []randomType
	var fields []string
	for i, name := range names {
		parts = append(parts, randomField(t, fmt.Sprint(path, i)))
		fields = append(fields, name+" "+parts[i].text)
	}
	return randomType{avroRecord(path, fields...), func() (string, any) {
		all, object := "", map[string]any{}
		for i, part := range parts {
			payload, stored := part.value()
			if all += payload; stored != nil {
				object[names[i]] = stored
			}
		}
		return all, object
	}}
}

func TestRandomSchemaChanges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tb := newTable(t)
		var want []any
		var pending []Record
		for range rapid.IntRange(1, 6).Draw(t, "schemas") {
			record := randomRecord(t, "R")
			prefix := tb.frame(schema.Source{Text: record.text}, nil, "").Value
			for range rapid.IntRange(1, 10).Draw(t, "records") {
				payload, stored := record.value()
				pending, want = append(pending, Record{Value: []byte(string(prefix) + payload)}), append(want, stored)
			}
			if rapid.Bool().Draw(t, "commit") {
				tb.commit(pending...)
				pending = nil
			}
		}
		tb.commit(pending...)
		equal(t, show(withoutKafka(tb.read((*columns.Field).Source))), show(want))
		tb.verify()
		equal(t, show(withoutKafka(tb.read((*columns.Field).Source))), show(want))
		checkMetrics(tb)
		checkUnique(t, "", tb.Schema.Fields, map[any]bool{})
		m := NewMatcher(tb.Config)
		for i, row := range tb.scan()[1:] {
			r := Record{Offset: row.Offset, Value: tb.records[i].Value}
			if show(want[i]) != show(want[i+1]) && must(m.Matches(ctx, &r, row)) {
				t.Fatalf("row %d matches the previous value", row.Offset)
			}
		}
		before := show(tb.Schema)
		slices.Reverse(tb.records)
		tb.commit(tb.records...)
		equal(t, show(tb.Schema), before)
	})
}

func checkUnique(t testingT, parent string, fields []columns.Field, seen map[any]bool) {
	for _, f := range fields {
		path := parent + "." + strings.ToLower(f.Name)
		if seen[path] || seen[f.ID] {
			t.Fatalf("the path %s or the ID %d is repeated", path, f.ID)
		}
		seen[path], seen[f.ID] = true, true
		checkUnique(t, path, f.Type.Fields, seen)
	}
}

// checkMetrics compares the metrics of a merged table's top-level columns with its rows.
func checkMetrics(tb *table) {
	file, nulls, nans := tb.files[0], map[int]int64{}, map[int]int64{}
	must(0, datafile.Read(tb.Schema, tb.inputs()[0], func(row *values.Value) error {
		for i, f := range tb.Schema.Fields {
			switch v, lower, upper := row.Field(i), file.Lower[f.ID], file.Upper[f.ID]; {
			case file.Values[f.ID] == 0:
			case !v.Valid:
				nulls[f.ID]++
			case f.Type.Kind == columns.Double && math.IsNaN(v.Float()):
				nans[f.ID]++
			case compareBound(f.Type.Kind, lower, v) > 0, upper != nil && compareBound(f.Type.Kind, upper, v) < 0,
				len(upper) > 64, f.Type.Kind == columns.String && !utf8.Valid(slices.Concat(lower, upper)):
				return fmt.Errorf("%s: %v has the bounds %x and %x", f.Type, v, lower, upper)
			}
		}
		return nil
	}))
	for _, f := range tb.Schema.Fields {
		equal(tb.t, [2]int64{file.Nulls[f.ID], file.NaNs[f.ID]}, [2]int64{nulls[f.ID], nans[f.ID]})
	}
	offset, _ := tb.Schema.FieldID("_kafka_offset")
	equal(tb.t, int64(binary.LittleEndian.Uint64(file.Upper[offset])), file.Values[offset]-1)
}

func compareBound(k columns.Kind, bound []byte, v values.Value) int {
	switch k {
	case columns.String, columns.Binary:
		return bytes.Compare(bound, v.Bytes)
	case columns.Decimal:
		return signed(bound).Cmp(signed(v.Bytes))
	case columns.Float:
		return cmp.Compare(float64(math.Float32frombits(binary.LittleEndian.Uint32(bound))), v.Float())
	case columns.Double:
		return cmp.Compare(math.Float64frombits(binary.LittleEndian.Uint64(bound)), v.Float())
	}
	bound = slices.Clone(bound)
	slices.Reverse(bound)
	return signed(bound).Cmp(big.NewInt(v.Int))
}

func checkConversion(tb *table, r Record) {
	tb.commit(r)
	tb.verify()
	problem, _ := tb.read(byName)[0]["_kafka_error"].(string)
	if strings.Contains(problem, "internal error") {
		tb.t.Fatalf("%s", problem)
	}
	checkUnique(tb.t, "", tb.Schema.Fields, map[any]bool{})
}

func FuzzRecordToRow(f *testing.F) {
	seeds := newTable(f)
	for _, format := range rowstest.All() {
		f.Add(seeds.encode(format).Value)
	}
	f.Fuzz(func(t *testing.T, value []byte) {
		tb := newTable(t)
		tb.registry = seeds.registry
		checkConversion(tb, Record{Value: value})
	})
}

func FuzzSchemaToColumns(f *testing.F) {
	for i, format := range rowstest.All() {
		for _, c := range format.Cases {
			one := format.With(c)
			f.Add(uint8(i), c.Declaration, must(must(formats.Parse(one.Source())).Encode(one.Input(), one.Index())))
		}
	}
	f.Fuzz(func(t *testing.T, i uint8, declaration string, payload []byte) {
		format, tb := rowstest.All()[i%3].With(rowstest.Case{Declaration: declaration}), newTable(t)
		source := format.Source()
		source.Lenient = true
		if _, err := formats.Parse(source); err == nil {
			checkConversion(tb, tb.frame(source, format.Index(), string(payload)))
		}
	})
}

// A corrupt file must fail, or merge to the rows that Scan sees in it.
func FuzzDataFile(f *testing.F) {
	seed := newTable(f)
	seed.commit(seed.encode(rowstest.JSON), Record{Headers: make([]Header, 2)})
	f.Add(uint16(0), []byte{})
	f.Add(uint16(105), []byte("r\xdb\xc3\xc3\xff")) // a page header with a huge map of doubles
	f.Add(uint16(9), []byte{0xff})
	f.Fuzz(func(t *testing.T, at uint16, patch []byte) {
		tb, data := newTable(t), seed.files[0].Data.Bytes()
		copy(data[int(at)%len(data):], patch)
		tb.Schema, tb.files = seed.Schema, []File{{Data: datafile.ContentOf(data)}}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		merged, err := Merge(tb.Schema, tb.inputs())
		if runtime.ReadMemStats(&after); after.TotalAlloc-before.TotalAlloc > 256<<20 {
			t.Fatalf("the merge has allocated %d bytes: %v", after.TotalAlloc-before.TotalAlloc, err)
		}
		if err == nil {
			rows := tb.scan()
			tb.files = []File{merged}
			equal(t, slices.Equal(tb.scan(), rows), true)
		}
	})
}
