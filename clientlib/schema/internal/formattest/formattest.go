// Package formattest holds the assertions that the tests of all schema formats use.
package formattest

import (
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"

	"odradek/clientlib/schema"
	"odradek/internal/testkit/allocs"
)

// Format is the format under test.
type Format schema.Format

// Must parses a schema strictly.
func (f Format) Must(t testing.TB, text string, imports ...schema.Import) schema.Parsed {
	t.Helper()
	parsed, err := f(schema.Source{Text: text, Imports: imports})
	if err != nil {
		t.Fatalf("%.2000s: %v", text, err)
	}
	return parsed
}

// Error returns the error of a strict parse.
func (f Format) Error(text string) error {
	_, err := f(schema.Source{Text: text})
	return err
}

// Rule holds the name of a compatibility rule, a writer, a compatible reader, an incompatible reader, and a part of
// the difference that is expected for the incompatible reader.
type Rule [5]string

// CheckRules compares both readers of each rule with its writer, and each schema with itself.
func (f Format) CheckRules(t *testing.T, policy schema.Policy, expand func(string) string, rules []Rule) {
	for _, rule := range rules {
		name, writer, compatible, incompatible, violation := rule[0], rule[1], rule[2], rule[3], rule[4]
		t.Run(name, func(t *testing.T) {
			compare := func(reader, writer string) []schema.Difference {
				differences, err := f.Must(t, expand(reader)).Compare(f.Must(t, expand(writer)), policy)
				if err != nil {
					t.Fatal(err)
				}
				return differences
			}
			if found := compare(compatible, writer); found != nil {
				t.Errorf("the compatible reader has differences: %v", found)
			}
			found := compare(incompatible, writer)
			if !slices.ContainsFunc(found, func(d schema.Difference) bool {
				return strings.Contains(d.String(), violation)
			}) {
				t.Errorf("the incompatible reader has the differences %v, want %s", found, violation)
			}
			for _, text := range []string{writer, compatible, incompatible} {
				f.CheckProperties(t, expand(text), nil)
			}
		})
	}
}

// CheckProperties checks what must hold for any input: canonicalization and normalization are idempotent, a schema is
// compatible with itself, encoded data is valid, and decoded data is JSON.
func (f Format) CheckProperties(t testing.TB, text string, data []byte) {
	t.Helper()
	parsed, err := f(schema.Source{Text: text, Lenient: true})
	strictErr := f.Error(text)
	if err != nil {
		if strictErr == nil {
			t.Fatalf("only the lenient parser rejects %s: %v", text, err)
		}
		return
	}
	if decoded, err := parsed.Decode(data, nil); err == nil && !json.Valid(decoded) {
		t.Errorf("%s decodes %q to invalid JSON: %s", text, data, decoded)
	}
	if payload, err := parsed.Encode(data, nil); err == nil {
		if err := parsed.Validate(payload, nil); err != nil {
			t.Errorf("%s encodes %s to an invalid payload: %v", text, data, err)
		}
	}
	canonical, normalized := parsed.Canonical(), parsed.Normalized()
	if strictErr != nil {
		return
	}
	if again := f.Must(t, parsed.Serialized()); !sameLookup(again, parsed) {
		t.Errorf("the serialized form changes\n%s\nto\n%s", canonical, again.Canonical())
	}
	if again := f.Must(t, canonical).Canonical(); again != canonical {
		t.Errorf("canonicalization changes\n%s\nto\n%s", canonical, again)
	}
	other := f.Must(t, normalized)
	if again := other.Normalized(); again != normalized {
		t.Errorf("normalization changes\n%s\nto\n%s", normalized, again)
	}
	found, err := other.Compare(parsed, schema.Strict)
	if found != nil || err != nil && !errors.Is(err, schema.ErrLimit) {
		t.Errorf("%s is incompatible with its normalized form: %v, %v", text, found, err)
	}
}

// sameLookup reports whether a lookup of one schema finds the other. A serialized form omits unresolved imports.
func sameLookup(a, b schema.Parsed) bool {
	if a.Serialized() == b.Serialized() {
		return true
	}
	matcher, ok := a.(schema.Matcher)
	return ok && slices.ContainsFunc(b.(schema.Matcher).LookupKeys(false), func(key string) bool {
		return slices.Contains(matcher.LookupKeys(false), key)
	})
}

// RoundTrip encodes, validates and decodes a value. It returns the JSON or the first error's text.
func RoundTrip(parsed schema.Parsed, value string, index ...int) string {
	data, err := parsed.Encode([]byte(value), index)
	if err == nil {
		err = parsed.Validate(data, index)
	}
	if err == nil {
		data, err = parsed.Decode(data, index)
	}
	if err != nil {
		return err.Error()
	}
	return string(data)
}

// WantError checks that an error contains a text.
func WantError(t testing.TB, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got the error %.500v, want %q", err, want)
	}
}

// WantLimit checks that a call exceeds a limit, and that the sum of its allocations stays below a cap.
func WantLimit(t *testing.T, name string, mebibytes uint64, call func() error) {
	t.Run(name, func(t *testing.T) {
		var err error
		if used := allocs.Over(mebibytes<<20, func() { err = call() }); used != 0 {
			t.Errorf("allocated %d MiB, want at most %d", used>>20, mebibytes)
		}
		if !errors.Is(err, schema.ErrLimit) {
			t.Errorf("got the error %.500v, want an exceeded limit", err)
		}
	})
}

// Second returns the error of a call with two results.
func Second[T any](_ T, err error) error { return err }

// Nest wraps a text in several levels.
func Nest(levels int, opening, inner, closing string) string {
	return strings.Repeat(opening, levels) + inner + strings.Repeat(closing, levels)
}

// Series joins count copies of a template, in which THIS is the copy's number and NEXT is the following number.
func Series(count int, template, separator string) string {
	copies := make([]string, count)
	for i := range copies {
		copies[i] = strings.ReplaceAll(strings.ReplaceAll(template, "THIS", strconv.Itoa(i)), "NEXT", strconv.Itoa(i+1))
	}
	return strings.Join(copies, separator)
}
