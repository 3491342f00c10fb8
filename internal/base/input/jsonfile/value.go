package jsonfile

import (
	"encoding/json"
	"fmt"
	"strings"
)

// Value is a JSON value and its position in the input.
type Value struct {
	Name     string // The key, if the value is a member of an object.
	Line     int    // The line on which the value starts, counted from 1.
	Raw      string
	Children []Value // The members of an object or the elements of an array.
}

// Member returns a member of an object, or nil. Like encoding/json, it ignores the case of the name.
func (v *Value) Member(name string) *Value {
	for i := range v.Children {
		if strings.EqualFold(v.Children[i].Name, name) {
			return &v.Children[i]
		}
	}
	return nil
}

// IsNull reports whether the value is null.
func (v *Value) IsNull() bool { return v.Raw == "null" }

// Errorf returns an error that starts with the line of the value.
func (v *Value) Errorf(format string, args ...any) error {
	return fmt.Errorf("line %d: %w", v.Line, fmt.Errorf(format, args...))
}

func (v *Value) kind() string {
	switch v.Raw[0] {
	case '{':
		return "an object"
	case '[':
		return "an array"
	case '"':
		return "a string"
	case 't', 'f':
		return "a boolean"
	}
	return "a number"
}

// scanner finds the positions of values, which encoding/json does not report. Its input must be valid JSON.
type scanner struct {
	text     string
	at, line int
}

// skip advances to the next value or closing bracket.
func (s *scanner) skip() {
	for ; s.at < len(s.text) && strings.IndexByte(" \t\r\n,:", s.text[s.at]) >= 0; s.at++ {
		if s.text[s.at] == '\n' {
			s.line++
		}
	}
}

func (s *scanner) value() Value {
	s.skip()
	start, v := s.at, Value{Line: s.line}
	switch first := s.text[s.at]; first {
	case '{', '[':
		s.at++
		for s.skip(); s.text[s.at] != '}' && s.text[s.at] != ']'; s.skip() {
			name := ""
			if first == '{' {
				name = unquote(s.value().Raw)
			}
			child := s.value()
			child.Name = name
			v.Children = append(v.Children, child)
		}
		s.at++
	case '"':
		for s.at++; s.text[s.at] != '"'; s.at++ {
			if s.text[s.at] == '\\' {
				s.at++
			}
		}
		s.at++
	default:
		for s.at < len(s.text) && strings.IndexByte(" \t\r\n,]}", s.text[s.at]) < 0 {
			s.at++
		}
	}
	v.Raw = s.text[start:s.at]
	return v
}

func unquote(literal string) string {
	name := literal[1 : len(literal)-1]
	if strings.Contains(name, `\`) {
		_ = json.Unmarshal([]byte(literal), &name) // The literal is valid.
	}
	return name
}
