package protobuf

import (
	"bytes"
	"encoding/base64"
	"os"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"

	"odradek/clientlib/schema"
	ft "odradek/clientlib/schema/internal/formattest"
)

var format = ft.Format(Parse)

func proto3(text string) string { return `syntax = "proto3"; ` + text }
func fields(text string) string {
	return proto3("message M {" + text + "} message A {} message B {} enum E { ZERO = 0; }")
}

const order = `syntax = "proto3";
package shop; // a comment with {
import "google/type/money.proto";
import "google/protobuf/timestamp.proto";
import "confluent/meta.proto";
import "confluent/types/decimal.proto";
option java_package = "com.example";
option go_package = "example/shop";
message Order {
  message Line { string sku = 1; }
  map<string, int32> counts = 7;
  message Note { string text = 1 [json_name = "body"]; }
  int64 order_id = 1 [deprecated = true, (confluent.field_meta) = {
    tags: ["PII"], params: [{key: "b", value: "1"}, {key: "a", value: "2"}, {key: "c", value: "3"}]}];
  oneof price { google.type.Money money = 9; confluent.type.Decimal exact = 2; }
  optional google.protobuf.Timestamp at = 3;
  map<string, Line> lines = 4;
  reserved 20 to 30;
}
service Shop { rpc Place(stream Order) returns (Order.Note); }`

const legacy = `import "google/protobuf/descriptor.proto";
extend google.protobuf.MessageOptions { optional string owner = 5000; optional M sample = 5001; }
message M { option (owner) = "a\"b"; message N {} optional group G = 2 { required bytes b = 1 [default = "\001"]; }
  repeated E e = 1 [packed = true]; extensions 10 to max; enum E { option allow_alias = true; X = 1; Y = 1; } }
extend M { optional float f = 10 [default = inf]; }
message O { option (owner) = "[.kept"; option (sample) = { [f]: 1 }; }`

func encodeDescriptor(t *testing.T, descriptor proto.Message) string {
	data, err := proto.Marshal(descriptor)
	if err != nil {
		t.Fatal(err)
	}
	return base64.StdEncoding.EncodeToString(data)
}

func TestOneIdentityForAllForms(t *testing.T) {
	text := format.Must(t, order)
	descriptor := protodesc.ToFileDescriptorProto(format.Must(t, text.Canonical()).(*parsed).file.FileDescriptor)
	descriptor.Name = new("other/name.proto")
	for _, field := range descriptor.MessageType[0].Field {
		field.JsonName = nil
	}
	for range 10 { // options that are maps must print in a fixed order
		if got := format.Must(t, encodeDescriptor(t, descriptor)).Canonical(); got != text.Canonical() {
			t.Fatalf("got\n%s\nwant\n%s", got, text.Canonical())
		}
	}
	if got := text.Canonical(); strings.Contains(got, "comment") || !strings.Contains(got, "PII") {
		t.Errorf("canonical text:\n%s", got)
	}
	if got := format.Must(t, legacy).Canonical(); !strings.Contains(got, `"[.kept"`) {
		t.Errorf("canonical text:\n%s", got)
	}
	java := fields(`repeated .M.TagsEntry tags = 1;
		message TagsEntry { option map_entry = true; string key = 1; int32 value = 2; }`)
	got := format.Must(t, java).Canonical()
	if got != format.Must(t, fields("map<string, int32> tags = 1;")).Canonical() {
		t.Errorf("explicit map entry:\n%s", got)
	}
}

func TestNormalize(t *testing.T) {
	const anyFile, empty = `import public "google/protobuf/any.proto";`, `import "google/protobuf/empty.proto";`
	unsorted := format.Must(t, fields("A c = 2; oneof o { A b = 3; A a = 1; }")+empty+anyFile)
	sorted := format.Must(t, fields("A c = 2; oneof o { A a = 1; A b = 3; }")+empty+anyFile)
	if unsorted.Normalized() != sorted.Canonical() || unsorted.Canonical() == sorted.Canonical() {
		t.Errorf("got\n%s\nwant\n%s", unsorted.Normalized(), sorted.Canonical())
	}
	unsorted = format.Must(t, proto3(`enum E { Z = 0; B = 2; A = -1; reserved 9, 7; }
		message M { reserved "b", "a"; }`))
	sorted = format.Must(t, proto3(`enum E { Z = 0; A = -1; B = 2; reserved 7, 9; } message M { reserved "a", "b"; }`))
	if unsorted.Normalized() != sorted.Canonical() {
		t.Errorf("got\n%s\nwant\n%s", unsorted.Normalized(), sorted.Canonical())
	}
}

func TestPrintingKeepsMessageIndexes(t *testing.T) {
	original := format.Must(t, order)
	for _, text := range []string{order, original.Canonical(), original.Normalized()} {
		s := format.Must(t, text)
		for name, want := range map[string][]int{"shop.Order": {0}, "shop.Order.Line": {0, 0},
			"shop.Order.Note": {0, 1}} {
			index, err := s.MessageIndex(name)
			if back, _ := s.RecordName(index); !slices.Equal(index, want) || back != name {
				t.Errorf("%s has the index %v (%v) in\n%s", name, index, err, text)
			}
		}
	}
	ft.WantError(t, ft.Second(original.MessageIndex("google.type.Money")), `such as "shop.Order"`)
	ft.WantError(t, ft.Second(original.RecordName([]int{0, 9})), "no message at the index [0 9]")
}

// Most texts are compiled only once, so the printer must be right for every kind of value.
func TestOptionValuesSurvivePrinting(t *testing.T) {
	for kind, values := range map[string][]string{
		"string": {`""`, `"\"'\\\n\001é😀]"`}, "bytes": {`"\377\000?"`}, "bool": {"false"}, "E": {"N", "inf"},
		"int64": {"-9223372036854775808"}, "uint64": {"18446744073709551615"}, "sfixed32": {"-1"},
		"float": {"inf", "-inf", "nan", "1e38"}, "double": {"-inf", "nan", "5e-324", "1e308", "100000000"},
	} {
		for _, value := range values {
			text := strings.NewReplacer("KIND", kind, "VALUE", value).Replace(`package a.a;
				import "google/protobuf/descriptor.proto"; import "confluent/meta.proto";
				enum E { Z = 0; N = -1; inf = 2; }
				message V { optional KIND v = 1 [default = VALUE]; repeated KIND l = 2; map<int32, KIND> m = 3;
					repeated V n = 4; optional group G = 5 { optional KIND v = 1; } }
				extend google.protobuf.FieldOptions { repeated KIND s = 5000; optional V o = 5001; }
				message M { optional int32 f = 1 [(s) = VALUE, (s) = VALUE, (confluent.field_meta).doc = "d", (o) = {
					v: VALUE l: [VALUE, VALUE] m { key: -1 value: VALUE } n { v: VALUE } n {} G { v: VALUE } }]; }`)
			format.Must(t, text)
			format.CheckProperties(t, text, nil)
		}
	}
}

func TestInvalid(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("local.proto", []byte(proto3("message Local {}")), 0o600); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"": "empty", "abcd": "neither .proto text nor", "message M {\n int32": "line 2",
		fields("Missing m = 1;"): "unknown type Missing", fields("A a = 1; A b = 1;"): "same tag",
		fields("Local l = 1;") + `import "local.proto";`: `cannot resolve the import "local.proto"`,
	} {
		ft.WantError(t, format.Error(text), want)
	}
	cycle := proto3(`import "a";`)
	ft.WantError(t, ft.Second(Parse(schema.Source{Text: cycle, Imports: []schema.Import{{Name: "a", Text: cycle}}})),
		"imports itself")
}

func TestLenient(t *testing.T) {
	text := fields(`string a = 1 [(undeclared) = true, json_name = "b"];`)
	ft.WantError(t, format.Error(text), "undeclared")
	s, err := Parse(schema.Source{Text: text, Lenient: true})
	if err != nil {
		t.Fatal(err)
	}
	if got := ft.RoundTrip(s, `{"a":"x"}`); got != `{"b":"x"}` {
		t.Error(got)
	}
}

func TestJSON(t *testing.T) {
	s := format.Must(t, order)
	for _, c := range [][2]string{
		{`{"order_id": 5, "money": {"units": 3}, "at": "2020-01-02T03:04:05Z"}`,
			`{"orderId":"5","money":{"units":"3"},"at":"2020-01-02T03:04:05Z"}`},
		{`{"nope":1}`, `unknown field "nope"`},
		{`{"orderId":true}`, `invalid value for int64 field orderId: true`},
		{`{"lines":{"é":{},"b":5}}`, `field "lines.b": unexpected token 5`},
	} {
		if got := ft.RoundTrip(s, c[0]); got != c[1] {
			t.Errorf("%s: got %s, want %s", c[0], got, c[1])
		}
	}
	const value = `{"g":{"b":"AQ=="},"e":["X"],"[f]":1.5}`
	if got := ft.RoundTrip(format.Must(t, legacy), value); got != value {
		t.Error(got)
	}
	for payload, want := range map[string]string{
		"\x0a\x05a": "unexpected EOF", "\x08\x01": "not encoded as string", "\x10\x01": "no field with the number 2",
		"\x0a\x01\xff": "not UTF-8",
	} {
		ft.WantError(t, s.Validate([]byte(payload), []int{0, 0}), want)
	}
	ft.WantError(t, format.Must(t, legacy).Validate([]byte("\x13\x14"), nil), "required field M.G.b")
}

func TestLimits(t *testing.T) {
	format.Must(t, ft.Nest(31, "message M {", "", "}"))
	nestedDescriptor := func(levels int) string {
		var messages []*descriptorpb.DescriptorProto
		for range levels {
			messages = []*descriptorpb.DescriptorProto{{Name: new("M"), NestedType: messages}}
		}
		return encodeDescriptor(t, &descriptorpb.FileDescriptorProto{MessageType: messages})
	}
	for name, text := range map[string]string{
		"32 messages": ft.Nest(32, "message M {", "", "}"), "80,000 messages": ft.Nest(80_000, "message M {", "", "}"),
		"32 in a descriptor": nestedDescriptor(32), "5,000 in a descriptor": nestedDescriptor(5000),
		"option value": "option (a) = " + ft.Nest(200_000, "{a:", "1", "}"),
		"option name":  "option (a)" + strings.Repeat(".a", 400_000) + " = 1;",
		"long name":    "message " + strings.Repeat("M", 2000) + "{}",
	} {
		ft.WantLimit(t, name, 4, func() error { return format.Error(text) })
	}
	oneofs := fields(ft.Series(2001, "optional bool fNEXT = NEXT;", ""))
	ft.WantLimit(t, "oneofs", 16, func() error { return format.Error(oneofs) })
	s := format.Must(t, fields("repeated M m = 1; google.protobuf.Any any = 2;")+`import "google/protobuf/any.proto";`)
	var deep, deepAny []byte
	for range 300 {
		deep = protowire.AppendBytes([]byte{0x0a}, deep)
		deepAny = protowire.AppendBytes([]byte{0x12}, protowire.AppendBytes([]byte("\x0a\x02/M\x12"), deepAny))
	}
	for name, payload := range map[string][]byte{"deep": deep, "wide": bytes.Repeat([]byte{0x0a, 0}, 1_000_001)} {
		ft.WantLimit(t, name+" payload", 4, func() error { return s.Validate(payload, nil) })
		ft.WantLimit(t, name+" payload decoded", 4, func() error { return ft.Second(s.Decode(payload, nil)) })
	}
	ft.WantLimit(t, "deep Any", 4, func() error { return ft.Second(s.Decode(deepAny, nil)) })
}

var fuzzSeeds = []string{order, legacy, fields("repeated M m = 1; repeated E e = 2; map<int32, A> a = 3;"),
	`edition = "2023"; message M { M m = 1 [features.message_encoding = DELIMITED]; }`}

func FuzzProtobufText(f *testing.F) {
	for _, text := range fuzzSeeds {
		f.Add(text, []byte("\x0a\x02\x10\x00"))
		f.Add(text, []byte(`{"e":[1],"m":[{}]}`))
	}
	f.Fuzz(func(t *testing.T, text string, data []byte) { format.CheckProperties(t, text, data) })
}

func FuzzProtobufDescriptor(f *testing.F) {
	for _, text := range fuzzSeeds {
		descriptor, _ := base64.StdEncoding.DecodeString(format.Must(f, text).Serialized())
		f.Add(descriptor)
	}
	f.Fuzz(func(t *testing.T, descriptor []byte) {
		format.CheckProperties(t, base64.StdEncoding.EncodeToString(descriptor), nil)
	})
}
