package protobuf

import (
	"encoding/base64"
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strings"
	"testing"
	"text/scanner"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"

	"odradek/clientlib/schema"
	ft "odradek/clientlib/schema/internal/formattest"
)

func permutations(parts []string) iter.Seq[[]string] {
	return func(yield func([]string) bool) {
		if len(parts) == 0 {
			yield(nil)
		}
		for i, part := range parts {
			for rest := range permutations(slices.Concat(parts[:i], parts[i+1:])) {
				if !yield(append([]string{part}, rest...)) {
					return
				}
			}
		}
	}
}

// indexes holds the index of each message by its full name.
type indexes map[string][]int

// countText numbers messages as Java's deserializer does: by the keyword message.
func countText(text string) indexes {
	type level struct {
		name  string
		index []int
		next  int
	}
	var tokens scanner.Scanner
	tokens.Init(strings.NewReader(text))
	found, stack, words := indexes{}, []level{{}}, [2]string{}
	for token := tokens.Scan(); token != scanner.EOF; token = tokens.Scan() {
		switch top := &stack[len(stack)-1]; {
		case token == '{' && words[0] == "message":
			inner := level{name: strings.TrimPrefix(top.name+"."+words[1], "."),
				index: append(slices.Clone(top.index), top.next)}
			top.next++
			found[inner.name], stack = inner.index, append(stack, inner)
		case token == '{':
			stack = append(stack, level{name: "?"})
		case token == '}':
			stack = stack[:len(stack)-1]
		}
		words = [2]string{words[1], tokens.TokenText()}
	}
	return found
}

// countDescriptor numbers messages as generated code does, or as JavaScript does, which skips map entries.
func countDescriptor(t *testing.T, text string, javaScript bool) indexes {
	file, found := new(descriptorpb.FileDescriptorProto), indexes{}
	if data, _ := base64.StdEncoding.DecodeString(text); proto.Unmarshal(data, file) != nil {
		t.Fatalf("invalid descriptor %s", text)
	}
	var count func(prefix string, parent []int, messages []*messageProto)
	count = func(prefix string, parent []int, messages []*messageProto) {
		if javaScript {
			messages = slices.DeleteFunc(slices.Clone(messages), isEntry)
		}
		for i, message := range messages {
			if index := append(slices.Clone(parent), i); !isEntry(message) {
				found[prefix+message.GetName()] = index
				count(prefix+message.GetName()+".", index, message.NestedType)
			}
		}
	}
	count("", nil, file.MessageType)
	return found
}

// generated returns the descriptor that protoc embeds in the code for a text.
func generated(t *testing.T, s schema.Parsed) string {
	return encodeDescriptor(t, protodesc.ToFileDescriptorProto(s.(*parsed).file.FileDescriptor))
}

// checkConsumers checks that every kind of consumer finds each message at the index that its producer wrote.
func checkConsumers(t *testing.T, producer, served string, written indexes) {
	t.Helper()
	s := format.Must(t, served)
	consumers := map[string]indexes{
		"Java": countText(served), "Python": countDescriptor(t, s.Serialized(), false),
		"JavaScript":                  countDescriptor(t, ForJavaScript(s.Serialized()), true),
		"code from the served schema": countDescriptor(t, generated(t, s), false),
	}
	for name, index := range written {
		if strings.HasSuffix(name, "Entry") {
			continue
		}
		for consumer, read := range consumers {
			if !slices.Equal(read[name], index) {
				t.Fatalf("%s writes %s as %v, and %s has %v in\n%s", producer, name, index, consumer, read[name],
					served)
			}
		}
		ours, err := s.MessageIndex(name)
		if read, _ := s.RecordName(index); read != name || !slices.Equal(ours, index) {
			t.Fatalf("%s writes %s as %v; we read %s, and write %v (%v) for\n%s", producer, name, index, read, ours,
				err, served)
		}
	}
}

func TestEveryOrderOfDeclarationsKeepsMessageIndexes(t *testing.T) {
	parts := []string{"message A {}", "message B { map<int32, A> inner = 1; message C {} }",
		"map<string, B> labels = 1;"}
	var orders [][]string
	for _, last := range []string{"optional group G = 2 {}", "oneof o { A a = 3; group G = 2 {} }",
		"optional A g = 2;"} {
		orders = slices.AppendSeq(orders, permutations(append(slices.Clone(parts), last)))
	}
	for i, order := range orders {
		if i%2 == 0 { // so that both numberings agree in some cases
			order = strings.Split(strings.Replace(strings.Join(order, "\n"), " message C {}", "", 1), "\n")
		}
		text := "enum E { X = 0; } message M { " + strings.Join(order, " ") + " optional E e = 9; } message Last {}"
		fromText := format.Must(t, text)
		descriptor := generated(t, fromText)
		checkConsumers(t, "a .proto file", fromText.Canonical(), countText(text))
		fromDescriptor := format.Must(t, descriptor)
		checkConsumers(t, "generated code", fromDescriptor.Canonical(), countDescriptor(t, descriptor, false))
		withoutEntries := countDescriptor(t, descriptor, true)
		checkConsumers(t, "JavaScript", format.Must(t, FromJavaScript(descriptor)).Canonical(), withoutEntries)
		checkConsumers(t, "Java with normalize.schemas", fromDescriptor.Normalized(), withoutEntries)

		const value = `{"labels":{"k":{}},"g":{}}`
		want, _ := fromText.Encode([]byte(value), nil)
		got, err := format.Must(t, fromDescriptor.Canonical()).Encode([]byte(value), nil)
		if string(got) != string(want) {
			t.Fatalf("got %x, %v, want %x from\n%s", got, err, want, fromDescriptor.Canonical())
		}
		sameIndexes, inText, inCode := true, countText(text), countDescriptor(t, descriptor, false)
		for name, index := range inText {
			sameIndexes = sameIndexes && slices.Equal(index, inCode[name])
		}
		if matches(fromText, fromDescriptor) != sameIndexes {
			t.Fatalf("equal indexes: %t, for\n%s", sameIndexes, text)
		}
	}
}

func matches(a, b schema.Parsed) bool {
	keys := a.(schema.Matcher).LookupKeys(false)
	return slices.ContainsFunc(b.(schema.Matcher).LookupKeys(false), func(k string) bool {
		return slices.Contains(keys, k)
	})
}

func TestOrderThatHasNoMeaningIsNotIdentity(t *testing.T) {
	const entry = "message TagsEntry { option map_entry = true; optional string key = 1; optional int32 value = 2; }"
	for _, c := range []struct {
		template string
		parts    []string
	}{
		{"message M { %s }", []string{"optional A a = 1;", "oneof o { A b = 2; }", "message A {}",
			"enum E { X = 0; }"}},
		{"message M { %s }", []string{"map<string, int32> tags = 1;", "message A {}", "reserved 5;", "extensions 9;"}},
		{"%s", []string{`import "google/protobuf/any.proto";`, `import public "google/protobuf/empty.proto";`,
			"message M {}", "enum E { X = 0; }"}},
		{"message A { extensions 1 to 9; } message B { extensions 1; } extend A { optional int32 a = 1; } %s",
			[]string{"extend A { optional int32 c = 2; }", "extend B { optional int32 b = 1; }"}},
	} {
		want := format.Must(t, fmt.Sprintf(c.template, strings.Join(c.parts, " "))).Canonical()
		for order := range permutations(c.parts) {
			if got := format.Must(t, fmt.Sprintf(c.template, strings.Join(order, " "))).Canonical(); got != want {
				t.Fatalf("got\n%s\nwant\n%s", got, want)
			}
		}
	}
	plain := format.Must(t, "message M { map<string, int32> tags = 1; message A {} }").Canonical()
	for body, same := range map[string]bool{
		"repeated TagsEntry tags = 1; message A {} " + entry:                                   true,
		"repeated tagsEntry tags = 1; message A {} " + strings.Replace(entry, "Tag", "tag", 1): true,
		"repeated TagsEntry tags = 1; " + entry + " message A {}":                              false,
	} {
		if s := format.Must(t, "message M {"+body+"}"); (s.Canonical() == plain) != same || s.Normalized() != plain {
			t.Errorf("%s has the canonical text\n%s", body, s.Canonical())
		}
	}
}

func TestIndexOfGeneratedCodeAppliesIfTheTextLeavesItUnused(t *testing.T) {
	s := format.Must(t, proto3("message M { map<string, int32> m = 1; message A {} message B { message C {} } }"))
	for name, index := range (indexes{"M.A": {0, 0}, "M.B": {0, 1}, "M.B.C": {0, 2, 0}, "": {0, 3}}) {
		if got, _ := s.RecordName(index); got != name {
			t.Errorf("%v is %q, want %q", index, got, name)
		}
	}
	want := []Renumbered{{"M.A", "M.B"}, {"M.B", ""}, {"M.B.C", ""}}
	if got := FindRenumbered(s); !reflect.DeepEqual(got, want) || FindRenumbered(format.Must(t, s.Canonical())) != nil {
		t.Errorf("got %v, want %v, and nothing for the canonical text", got, want)
	}
	ft.WantError(t, ft.Second(s.MessageIndex("M.MEntry")), "has no message")
	grouped := format.Must(t, "message M { optional group G = 1 {} message A {} }")
	ft.WantError(t, ft.Second(grouped.MessageIndex("M.G")), "part of a group")
}

func TestJavaDeclaresGroupsAsMessages(t *testing.T) {
	java := format.Must(t, "message M { optional .M.G g = 1; optional M m = 2; message G { optional int32 x = 1; } }")
	text := format.Must(t, "message M { optional group G = 1 { optional int32 x = 1; } optional M m = 2; }")
	const value = `{"g":{"x":1},"m":{"g":{"x":2}}}`
	payload, _ := text.Encode([]byte(value), nil)
	if got, err := java.Decode(payload, nil); string(got) != value || java.Validate(payload, nil) != nil {
		t.Errorf("got %s, %v", got, err)
	}
	if descriptor := format.Must(t, generated(t, text)); !matches(descriptor, java) || matches(text, java) {
		t.Error("Java's text must match the descriptor, and must differ from a .proto file with a group")
	}
}

func TestImports(t *testing.T) {
	leaf := schema.Import{Name: "leaf.proto", Text: "package p; message M { map<bool, bool> m = 1; message A {} }"}
	wrapper := format.Must(t, `import public "leaf.proto";`, leaf)
	index, err := wrapper.MessageIndex("p.M.A")
	if name, _ := wrapper.RecordName(index); name != "p.M.A" || !slices.Equal(index, []int{0, 0}) {
		t.Errorf("a file with only a public import has %s at %v, %v", name, index, err)
	}
	unused := format.Must(t, `import "absent.proto"; message M {}`)
	if unused.Serialized() != format.Must(t, "message M {}").Serialized() ||
		!strings.Contains(unused.Canonical(), "absent.proto") {
		t.Errorf("an unused import without a reference belongs only in the text:\n%s", unused.Canonical())
	}
	base := schema.Import{Name: "base.proto", Text: "package base; message B { extensions 1; }"}
	format.Must(t, `import "ext.proto"; import "base.proto"; message M { optional base.B b = 1; }`, base,
		schema.Import{Name: "ext.proto", Text: `import "base.proto"; extend base.B { optional int32 x = 1; }`})
	ft.WantError(t, ft.Second(Parse(schema.Source{Text: `import "via.proto"; message M { optional base.B b = 1; }`,
		Imports: []schema.Import{base, {Name: "via.proto", Text: `import "base.proto";`}}})), "unknown type base.B")
	own := schema.Import{Name: "confluent/type/decimal.proto", Text: "package confluent.type; message Other {}"}
	format.Must(t, `import "confluent/types/decimal.proto"; message M { optional confluent.type.Other o = 1; }`, own)
}
