package protobuf

import (
	"slices"
	"strings"
	"testing"

	"odradek/clientlib/schema"
	ft "odradek/clientlib/schema/internal/formattest"
)

func TestFileRules(t *testing.T) {
	format.CheckRules(t, schema.Strict, proto3, []ft.Rule{
		{"package", "package a;", "package a; message M {}", "package b;", "PACKAGE_CHANGED"},
		{"message", "message A {} message B {}", "message B {} message C {} message A {}", "message A {}",
			"MESSAGE_REMOVED at /B"},
		{"nested message", "message A { message B {} map<int32, int32> m = 1; }", "message A { message B {} }",
			"message A {} message B {}", "MESSAGE_REMOVED at /A/B"},
	})
}

func TestFieldRules(t *testing.T) {
	format.CheckRules(t, schema.Strict, fields, []ft.Rule{
		{"match by number", "int32 a = 1;", "int32 b = 1; string a = 2;", "string b = 1; int32 a = 2;",
			`FIELD_SCALAR_KIND_CHANGED at /M/b: the field "b" (1) is string in the reader and int32 in the writer`},
		{"message type", "A a = 1;", "repeated .A b = 1;", "B a = 1;", "FIELD_NAMED_TYPE_CHANGED"},
		{"message to scalar", "A a = 1;", "", "bytes a = 1;", "FIELD_KIND_CHANGED"},
		{"map key", "map<int32, A> m = 1;", "map<int64, A> n = 1;", "map<string, A> m = 1;",
			"FIELD_SCALAR_KIND_CHANGED"},
		{"map value", "map<bool, string> m = 1;", "map<bool, bytes> m = 1;", "map<bool, A> m = 1;",
			"FIELD_KIND_CHANGED"},
		{"numeric label", "repeated int32 a = 1;", "int32 a = 1;", "optional int32 a = 1;",
			"FIELD_NUMERIC_LABEL_CHANGED"},
		{"string label", "optional string s = 1; optional E e = 2;", "repeated string s = 1;", "repeated E e = 2;",
			"FIELD_NUMERIC_LABEL_CHANGED at /M/e"},
		{"removed from oneof", "oneof o { A a = 1; B b = 2; }", "", "oneof o { A a = 1; }",
			"ONEOF_FIELD_REMOVED at /M/b"},
		{"moved out of oneof", "oneof o { A a = 1; B b = 2; }", "oneof p { A a = 1; B b = 2; }",
			"oneof o { A a = 1; } B b = 2;", "ONEOF_FIELD_REMOVED"},
		{"existing oneof", "oneof o { A a = 1; } B b = 2;", "oneof o { A a = 1; B c = 3; } B b = 2;",
			"oneof o { A a = 1; B b = 2; }", "FIELD_MOVED_TO_EXISTING_ONEOF"},
		{"new oneof", "A a = 1; optional B b = 2;", "oneof o { A a = 1; B c = 3; } B b = 2;",
			"oneof o { A a = 1; B b = 2; }", "MULTIPLE_FIELDS_MOVED_TO_ONEOF"},
	})
	format.CheckRules(t, schema.Strict, func(text string) string { return "message M {" + text + "}" }, []ft.Rule{
		{"required added", "", "optional int32 a = 1;", "required int32 a = 1;", "REQUIRED_FIELD_ADDED at /M/a"},
		{"required removed", "required int32 a = 1; optional int32 b = 2;", "required int32 a = 1;",
			"optional int32 b = 2;", "REQUIRED_FIELD_REMOVED at /M/a"},
	})
}

func TestTypeGroupRules(t *testing.T) {
	groups := []string{"int32 int64 uint32 uint64 bool E", "sint32 sint64", "fixed32 sfixed32", "fixed64 sfixed64",
		"string bytes", "float", "double", "A", "B"}
	schemas := map[string]schema.Parsed{}
	for name := range strings.FieldsSeq(strings.Join(groups, " ")) {
		schemas[name] = format.Must(t, fields(name+" f = 1;"))
	}
	for _, group := range groups {
		for written := range strings.FieldsSeq(group) {
			for read, reader := range schemas {
				found, err := reader.Compare(schemas[written], schema.Strict)
				if err != nil || (found == nil) != slices.Contains(strings.Fields(group), read) {
					t.Errorf("%s to %s: %v, %v", written, read, found, err)
				}
			}
		}
	}
}

func TestChangeInReference(t *testing.T) {
	with := func(field string) schema.Parsed {
		return format.Must(t, proto3(`import "m.proto"; message Outer { M m = 1; }`),
			schema.Import{Name: "m.proto", Text: fields(field)})
	}
	if found, err := with("string a = 1;").Compare(with("int32 a = 1;"), schema.Strict); len(found) != 1 {
		t.Errorf("got %v, %v", found, err)
	}
}
