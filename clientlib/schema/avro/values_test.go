package avro

import (
	"bytes"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"
	"testing"

	codec "github.com/twmb/avro"
	"pgregory.net/rapid"

	ft "odradek/clientlib/schema/internal/formattest"
)

func logical(base, name string) string {
	return fmt.Sprintf(`{"type":%q,"logicalType":%q}`, base, name)
}

func fixed(size int, attributes string) string {
	return fmt.Sprintf(`{"type":"fixed","name":"F","size":%d%s}`, size, attributes)
}

const (
	money     = `{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}`
	uuidText  = `"30313233-3435-3637-3839-616263646566"`
	oneSecond = `"1970-01-01T00:00:01Z"`
	zoned     = `"1970-01-01T01:00:01+01:00"`
	unzoned   = `"1970-01-01T00:00:01"`
	withMilli = `"1970-01-01T00:00:00.001Z"`
	withMicro = `"1970-01-01T00:00:00.000001Z"`
	withNano  = `"1970-01-01T00:00:00.000000001Z"`
	farFuture = `"9999-01-01T00:00:00Z"`
	twelveRaw = `"\u0001\u0000\u0000\u0000\u0002\u0000\u0000\u0000\u0003\u0000\u0000\u0000"`
)

// jsonForms are the JSON inputs that the test encodes with every type. A type must reject each input that acceptedForms
// does not list for it.
var jsonForms = []string{`null`, `true`, `12`, `-5`, `12.5`, `12.345`, `1e2`, `86400000`, `2147483648`, `1e-400`,
	`1e400`, `9223372036854775808`, `[]`, `{}`, `""`, `"12"`, `"-5"`, `"12.50"`, `"1e2"`, `" 12"`, `"12\n"`, `"1,5"`,
	`"£5"`, `"true"`, `"NaN"`, `"n/a"`, `"1234"`, `"\u0004\u00d2"`, `"\u0000\u0000\u0004\u00d2"`,
	`"\u007f\u00ff\u00ff\u00ff"`, `"\ud800"`, `"€"`, `"P1Y2M3DT4H5M"`, twelveRaw, `"0123456789abcdef"`, uuidText,
	`"1970-01-03"`, `"1970-02-30"`, `"12:00:00"`, oneSecond, zoned, unzoned, withMilli, withMicro, withNano,
	`"1970-01-01T00:00:00.0000000001Z"`, `"1970-01-01T00:00:00,0000000001Z"`, farFuture, `"½"`}

// withForms returns a copy of base with additional pairs of a JSON input and its decoded output.
func withForms(base map[string]string, pairs ...string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, base)
	for pair := range slices.Chunk(pairs, 2) {
		all[pair[0]] = pair[1]
	}
	return all
}

func acceptedForms() map[string]map[string]string {
	ints := withForms(nil, `12`, `12`, `-5`, `-5`, `86400000`, `86400000`)
	longs := withForms(ints, `2147483648`, `2147483648`)
	floats := withForms(longs, `12.5`, `12.5`, `12.345`, `12.345`, `1e2`, `100`, `"NaN"`, `"NaN"`)
	decimals := withForms(nil, `12`, `12.00`, `-5`, `-5.00`, `12.5`, `12.50`, `1e2`, `100.00`,
		`"\u0000\u0000\u0004\u00d2"`, `12.34`)
	raw := withForms(nil, twelveRaw, twelveRaw)
	for _, form := range []string{`"\u0004\u00d2"`, `"\u0000\u0000\u0004\u00d2"`, `"\u007f\u00ff\u00ff\u00ff"`} {
		raw[form] = form
	}
	all := map[string]map[string]string{
		`"null"`: withForms(nil, `null`, `null`), `"boolean"`: withForms(nil, `true`, `true`), `"int"`: ints,
		`"long"`:   longs,
		`"float"`:  withForms(floats, `2147483648`, `2147483600`, `9223372036854775808`, `9223372000000000000`),
		`"double"`: withForms(floats, `9223372036854775808`, `9223372036854776000`),

		money: withForms(decimals, `"\u0004\u00d2"`, `12.34`),
		fixed(4, `,"logicalType":"decimal","precision":9,"scale":2`):       decimals,
		`{"type":"bytes","logicalType":"decimal","precision":1,"scale":2}`: raw,
		logical("bytes", "big-decimal"):                                    raw,
		fixed(12, `,"logicalType":"duration"`):                             withForms(nil, twelveRaw, twelveRaw),
		logical("string", "uuid"):                                          withForms(nil, uuidText, uuidText),
		fixed(16, `,"logicalType":"uuid"`): withForms(nil, uuidText,
			`"0123456789abcdef"`),

		logical("int", "date"):         withForms(ints, `"1970-01-03"`, `2`),
		logical("int", "time-millis"):  withForms(nil, `12`, `12`),
		logical("long", "time-micros"): withForms(nil, `12`, `12`, `86400000`, `86400000`, `2147483648`, `2147483648`),
	}
	for unit, forms := range map[string]map[string]string{
		"millis": withForms(longs, oneSecond, `1000`, withMilli, `1`, farFuture, `253370764800000`),
		"micros": withForms(longs, oneSecond, `1000000`, withMilli, `1000`, withMicro, `1`, farFuture,
			`253370764800000000`),
		"nanos": withForms(longs, oneSecond, `1000000000`, withMilli, `1000000`, withMicro, `1000`, withNano, `1`),
	} {
		all[logical("long", "timestamp-"+unit)] = withForms(forms, zoned, forms[oneSecond])
		all[logical("long", "local-timestamp-"+unit)] = withForms(forms, unzoned, forms[oneSecond])
	}
	return all
}

func TestEveryFormKeepsItsMeaningOrIsRejected(t *testing.T) {
	for text, accepted := range acceptedForms() {
		alone, nullable := format.Must(t, text), format.Must(t, `[`+text+`,{"type":"array","items":"null"}]`)
		for _, form := range jsonForms {
			want, ok := accepted[form]
			if _, err := alone.Encode([]byte(form), nil); (err == nil) != ok {
				t.Errorf("%s with %s: got %s", text, form, ft.RoundTrip(alone, form))
			} else if got := ft.RoundTrip(alone, form); ok && got != want {
				t.Errorf("%s with %s: got %s, want %s", text, form, got, want)
			}
			if _, err := nullable.Encode([]byte(form), nil); (err == nil) != (ok || form == `[]`) {
				t.Errorf("a union of %s with %s: got %s", text, form, ft.RoundTrip(nullable, form))
			}
		}
	}
	for name := range timeUnits {
		if all := acceptedForms(); all[logical("int", name)] == nil && all[logical("long", name)] == nil {
			t.Errorf("the logical type %s has no row", name)
		}
	}
}

func TestUnionsAndObjects(t *testing.T) {
	named := func(name string) string {
		return `{"type":"record","name":"` + name + `","fields":[{"name":"f","type":"int","default":0}]}`
	}
	sameShortName, stringMap := `[`+named("a.S")+`,`+named("b.S")+`]`, `{"type":"map","values":"string"}`
	for _, c := range [][3]string{ // the payload, or a part of the error
		{`["int","long"]`, `1`, "\x00\x02"},
		{`["double","int"]`, `1`, "\x02\x02"},
		{`["bytes","string"]`, `"a"`, "\x02\x02a"},
		{`[` + money + `,"string"]`, `"12"`, "\x02\x0412"},
		{`[{"type":"enum","name":"E","symbols":["A"]},"string"]`, `"A"`, "\x00\x00"},
		{sameShortName, `{"b.S":{"f":1}}`, "\x02\x02"},
		{sameShortName, `{"f":1}`, `fits both record a.S and record b.S; write {"a.S": VALUE}`},
		{sameShortName, `{"S":{"f":1}}`, `fits both record a.S and record b.S`},
		{`[` + named("S") + `,{"type":"map","values":"int"}]`, `{"f":1}`, `fits both record S and map`},
		{`["string",` + stringMap + `]`, `{"string":"a"}`, "\x00\x02a"},
		{`["int","long",{"type":"map","values":"long"}]`, `{"long":1}`, "\x02\x02"},
		{`["string",` + stringMap + `]`, `{"map":{"string":"a"}}`, "\x02\x02\x0cstring\x02a\x00"},
		{`["int",` + logical("long", "timestamp-millis") + `]`, `1`, `fits both int and long (timestamp-millis)`},
		{`["string",` + fixed(1, "") + `]`, `"a"`, `fits both string and fixed F`},
		{`[` + withType(sameShortName) + `,{"type":"map","values":{"type":"map","values":"int"}}]`, `{"f":{"f":1}}`,
			`field "f": an object fits both`},
		{withType(sameShortName + `,"default":{}`), `{}`, "\x00\x00"},
		{withType(logical("string", "uuid") + `,"default":""`), `{}`, "\x00"},
		{withType(money + `,"default":"0"`), `{}`, `its default is unusable: write the decimal "0" as a number`},
		{withType(money + `,"default":""`), `{}`, `its default is unusable`},
		{withType(money + `,"default":"d"`), `{}`, "\x02d"},
		{withType(`[` + money + `,"null"],"default":"N "`), `{}`, "\x00\x04N "},
		{withType(`"int"`), `{"f":1,"f":2}`, `the key "f" appears twice`},
		{stringMap, `{"a":"x","\u0061":"y"}`, `the key "a" appears twice`},
		{`"string"`, `"\ud83d\ude00\\ud800"`, "\x14😀\\ud800"},
		{`"string"`, `"\ude00\ud83d"`, `"\ude00\ud83d" has half of a surrogate pair`},
		{`"double"`, `"NaN"`, "\x00\x00\x00\x00\x00\x00\xf8\x7f"},
	} {
		payload, err := format.Must(t, c[0]).Encode([]byte(c[1]), nil)
		if err == nil && string(payload) != c[2] || err != nil && !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%s with %s: got %q, %v, want %q", c[0], c[1], payload, err, c[2])
		}
	}
}

func TestADecodedUnionKeepsItsBranch(t *testing.T) {
	const stringMap = `{"type":"map","values":"string"}`
	const odd = `{"type":"record","name":"a.R","fields":[{"name":"int","type":"int"}]}`
	for _, c := range [][2]string{
		{`["string",` + stringMap + `]`, `"a"`},
		{`["string",` + stringMap + `]`, `{"key":"a"}`},
		{`["string",` + stringMap + `]`, `{"map":"a"}`},
		{`["string",` + stringMap + `]`, `{"string":"a","z":"b"}`},
		{`["string",` + stringMap + `]`, `{"map":{"string":"a"}}`},
		{`["null",{"type":"map","values":["null","int"]}]`, `{"map":{"null":null}}`},
		{`["null",` + odd + `]`, `{"int":1}`},
		{`["int",` + odd + `]`, `{"a.R":{"int":1}}`},
	} {
		s := format.Must(t, c[0])
		payload, err := s.Encode([]byte(c[1]), nil)
		if got, _ := s.Decode(payload, nil); string(got) != c[1] {
			t.Errorf("%s with %s: got %s, %v", c[0], c[1], got, err)
		}
	}
}

func TestEqualValuesHaveEqualBytes(t *testing.T) {
	for text, variants := range map[string][]string{
		`{"type":"map","values":{"type":"map","values":"int"}}`: {
			`{"a":{"x":1,"y":2,"z":3},"b":{},"c":{}}`, `{"c":{}, "b":{}, "\u0061":{"z":3,"x":1,"y":2}}`},
		record(`{"name":"a","type":"int","default":1},{"name":"b","type":["null","int"]}`): {
			`{"a":1,"b":2}`, `{"b":{"int":2},"a":1}`, `{"b":2}`},
		money:                               {`1`, `1.00`, `10e-1`, `"\u0000d"`, `"\u0000\u0000d"`},
		`"double"`:                          {`100`, `1e2`, `100.0`},
		logical("long", "timestamp-millis"): {`1000`, oneSecond, zoned},
	} {
		s := format.Must(t, text)
		want, _ := s.Encode([]byte(variants[0]), nil)
		for _, variant := range slices.Repeat(variants, 10) {
			if got, err := s.Encode([]byte(variant), nil); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s: got %q, %v, want %q", variant, got, err, want)
			}
		}
	}
}

// The encoding of a decimal must match that of an independent library. Otherwise, the same key would be assigned to
// different partitions.
func TestDecimalsMatchLibrary(t *testing.T) {
	for _, text := range []string{money, fixed(5, `,"logicalType":"decimal","precision":9,"scale":2`)} {
		ours, library := format.Must(t, text), codec.MustParse(text)
		rapid.Check(t, func(t *rapid.T) {
			amount := big.NewRat(rapid.OneOf(rapid.Int64Range(-999_999_999, 999_999_999),
				rapid.SampledFrom([]int64{0, -1, 127, 128, -128, -129, 32767, 32768, -32768})).Draw(t, "cents"), 100)
			want, _ := library.AppendEncode(nil, amount)
			if got, err := ours.Encode([]byte(amount.FloatString(2)), nil); !bytes.Equal(got, want) {
				t.Fatalf("got %x, %v, want %x", got, err, want)
			}
		})
	}
}
