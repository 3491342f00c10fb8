package protobuf

import (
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
