// Package jsontree parses and prints JSON without losing the order of keys or the digits of numbers. Both are part of
// a schema's identity.
package jsontree

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Kind is the type of a JSON value.
type Kind uint8

// The kinds of values.
const (
	Null Kind = iota
	Bool
	Number
	String
	Array
	Object
)

// Value is a JSON value.
type Value struct {
	Kind     Kind
	Key      string   // set for a member of an object
	Text     string   // the content of a string, or the literal of another scalar
	Children []*Value // the elements or members
}

// Is reports whether the value exists and has the given kind.
func (v *Value) Is(kind Kind) bool { return v != nil && v.Kind == kind }

// Get returns a member of an object, or nil.
func (v *Value) Get(key string) *Value {
	if i := v.find(key); i >= 0 && v.Kind == Object {
		return v.Children[i]
	}
	return nil
}

func (v *Value) find(key string) int {
	return slices.IndexFunc(v.Children, func(member *Value) bool { return member.Key == key })
}

// GetString returns a member that is a string, or "".
func (v *Value) GetString(key string) string {
	if member := v.Get(key); member.Is(String) {
		return member.Text
	}
	return ""
}

// Members indexes the members of an object.
func (v *Value) Members() map[string]*Value {
	members := make(map[string]*Value, len(v.Children))
	for _, member := range v.Children {
		members[member.Key] = member
	}
	return members
}

func syntaxError(text []byte) error {
	err := json.Unmarshal(text, new(json.RawMessage))
	syntax, ok := errors.AsType[*json.SyntaxError](err)
	if !ok {
		return fmt.Errorf("invalid JSON: %w", err)
	}
	before := text[:max(syntax.Offset-1, 0)]
	column := len(before) - bytes.LastIndexByte(before, '\n')
	if !bytes.Contains(text, []byte("\n")) {
		return fmt.Errorf("invalid JSON at column %d: %w", column, err)
	}
	return fmt.Errorf("invalid JSON at line %d, column %d: %w", bytes.Count(before, []byte("\n"))+1, column, err)
}

// stringEnd returns the position of the quote that closes the string at start.
func stringEnd[T string | []byte](text T, start int) int {
	i := start + 1
	for ; i < len(text) && text[i] != '"'; i++ {
		if text[i] == '\\' {
			i++
		}
	}
	return i
}

// BlankComments replaces // and /* */ comments with spaces, and keeps the positions of everything else.
func BlankComments(text string) []byte {
	out := []byte(text)
	for i := 0; i < len(text); i++ {
		length := 0
		switch {
		case text[i] == '"':
			i = stringEnd(text, i)
		case strings.HasPrefix(text[i:], "//"):
			line, _, _ := strings.Cut(text[i:], "\n")
			length = len(line)
		case strings.HasPrefix(text[i:], "/*"):
			body, _, closed := strings.Cut(text[i+2:], "*/")
			if !closed {
				return out
			}
			length = len(body) + 4
		}
		for j := i; j < i+length; j++ {
			if out[j] != '\n' {
				out[j] = ' '
			}
		}
		i += max(length-1, 0)
	}
	return out
}

// PathAt returns the keys, joined by dots, that lead to the value at an offset of valid JSON text.
func PathAt(text []byte, offset int) string {
	var keys [][]byte // for each open object or array
	var last []byte
	for i := 0; i < offset; i++ {
		switch text[i] {
		case '"':
			end := stringEnd(text, i)
			last, i = text[i+1:end], end
		case ':':
			keys[len(keys)-1] = last
		case '{', '[':
			keys = append(keys, nil)
		case '}', ']':
			keys = keys[:len(keys)-1]
		}
	}
	return string(bytes.Join(slices.DeleteFunc(keys, func(key []byte) bool { return key == nil }), []byte(".")))
}
