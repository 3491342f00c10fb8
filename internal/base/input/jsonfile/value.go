package jsonfile

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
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

// parser builds values with their positions, which encoding/json does not report.
type parser struct {
	decoder  *jsontext.Decoder
	text     string
	at, line int // an offset in text, and its line
}

// newParser accepts repeated names, because the checker reports them with their paths.
func newParser(text string) *parser {
	return &parser{text: text, line: 1, decoder: jsontext.NewDecoder(bytes.NewBufferString(text),
		jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))}
}

// lineAt returns the line of an offset that is not before the previous one.
func (p *parser) lineAt(offset int) int {
	if offset > p.at {
		p.at, p.line = offset, p.line+strings.Count(p.text[p.at:offset], "\n")
	}
	return p.line
}

func (p *parser) offset() int { return int(p.decoder.InputOffset()) }

// value returns the next value, or io.EOF after the last top-level value.
func (p *parser) value() (Value, error) {
	kind := p.decoder.PeekKind()
	if kind != '{' && kind != '[' {
		raw, err := p.decoder.ReadValue()
		start := p.offset() - len(raw)
		return Value{Line: p.lineAt(start), Raw: p.text[start:p.offset()]}, err
	}
	if _, err := p.decoder.ReadToken(); err != nil {
		return Value{}, err
	}
	start := p.offset() - 1
	v := Value{Line: p.lineAt(start)}
	for next := p.decoder.PeekKind(); next != '}' && next != ']'; next = p.decoder.PeekKind() {
		name := ""
		if kind == '{' {
			token, err := p.decoder.ReadToken()
			if err != nil {
				return v, err
			}
			name = token.String()
		}
		child, err := p.value()
		if err != nil {
			return v, err
		}
		child.Name = name
		v.Children = append(v.Children, child)
	}
	_, err := p.decoder.ReadToken()
	v.Raw = p.text[start:p.offset()]
	return v, err
}

// locate adds the line to an error of the decoder.
func (p *parser) locate(err error) error {
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("line %d: invalid JSON: the input ends within a value (%w)", p.lineAt(len(p.text)-1),
			io.ErrUnexpectedEOF)
	}
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		p.lineAt(int(syntax.ByteOffset))
		err = syntax.Err
	}
	return fmt.Errorf("line %d: invalid JSON: %w", p.line, err)
}
