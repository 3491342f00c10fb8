package cli

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"odradek/internal/base/input/jsonfile"
	"odradek/internal/base/input/textfile/variants"
	"odradek/linearizability"
)

// fieldUse lists the fields of each operation type, in addition to "op" and "process". A field with a question mark
// may be missing. No listed field may be null. The checkers do not use the other fields.
var fieldUse = map[string]string{
	"client":     "guarantee",
	"produce":    "call return topic partition outcome offset values acks? since?",
	"poll":       "call return topic partition offset next offsets values",
	"final":      "call return topic partition offset next offsets values",
	"seek":       "call return topic partition offset",
	"latest":     "call return topic partition offset",
	"end":        "call return topic partition offset",
	"damaged":    "call return topic partition offset next",
	"commit":     "call return topic partition group offset outcome",
	"committed":  "call return topic partition group offset",
	"txn-init":   "call return id outcome",
	"txn-begin":  "call return id outcome values",
	"txn-commit": "call return id outcome values",
	"txn-abort":  "call return id outcome values",
	"txn-read":   "call return id outcome values",
}

const firstLines = `{"op":"seek","process":1,"topic":"t","partition":0,"call":1,"return":2,"offset":0}` + "\n\n"

func readOperation(t *testing.T, op map[string]any) error {
	line, err := json.Marshal(op)
	if err != nil {
		t.Fatal(err)
	}
	_, err = read("-", strings.NewReader(firstLines+string(line)))
	return err
}

func TestEveryFieldOfEveryOperation(t *testing.T) {
	fields := jsonfile.Fields(reflect.TypeFor[linearizability.Operation]())
	used, cases := map[string]bool{}, 0
	for _, kind := range operationKinds(t) {
		if fieldUse[kind] == "" {
			t.Errorf("add the operation %s to fieldUse", kind)
		}
		complete := map[string]any{"op": kind, "process": 1, "topic": "t", "partition": 0, "group": "g", "id": "x",
			"call": 0, "return": 4, "since": 1, "outcome": "ok", "acks": 1, "offset": 0, "next": 1,
			"offsets": []int{0}, "values": []int{7}, "guarantee": "exactly-once"}
		if err := readOperation(t, complete); err != nil {
			t.Fatalf("complete %s: %v", kind, err)
		}
		use := strings.Fields("op process " + fieldUse[kind])
		for _, f := range fields {
			required, optional := slices.Contains(use, f.Name), slices.Contains(use, f.Name+"?")
			used[f.Name] = used[f.Name] || required || optional
			expect := func(op map[string]any, rejected bool, want string) {
				want = `standard input: line 3: field "` + f.Name + want
				err := readOperation(t, op)
				if (err != nil) != rejected || rejected && !strings.HasPrefix(err.Error(), want) {
					t.Errorf("%s: got %v; want rejection=%t with %s", kind, err, rejected, want)
				}
				if rejected {
					cases++
				}
			}
			op := maps.Clone(complete)
			delete(op, f.Name)
			expect(op, required, `" is missing`)
			op[f.Name] = nil
			expect(op, required || optional, `" is null`)
			if f.Type.Kind() == reflect.Slice && required {
				op[f.Name] = []any{nil}
				expect(op, true, `[0]" is null`)
			}
		}
	}
	for _, f := range fields {
		if !used[f.Name] {
			t.Errorf("add the field %s to fieldUse, for each operation that uses it", f.Name)
		}
	}
	t.Logf("%d rejected cases", cases)
}

// operationKinds returns the values of the constants of type Kind.
func operationKinds(t *testing.T) (kinds []string) {
	file, err := parser.ParseFile(token.NewFileSet(), "../history.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		if spec, ok := node.(*ast.ValueSpec); ok {
			if name, ok := spec.Type.(*ast.Ident); ok && name.Name == "Kind" {
				kinds = append(kinds, strings.Trim(spec.Values[0].(*ast.BasicLit).Value, `"`))
			}
		}
	}
	if len(kinds) < len(fieldUse) {
		t.Fatalf("found only these operation types: %v", kinds)
	}
	return kinds
}

func TestStandardInputEncodings(t *testing.T) {
	for name, content := range variants.Of(twice) {
		if h, err := read("-", strings.NewReader(content)); err != nil || len(h) != 3 {
			t.Errorf("%s: %d operations, %v", name, len(h), err)
		}
	}
}
