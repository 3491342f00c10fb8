package jsonfile

import (
	"encoding/json"
	"strings"
	"testing"
)

type document struct {
	ID    int8              `json:"id"`
	Items []struct{ N int } `json:"items,omitempty"`
	Tags  map[string]string `json:"tags" input:"optional,nullable"`
}

func TestDecode(t *testing.T) {
	for text, want := range map[string]string{
		`{"ID":0,"tags":null}`:                       "",
		`{"\u0069d":1,"tags":{"a\"}":"\\","A":"]"}}`: "",
		" \n":                                   "the file is empty",
		"null":                                  "line 1: the top-level value is null",
		"\n[]":                                  "line 2: the top-level value cannot be an array",
		"\n\n{}":                                `line 3: field "id" is missing`,
		"{\n\"id\":300}":                        `line 2: field "id" is 300: expected an integer in the range of int8`,
		"{\n\"id\":\"1\"}":                      `line 2: field "id" cannot be a string`,
		"{\"id\":1,\n\"Id\":2}":                 `line 2: field "Id" appears twice`,
		"{\"id\":1,\n\"ids\":2}":                `line 2: unknown field "ids"`,
		"{\"id\":1,\"items\":[{\"N\":1},\n{}]}": `line 2: field "items[1].N" is missing`,
		`{"id":1,"tags":{"a":"","a":""}}`:       `line 1: field "tags.a" appears twice`,
		"{\"id\":1}\n\n{}":                      "line 3: unexpected data",
		"{\"id\":1}\n\n,":                       "line 3: invalid JSON",
		"\n{\n\"id\":1,\n}\n\n":                 "line 3: invalid JSON",
		"{\n\"id\":1\n":                         "line 2: invalid JSON: the input ends within a value",
	} {
		_, err := Decode(text, new(document), RejectUnknown)
		if (err == nil) != (want == "") || err != nil && !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

// The parser cuts each value out of the input, so it must agree with encoding/json on where each value ends.
func FuzzValues(f *testing.F) {
	for _, seed := range []string{`{"a":[1,"\"",{}]} 2`, `1"a"truefalse[]-1{}`, "{\n", `[1,]`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var check func(v *Value)
		check = func(v *Value) {
			if !json.Valid([]byte(v.Raw)) {
				t.Fatalf("invalid value %q", v.Raw)
			}
			for i := range v.Children {
				check(&v.Children[i])
			}
		}
		for v, err := range Values(text) {
			if err == nil {
				check(v)
			}
		}
	})
}
