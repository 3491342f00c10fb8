package jsontree

import (
	"errors"
	"strings"
	"testing"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/internal/walk"
)

// The printed text is part of a stored schema's identity, so it must never change.
func TestStoredText(t *testing.T) {
	for text, want := range map[string]string{
		`{"a":1, "b":2, "\u0061":[]}`:              `{"a":[],"b":2}`,
		`["\ud800", "\udc00\ud83d\ude00\ud800\n"]`: "[\"\ufffd\",\"\ufffd😀\ufffd\\n\"]",
		" [1.0, -0, 1E+400, true, null, {}]\n":     `[1.0,-0,1E+400,true,null,{}]`,
		"\"K\xf6ln\"":                              "invalid JSON: the text is not UTF-8",
		"{\n\"a\":1]":                              "invalid JSON at line 2, column 6",
		`{} {}`:                                    "invalid JSON at column 4",
		`{1:2}`:                                    "invalid JSON at column 2",
		``:                                         "invalid JSON at column 1",
	} {
		value, err := Parse([]byte(text), true)
		var got string
		if err == nil {
			got = string(Printer{}.Append(nil, value))
		} else {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) || (Check([]byte(text)) == nil) != (err == nil) {
			t.Errorf("%q: got %s, want %s; Check returned %v", text, got, want, Check([]byte(text)))
		}
	}
}

func TestLimits(t *testing.T) {
	nested := func(depth int) string { return strings.Repeat("[", depth) + strings.Repeat("]", depth) }
	wide := func(n int) string { return "[" + strings.Repeat("0,", n-1) + "0]" }
	for _, c := range []struct {
		text           string
		stored, exceed bool
	}{
		{nested(walk.MaxNesting), false, false}, {nested(walk.MaxNesting + 1), false, true},
		{nested(1000), true, false}, {nested(1001), true, true}, {nested(100_000), true, true},
		{wide(walk.MaxNodes), false, false}, {wide(walk.MaxNodes + 1), false, true},
		{wide(walk.MaxNodes + 1), true, false},
	} {
		_, err := Parse([]byte(c.text), c.stored)
		if errors.Is(err, schema.ErrLimit) != c.exceed || err != nil && !c.exceed {
			t.Errorf("%d bytes, stored %v: got %v", len(c.text), c.stored, err)
		}
		if c.stored && (Check([]byte(c.text)) != nil) != c.exceed {
			t.Errorf("%d bytes: Check disagrees with Parse", len(c.text))
		}
	}
}
