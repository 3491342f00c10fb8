package protobuf

import (
	"strings"
	"testing"

	ft "odradek/clientlib/schema/internal/formattest"
)

func TestEveryFormKeepsItsMeaningOrIsRejected(t *testing.T) {
	s := format.Must(t, `import "google/protobuf/timestamp.proto"; enum E { Z = 0; A = 1; B = 2; } message M {
		optional int32 i = 1; optional uint64 u = 2; optional float f = 3; optional bool b = 4; optional string s = 5;
		optional bytes y = 6; optional E e = 7; repeated E l = 8; map<int32, E> m = 9; optional M n = 10;
		optional google.protobuf.Timestamp t = 11; oneof o { int32 p = 12; int32 q = 13; } }`)
	for value, want := range map[string]string{ // "" means rejected
		`"i":"12"`: `"i":12`, `"i":1e2`: `"i":100`, `"i":1.5`: "", `"i":2147483648`: "", `"i":""`: "", `"i":true`: "",
		`"u":18446744073709551615`: `"u":"18446744073709551615"`, `"u":-1`: "", `"f":1e39`: "", `"b":1`: "",
		`"b":"true"`: "", `"s":1`: "", `"s":"\ud800"`: "", `"y":"a b"`: "", `"e":2`: `"e":"B"`,
		`"e":3`: "", `"e":"C"`: "",
		`"l":[1,3]`: "", `"l":1`: "", `"m":{"1":3}`: "", `"m":{"1":1,"1":2}`: "", `"m":{"1":1,"01":2}`: "",
		`"n":{"e":9}`: "", `"i":1,"i":2`: "", `"p":1,"q":2`: "", `"t":"1970-01-01T00:00:01"`: "", `"t":1`: "",
		`"t":"1970-01-01T01:00:01+01:00"`: `"t":"1970-01-01T00:00:01Z"`, `"t":"1970-01-01T00:00:00.0000000001Z"`: "",
	} {
		_, err := s.Encode([]byte("{"+value+"}"), nil)
		if got := ft.RoundTrip(s, "{"+value+"}"); (err != nil) != (want == "") || want != "" && got != "{"+want+"}" {
			t.Errorf("%s: got %s, want %q", value, got, want)
		}
	}
	want, _ := s.Encode([]byte(`{"i":1,"m":{"1":1,"2":2,"3":1},"p":1}`), nil)
	for range 20 {
		got, _ := s.Encode([]byte(`{"p":"1","m":{"3":"A","2":"B","1":1},"i":1.0}`), nil)
		if string(got) != string(want) {
			t.Fatalf("equal values have the bytes %x and %x", got, want)
		}
	}
}

// Each position of a number or a timestamp gets a value that fits, and one that the JSON mapping would change.
func TestNoValueLosesItsPrecisionSilently(t *testing.T) {
	s := format.Must(t, `package p; import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
		import "google/protobuf/struct.proto"; import "google/protobuf/any.proto";
		message M { optional float small_f = 1; optional double d = 2; repeated float l = 3; map<string, float> m = 4;
			optional M n = 5; optional google.protobuf.FloatValue w = 6; optional google.protobuf.DoubleValue x = 7;
			optional google.protobuf.Struct s = 8; optional google.protobuf.Any a = 9;
			optional group G = 10 { optional float f = 1; } repeated google.protobuf.Timestamp t = 11;
			extensions 100; }
		extend M { optional float e = 100; }`)
	float, double := [2]string{"1e-30", "1e-60"}, [2]string{"1e-60", "-1e-400"}
	timestamp := [2]string{`"1970-01-01T00:00:00.1Z"`, `"1970-01-01T00:00:00,0000000001Z"`}
	comma := [2]string{`"1970-01-01T00:00:00,123456789000+01:00"`, `"1970-01-01T00:00:00,123456789001+01:00"`}
	for position, values := range map[string][2]string{
		`"n":{"t":[%s]}`: comma,

		`"small_f":%s`: float, `"smallF":"%s"`: float, `"d":%s`: double, `"l":[0e-99,%s]`: float, `"m":{"k":%s}`: float,
		`"n":{"n":{"d":%s}}`: double, `"w":%s`: float, `"x":%s`: double, `"s":{"k":["1e-400",{"k":%s}]}`: double,
		`"a":{"@type":"x/p.M","smallF":%s}`:                       float,
		`"a":{"@type":"x/google.protobuf.FloatValue","value":%s}`: float,
		`"g":{"f":%s}`: float, `"[p.e]":%s`: float, `"t":[%s]`: timestamp, `"a":{},"n":null,"d":%s`: double,
	} {
		for i, value := range values {
			text := "{" + strings.Replace(position, "%s", value, 1) + "}"
			if _, err := s.Encode([]byte(text), nil); (err != nil) != (i == 1) {
				t.Errorf("%s: got the error %v", text, err)
			}
		}
	}
}
