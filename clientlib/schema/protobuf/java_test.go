package protobuf

import (
	"os"
	"strings"
	"testing"

	"odradek/clientlib/schema"
)

var moneyFiles = []schema.Import{
	{Name: "one.proto", Text: "package one; message Money { optional int64 cents = 1; }"},
	{Name: "two.proto", Text: "package two; message Money { optional int32 units = 1; optional string note = 2; }"},
	{Name: "three.proto", Text: "package three; message Money { optional string cents = 1; }"},
	{Name: "four.proto", Text: "package four; message Money { optional int64 cents = 1; message Part {} }"},
}

// stricterThanJava reports whether the differences are a known deviation from Confluent's registry. That registry does
// not compare the types of a group, or of a field that moves into or out of a oneof. Such a type change still makes
// data unreadable, so this package reports it.
func stricterThanJava(reader, writer string, found []schema.Difference) bool {
	for _, d := range found {
		if !strings.HasSuffix(d.Rule, "KIND_CHANGED") && d.Rule != "FIELD_NAMED_TYPE_CHANGED" {
			return false
		}
	}
	return strings.Contains(reader+writer, "oneof") || strings.Contains(reader+writer, "group")
}

func TestCompatibilityMatchesJava(t *testing.T) {
	data, err := os.ReadFile("testdata/compatibility.txt")
	if err != nil {
		t.Fatal(err)
	}
	var verdicts, bodies []string
	var schemas []schema.Parsed
	for line := range strings.Lines(string(data)) {
		if verdict, body, _ := strings.Cut(strings.TrimSpace(line), " "); verdict != "#" {
			verdicts, bodies = append(verdicts, verdict), append(bodies, body)
			schemas = append(schemas, format.Must(t, `import "one.proto"; import "two.proto"; import "three.proto";
				import "four.proto"; message M { `+body+` } message A {} message B {}
				message Money { optional int64 cents = 1; } enum E { X = 0; }`, moneyFiles...))
		}
	}
	equal, stricter := 0, 0
	for w, writer := range schemas {
		for r, reader := range schemas {
			switch found, err := reader.Compare(writer, schema.Strict); {
			case err == nil && (found == nil) == (verdicts[w][r] == '+'):
				equal++
			case found != nil && stricterThanJava(bodies[r], bodies[w], found):
				stricter++
			default:
				t.Errorf("from %q to %q: got %v, %v; Java has %c", bodies[w], bodies[r], found, err, verdicts[w][r])
			}
		}
	}
	if t.Logf("%d verdicts are equal, and %d stricter", equal, stricter); equal < 1000 {
		t.Error("too few verdicts")
	}
}
