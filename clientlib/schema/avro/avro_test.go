package avro

import (
	"encoding/binary"
	"strings"
	"testing"

	"odradek/clientlib/schema"
	ft "odradek/clientlib/schema/internal/formattest"
)

var format = ft.Format(Parse)

func record(fields string) string { return `{"type":"record","name":"R","fields":[` + fields + `]}` }
func withType(text string) string { return record(`{"name":"f","type":` + text + `}`) }

func TestCanonical(t *testing.T) {
	for _, c := range [][2]string{
		{`{"type": "int"} // comment`, `"int"`},
		{`/* "a */ {"z":1.50,"a":"//","z":1e7,"type":"int"}`, `{"type":"int","z":1.0E7,"a":"//"}`},
		{`{"aliases":["a.G","b.G"],"size":2,"name":"a.F","type":"fixed"}`,
			`{"type":"fixed","name":"F","namespace":"a","size":2,"aliases":["G","b.G"]}`},
		{withType(`"double","order":"ascending","default":"2"`), withType(`"double","default":2.0`)},
		{withType(`["null","int"],"default":1`), withType(`["null","int"],"default":1`)},
		{`[` + withType(`"F"`) + `,{"type":"fixed","name":"F","size":1}]`,
			`[` + withType(`{"type":"fixed","name":"F","size":1}`) + `,"F"]`},
	} {
		if got := format.Must(t, c[0]).Canonical(); got != c[1] {
			t.Errorf("%s: got %s, want %s", c[0], got, c[1])
		}
	}
	const sorted = `{"type":"int","a":{"x":2,"y":1},"z":1}`
	if got := format.Must(t, `{"z":1,"a":{"y":1,"x":2},"type":"int"}`).Normalized(); got != sorted {
		t.Errorf("normalized: %s", got)
	}
}

func TestInvalid(t *testing.T) {
	for text, want := range map[string]string{
		"{\n \"type\": }":                                "line 2, column 10",
		withType(`"Missing"`):                            `unknown type "Missing"`,
		withType(`["int","int"]`):                        `field "f": the union contains "int" twice`,
		withType(record("")):                             "defined twice",
		withType(`"int","default":"x"`):                  `field "f": the default is "x"`,
		record(`{"name":"a-b","type":"int"}`):            `invalid name "a-b"`,
		`{"type":"array"}`:                               `"items" of the array`,
		`{"type":"enum","name":"E","symbols":["A","A"]}`: "appears twice",
	} {
		ft.WantError(t, format.Error(text), want)
	}
	nested := withType(`{"type":"record","name":"a.S","fields":[{"name":"r","type":["null","R"]}]}`)
	ft.WantError(t, format.Error(nested), `unknown type "a.R"`)
}

func TestLenientWithReferences(t *testing.T) {
	text := record(`{"name":"a-b","type":"int","default":"x"},{"name":"c","type":"my-shop.Color"}`)
	parsed, err := Parse(schema.Source{Text: text, Lenient: true, Imports: []schema.Import{
		{Name: "my-shop.Color", Text: `{"type":"enum","name":"my-shop.Color","symbols":["dark red"]}`}}})
	if err != nil {
		t.Fatal(err)
	}
	const value = `{"a-b":1,"c":"dark red"}`
	if got := ft.RoundTrip(parsed, value); got != value || parsed.Canonical() != text {
		t.Errorf("got %s with %s", got, parsed.Canonical())
	}
}

func TestRules(t *testing.T) {
	const enum, fixed = `{"type":"enum","name":"E","symbols":`, `{"type":"fixed","size":1,"name":`
	const decimal = `{"type":"bytes","logicalType":"decimal","precision":`
	format.CheckRules(t, schema.Strict, withType, []ft.Rule{
		{"scale", decimal + `4,"scale":2}`, decimal + `9,"scale":2}`, `["null",` + decimal + `9,"scale":3}]`,
			"scale 3 in the reader and 2 in the writer"},
		{"promotion", `"long"`, `"float"`, `"int"`, "TYPE_MISMATCH at /f"},
		{"union", `["null","int"]`, `["long","null"]`, `["int","string"]`, "MISSING_UNION_BRANCH"},
		{"new field", `"int"`, `"int"},{"name":"g","type":["null"],"default":null`,
			`"int"},{"name":"g","type":["null"]`,
			"READER_FIELD_MISSING_DEFAULT_VALUE at /g"},
		{"symbols", enum + `["A","B"]}`, enum + `["A"],"default":"A"}`, enum + `["A"]}`, `symbols ["B"]`},
		{"namespace", fixed + `"a.F"}`, fixed + `"b.F"}`, fixed + `"a.G"}`, "NAME_MISMATCH"},
		{"alias", fixed + `"a.F"}`, fixed + `"a.G","aliases":["F"]}`, fixed + `"b.G","aliases":["F"]}`,
			"NAME_MISMATCH"},
	})
}

func TestJSON(t *testing.T) {
	const decimal = `{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}`
	records := `[` + withType(`"int"`) + `,{"type":"record","name":"a.S","fields":[{"name":"f","type":"string"}]}]`
	for _, c := range [][3]string{
		{`"long"`, `9007199254740993`, `9007199254740993`},
		{`"null"`, `null`, `null`},
		{`"float"`, `"NaN"`, `"NaN"`},
		{`"bytes"`, `"a\u00ff"`, `"a\u00ff"`},
		{`["null","string"]`, `{"string":"é"}`, `"é"`},
		{`["int","double"]`, `1.5`, `1.5`},
		{`["float","long"]`, `16777217`, `16777217`},
		{`["float","double"]`, `0.123456789012`, `0.123456789012`},
		{`["int",{"type":"map","values":"string"}]`, `{"int":"x"}`, `{"int":"x"}`},
		{records, `{"f":"x"}`, `{"f":"x"}`},
		{records, `{"a.S":{"f":"x"}}`, `{"f":"x"}`},
		{decimal, `-12.5`, `-12.50`},
		{`["null",` + decimal + `]`, `"\u0004\u00d2"`, `12.34`},
		{`{"type":"fixed","name":"D","size":4,"logicalType":"decimal","precision":9,"scale":1}`, `-3`, `-3.0`},
		{`["null",{"type":"long","logicalType":"timestamp-millis"}]`, `"1970-01-01T00:00:01Z"`, `1000`},
		{`{"type":"int","logicalType":"date"}`, `"1970-01-03"`, `2`},
		{withType(`"int","default":7`), `{}`, `{"f":7}`},
		{decimal, `1.234`, `1.234 does not fit a decimal with precision 4 and scale 2`},
		{decimal, `"1.25"`, `write the decimal "1.25" as a number, without quotes`},
		{withType(`"int"`), `{}`, `field "f": the field is missing and has no default`},
		{withType(`"int"`), `{"f":1,"g":2}`, `field "g": the record R has no such field`},
		{withType(`["null",{"type":"array","items":"int"}]`), `{"f":[1,2147483648]}`,
			`field "f.1": expected int, but found 2147483648`},
	} {
		if got := ft.RoundTrip(format.Must(t, c[0]), c[1]); got != c[2] {
			t.Errorf("%s with %s: got %s, want %s", c[0], c[1], got, c[2])
		}
	}
}

func TestInvalidPayloads(t *testing.T) {
	parsed := format.Must(t, withType(`["boolean","string"]`))
	for payload, want := range map[string]string{
		"\x02\x08ab": `field "f": the payload ends too early`, "\x00\x01x": "extra bytes: 1", "\x04": "index 2",
		"\x00\x07": "not a boolean", "\x02\x02\xff": "not UTF-8", "\x02\x01": "negative",
	} {
		ft.WantError(t, parsed.Validate([]byte(payload), nil), want)
	}
}

func TestLimits(t *testing.T) {
	arrays := func(levels int) string { return ft.Nest(levels, `{"type":"array","items":`, `"null"`, "}") }
	format.Must(t, arrays(200))
	for name, text := range map[string]string{
		"201 levels": arrays(201), "a million levels": strings.Repeat("[", 1_000_000),
		"long namespace":    `{"type":"fixed","size":1,"name":"` + strings.Repeat("a", 2000) + `.F"}`,
		"recursive default": withType(`"R","default":{}`),
	} {
		ft.WantLimit(t, name, 4, func() error { return format.Error(text) })
	}
	doubling := "[" + ft.Series(40, `{"type":"record","name":"RTHIS","fields":[{"name":"a","type":"RNEXT"},`+
		`{"name":"b","type":"RNEXT"}]}`, ",") + `,{"type":"record","name":"R40","fields":[]}]`
	for _, c := range [][3]string{
		{"endless nulls", arrays(1), string(binary.AppendVarint(nil, 1<<60))},
		{"doubling records", doubling, "\x00"},
		{"deep payload", withType(`["null","R"]`), strings.Repeat("\x02", 1_000_000)},
	} {
		parsed := format.Must(t, c[1])
		ft.WantLimit(t, c[0], 4, func() error { return parsed.Validate([]byte(c[2]), nil) })
		ft.WantLimit(t, c[0]+" decoded", 64, func() error { return ft.Second(parsed.Decode([]byte(c[2]), nil)) })
	}
	// Each of 1,100 writer records is compared with the reader's 1,000 fields.
	reader := format.Must(t, record(ft.Series(1000, `{"name":"fTHIS","type":"int","default":0}`, ",")))
	writer := format.Must(t, "["+ft.Series(1100, `{"type":"record","name":"nTHIS.R","fields":[]}`, ",")+"]")
	ft.WantLimit(t, "comparison", 64, func() error { return ft.Second(reader.Compare(writer, schema.Strict)) })
}
