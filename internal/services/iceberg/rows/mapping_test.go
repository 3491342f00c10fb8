package rows

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"odradek/clientlib/schema"
	"odradek/internal/base/iceberg/columns"
	"odradek/internal/services/iceberg/rows/rowstest"
)

func long(n int64) string { return string(binary.AppendVarint(nil, n)) }

func TestMapping(t *testing.T) {
	for _, f := range rowstest.All() {
		t.Run(string(f.Type), func(t *testing.T) {
			tb := newTable(t)
			r := tb.encode(f)
			prefix := schema.AppendPrefix(nil, f.Type, 1, f.Index())
			guid := append([]byte{1, 1, 16: 0}, prefix[5:]...)
			tb.commit(r, Record{Value: r.Value[len(prefix):], Headers: []Header{{schema.ValueHeader, guid}}})
			tb.verify()
			for _, row := range tb.read(byName) {
				equal(t, show([]any{row["_kafka_schema_id"], row["_kafka_error"], row["_kafka_value"]}),
					"[1,null,null]")
				for i, c := range f.Cases {
					column, stored := describe(tb.Schema.Fields[columns.KafkaCount+i].Type), show(row[rowstest.Name(i)])
					if column != c.Column || stored != c.Stored {
						t.Errorf("%s is %s %s, want %s %s", c.Declaration, column, stored, c.Column, c.Stored)
					}
				}
			}
		})
	}
}

func TestKafkaColumns(t *testing.T) {
	tb := newTable(t)
	equal(t, strings.ReplaceAll(describe(columns.StructOf(tb.Schema.Fields...)), "_kafka_", "."),
		"struct<.generation int,.partition int,.offset long,.timestamp timestamptz,.key binary,"+
			".headers list<struct<key string,value binary>>,.value binary,.schema_id int,.error string>")
	tb.Registry, tb.Generation = nil, 3
	tb.commit(Record{Partition: 2, Timestamp: 5, Key: []byte{}, Value: []byte{1},
		Headers: []Header{{"a\xff", nil}, {"", []byte{}}}}, Record{Timestamp: math.MaxInt64, Value: []byte{}})
	tb.Registry = &tb.registry
	tb.commit(Record{Timestamp: -1}, Record{Value: []byte{0, 0, 0, 0, 9}})
	tb.verify()
	equal(t, tb.files[0].BadRows, 1)
	equal(t, strings.NewReplacer("_kafka_", "", `"`, "'").Replace(show(tb.read(byName))),
		"[{'generation':3,'headers':[{'key':'a\uFFFD'},{'key':'','value':''}],'key':'','offset':0,'partition':2,"+
			"'timestamp':5000,'value':'01'},{'generation':3,'headers':[],'offset':1,'partition':0,'value':''},"+
			"{'generation':3,'headers':[],'offset':2,'partition':0},{'error':'unusable schema: unknown ID 9',"+
			"'generation':3,'headers':[],'offset':3,'partition':0,'schema_id':9,'timestamp':0,'value':'0000000009'}]")
}

// edge is the payload of a record with one field.
type edge struct {
	format                     rowstest.Format
	declaration, payload, want string
}

func (e edge) convert(t *testing.T) (*table, map[string]any) {
	tb := newTable(t)
	tb.commit(tb.frame(e.format.With(rowstest.Case{Declaration: e.declaration}).Source(), e.format.Index(), e.payload))
	tb.verify()
	return tb, tb.read(byName)[0]
}

func TestLossKeepsTheValue(t *testing.T) {
	avro, proto, json := rowstest.Avro, rowstest.Protobuf, rowstest.JSON
	for _, e := range []edge{
		{avro, `{"type":"long","logicalType":"timestamp-nanos"}`, long(-1001), `-2`},
		{avro, `{"type":"map","values":"int"}`, "\x04\x02a\x02\x02a\x04\x00", `{"a":2}`},
		{avro, rowstest.VariableDecimal, long(19) + "\x02\x13", `"0.000000000000000001"`},
		{proto, "int32 #", "\x08\x01\x10\x01", `1`},
		{proto, "Node #", "\x0a\x04\x0a\x02\x10\x01", `{"next_node":"{}"}`},
		{proto, "google.protobuf.Timestamp #", "\x0a\x02\x10\x01", `0`},
		{json, `{"type":"integer"}`, `{"f0":1,"extra":2}`, `1`},
		{json, `{"type":"integer"}`, `{"f0":1,"f0":2}`, `2`},
		{json, `{"type":"number"}`, `{"f0":9007199254740993}`, `9007199254740992`},
		{json, `{"type":"string","format":"date"}`, `{"f0":"1970-01-02T00:30:00+01:00"}`, `1`},
	} {
		tb, row := e.convert(t)
		if show(row["f0"]) != e.want || row["_kafka_error"] != nil ||
			row["_kafka_value"] != hex.EncodeToString(tb.records[0].Value) {
			t.Errorf("%s, %q: %s", e.declaration, e.payload, show(row))
		}
	}
}

func TestUnconvertibleValuesAreReported(t *testing.T) {
	avro, proto, json := rowstest.Avro, rowstest.Protobuf, rowstest.JSON
	for _, e := range []edge{
		{avro, `{"type":"long","logicalType":"timestamp-millis"}`, long(math.MinInt64), "f0"},
		{avro, `{"type":"int","logicalType":"time-millis"}`, long(86400000), "f0"},
		{avro, `{"type":"bytes","logicalType":"decimal","precision":2}`, "\x02\x9c", "f0"},
		{avro, `{"type":"bytes","logicalType":"decimal","precision":38}`, "\x22\x01" + string(make([]byte, 16)), "f0"},
		{avro, `{"type":"string","connect.name":"io.debezium.time.ZonedTimestamp"}`, "\x10tomorrow", "f0"},
		{avro, rowstest.VariableDecimal, long(-20) + "\x02\x01", "f0"},
		{avro, rowstest.VariableDecimal, long(math.MaxInt32) + "\x02\x01", "f0"},
		{proto, "google.protobuf.Any #", "\x0a\x04\x0a\x02/X", "f0"},
		{proto, "google.type.Date #", "\x0a\x00", "f0"},
		{json, `{"type":"integer"}`, `{"f0":9223372036854775808}`, "f0"},
		{json, `{"type":"integer","title":"io.debezium.time.Date"}`, `{"f0":2147483648}`, "f0"},
		{json, `{"type":"number"}`, `{"f0":1e999}`, "f0"},
		{json, `{"type":"array","items":{"properties":{"a":{},"day":{"type":"string","format":"date"}}}}`,
			`{"f0":[{},{"day":"today"}]}`, "f0.element.day"},
	} {
		tb, row := e.convert(t)
		if !strings.HasPrefix(fmt.Sprint(row["_kafka_error"]), fmt.Sprintf("field %q: ", e.want)) ||
			tb.files[0].BadRows != 1 || row["_kafka_value"] != hex.EncodeToString(tb.records[0].Value) {
			t.Errorf("%s, %q: %s", e.declaration, e.payload, show(row))
		}
	}
}

func TestSpellingsOfTimes(t *testing.T) {
	const noon, null = `129600000000`, `null` // of 2 January 1970
	for format, spellings := range map[string]map[string]string{
		"date-time": {"1970-01-02T12:00:00": noon, "1970-01-02 12:00:00": noon, "1970-01-02T12:00:00+0000": noon,
			"1970-01-02 13:00:00+01": noon, "1970-01-02 10:30:00.000 -0130": noon, "1970-01-02t12:00z": noon,
			"1970-01-02 12:00:00 UTC": noon, "19700102T120000Z": noon, "1970/01/02 12:00:00": noon,
			"1970-01-02T13:00+01:00[Europe/Paris]": noon, "1970-01-02 12:00:00,5": `129600500000`,
			"1970-01-02": `86400000000`, "1970-01-02 12:00:00 CET": null, "1970-01-02T12:00[Europe/Paris]": null,
			"01/02/1970": null, "1970010212": null, "1970-02-30 12:00:00": null, "1970-01-02 12:00:00 PM": null,
			"": null, "1970-01-02T12:00.5": null},
		"date": {"19700102": `1`, "1970-01-02T00:00:00Z": `1`, "1970-01-02Z": `1`, "1970-01": null},
		"time": {"12:00": `"12:00:00"`, "13:00:00+0100": `"12:00:00"`, "25:00": null, "": null},
	} {
		for text, want := range spellings {
			_, row := edge{rowstest.JSON, `{"type":"string","format":"` + format + `"}`, `{"f0":"` + text + `"}`,
				want}.convert(t)
			if show(row["f0"]) != want || (row["_kafka_value"] != nil) != (want == null) {
				t.Errorf("%s %q: %s", format, text, show(row))
			}
		}
	}
}

func TestUnusualEncodings(t *testing.T) {
	for _, e := range []edge{
		{rowstest.Avro, `{"type":"array","items":"int"}`, "\x01\x02\x02\x02\x04\x00", `[1,2]`},
		{rowstest.Avro, nestedArrays(31), "\x00", `[]`},
		{rowstest.Protobuf, "repeated int32 #", "\x08\x01\x0a\x02\x02\x03", `[1,2,3]`},
		{rowstest.Protobuf, "Choice #", "\x0a\x04\x12\x00\x08\x01", `{"a":1}`},
		{rowstest.Protobuf, "google.protobuf.Duration #", "\x0a\x02\x08\x01\x0a\x02\x10\x02",
			`{"nanos":2,"seconds":1}`},
		{rowstest.Protobuf, "map<string, Point> #", "\x0a\x00", `{"":{"x":0}}`},
	} {
		if _, row := e.convert(t); show(row["f0"]) != e.want || row["_kafka_value"] != nil {
			t.Errorf("%s, %q: %s", e.declaration, e.payload, show(row))
		}
	}
}

func TestTopLevelTypes(t *testing.T) {
	tb := newTable(t)
	events := "[" + avroRecord("a.E", `x "int"`) + "," + avroRecord("b.E", `y "int"`) + "]"
	proto2 := `syntax = "proto2"; message M { optional group G = 1 { optional int32 d = 2 [default = 4]; } }`
	tb.commit(tb.frame(schema.Source{Text: `"string"`}, nil, "\x02a"), tb.avro(""),
		tb.frame(schema.Source{Text: events}, nil, "\x02\x02"),
		tb.frame(schema.Source{Type: schema.Protobuf, Text: proto2}, nil, "\x0b\x0c"),
		tb.frame(schema.Source{Type: schema.JSON, Text: `{"$ref":"#"}`}, nil, "[1]"))
	tb.verify()
	equal(t, tb.files[0].BadRows, 0)
	equal(t, show(withoutKafka(tb.read(byName))), `[{"value":"a"},{},{"b_E":{"y":1}},{"g":{}},{"value":"[1]"}]`)
}

func nestedArrays(depth int) string {
	return strings.Repeat(`{"type":"array","items":`, depth) + `"int"` + strings.Repeat("}", depth)
}

func intFields(count int) (fields []string) {
	for i := range count {
		fields = append(fields, fmt.Sprintf(`c%d "int"`, i))
	}
	return fields
}

func TestBadRecordsAreRows(t *testing.T) {
	avro, proto, json := rowstest.Avro, rowstest.Protobuf, rowstest.JSON
	doubling := avroRecord("T0", `a "int"`)
	for i := range 29 {
		doubling = avroRecord(fmt.Sprint("T", i+1), "a "+doubling, fmt.Sprintf(`b "T%d"`, i))
	}
	zeros := long(10000) + string(make([]byte, 10001))
	for _, e := range []edge{
		{avro, `"string"`, "\x02\xff", `field "f0": the string is not UTF-8`},
		{avro, `"double"`, "\x02", "ends too early"},
		{avro, `"int"`, "\x02\x02", "extra bytes"},
		{avro, nestedArrays(32), "\x00", "32 levels"},
		{avro, doubling, "", "2,000 columns"},
		{avro, avroRecord("W", intFields(2001)...), string(make([]byte, 2001)), "2,000 columns"},
		{avro, avroRecord("N", strings.Repeat("n", 1025)+` "int"`), "\x00", "1,024 bytes"},
		{avro, `{"type":"array","items":"null"}`, long(math.MaxInt64), "expands"},
		{avro, `{"type":"array","items":["null",` + avroRecord("W", intFields(500)...) + "]}", zeros, "expands"},
		{avro, `{"type":"array","items":{"type":"enum","name":"E","symbols":["` + strings.Repeat("A", 9000) + `"]}}`,
			zeros, "expands"},
		{proto, "string #", "\x08\x01", "not encoded as string"},
		{proto, "string #", "\x0a\x01\xff", "not UTF-8"},
		{proto, "Point #", "\x0a\x01\x08", "invalid message Point"},
		{json, `{"type":"integer"}`, `{"f0":1.5}`, `field "f0": expected integer`},
		{json, `{"oneOf":[{"$ref":"#/definitions/Cat"},{"$ref":"point.json"}]}`, `{"f0":{}}`, "no branch"},
		{json, `{"$ref":"missing.json"}`, `{}`, "cannot resolve"},
		{json, `{}`, `{`, "invalid JSON"},
	} {
		tb, row := e.convert(t)
		if !strings.Contains(fmt.Sprint(row["_kafka_error"]), e.want) || row["f0"] != nil ||
			row["_kafka_value"] != hex.EncodeToString(tb.records[0].Value) ||
			e.want != "expands" && tb.addedColumns() != "struct<>" {
			t.Errorf("%.100s, %.20q: %.300s", e.declaration, e.payload, show(row))
		}
	}
}

func TestUnavailableRegistryAddsNoRow(t *testing.T) {
	tb := newTable(t)
	r, b := tb.avro("\x02", `a "int"`), must(NewBuilder(tb.Config))
	tb.registry.err = errors.New("loading")
	equal(t, b.Add(ctx, &r), tb.registry.err)
	equal(t, len(must(b.Flush())), 0)
	tb.registry.err = nil
	equal(t, b.Add(ctx, &r), nil)
	equal(t, must(b.Flush())[0].BadRows, 0)
	equal(t, b.Size(), 0)
}
