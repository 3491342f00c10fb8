package jsontree

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"unicode/utf8"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/internal/walk"
)

// maxStoredNesting is the limit of Java's parser.
const maxStoredNesting = 1000

// Parse parses one JSON value. A repeated key keeps its first position and its last value, and half of a surrogate pair
// becomes U+FFFD. Text that a registry has stored may be as deep as Java's parser allows, and of any size.
func Parse(text []byte, stored bool) (*Value, error) {
	value, _, err := parse(text, stored)
	return value, err
}

// ParseValue parses a value that a user wants to store. Unlike Parse, it rejects JSON that has no single meaning: an
// object that repeats a key, and a string with half of a surrogate pair.
func ParseValue(text []byte) (*Value, error) {
	value, ambiguity, err := parse(text, false)
	if ambiguity != nil {
		return nil, ambiguity
	}
	return value, err
}

// Check verifies stored text as Parse does, without building the value.
func Check(text []byte) error {
	// IsValid is faster than reading tokens, but it has no limit on the depth.
	isShallow := bytes.Count(text, []byte("["))+bytes.Count(text, []byte("{")) <= maxStoredNesting
	if isShallow && jsontext.Value(text).IsValid(jsontext.AllowDuplicateNames(true)) {
		return nil
	}
	return scan(text, maxStoredNesting, math.MaxInt)
}

func parse(text []byte, stored bool) (_ *Value, ambiguity, err error) {
	maxDepth := walk.MaxNesting
	if stored {
		maxDepth = maxStoredNesting
	} else if len(text) > walk.MaxNodes { // Apply the limit before the nodes take memory.
		if err := scan(text, maxDepth, walk.MaxNodes); err != nil {
			return nil, nil, err
		}
	}
	p := newParser(text, maxDepth)
	defer p.release()
	p.text = string(text)
	value := p.value()
	if err := p.finish(text); err != nil {
		return nil, nil, err
	}
	return value, p.ambiguity, nil
}

// scan verifies text without building it. Each child counts as a node, and so does an empty array or object.
func scan(text []byte, maxDepth, maxNodes int) error {
	p := newParser(text, maxDepth)
	defer p.release()
	nodes := 0
	for p.token(); p.err == nil && p.decoder.StackDepth() > 0; p.token() {
		if next := p.decoder.PeekKind(); next == '}' || next == ']' {
			_, children := p.decoder.StackIndex(p.decoder.StackDepth())
			if next == '}' {
				children /= 2 // The decoder counts keys too.
			}
			if nodes += max(int(children), 1); nodes > maxNodes {
				return walk.ErrNodes
			}
		}
	}
	return p.finish(text)
}

// parser builds values. After an error, its results are meaningless.
type parser struct {
	decoder   jsontext.Decoder
	input     bytes.Buffer
	text      string // a copy of the input, which the values share
	maxDepth  int
	err       error // the first syntax error or exceeded limit
	ambiguity error // why ParseValue must reject the text
}

// parsers avoids the allocations of a decoder, which matter for small records.
var parsers = sync.Pool{New: func() any { return new(parser) }}

func newParser(text []byte, maxDepth int) *parser {
	p := parsers.Get().(*parser)
	p.input, p.maxDepth = *bytes.NewBuffer(text), maxDepth
	p.decoder.Reset(&p.input, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	return p
}

func (p *parser) release() {
	p.text, p.err, p.ambiguity = "", nil, nil
	parsers.Put(p)
}

// finish returns the error of a text whose first value has been read.
func (p *parser) finish(text []byte) error {
	hasMore := len(bytes.TrimLeft(text[p.decoder.InputOffset():], " \t\r\n")) > 0
	switch {
	case errors.Is(p.err, schema.ErrLimit):
		return p.err
	case !utf8.Valid(text):
		return errors.New("invalid JSON: the text is not UTF-8")
	case p.err != nil || hasMore:
		return syntaxError(text)
	}
	return nil
}

func (p *parser) fail(err error) {
	if p.err == nil {
		p.err = err
	}
}

func (p *parser) token() {
	if _, err := p.decoder.ReadToken(); err != nil {
		p.fail(err)
	} else if p.decoder.StackDepth() > p.maxDepth {
		p.fail(fmt.Errorf("%w: the JSON is nested more than %d levels deep", schema.ErrLimit, p.maxDepth))
	}
}

// literal returns the next scalar or key as it is written.
func (p *parser) literal() string {
	raw, err := p.decoder.ReadValue()
	p.fail(err)
	end := int(p.decoder.InputOffset())
	return p.text[end-len(raw) : end]
}

func (p *parser) string() string {
	quoted := p.literal()
	if p.err != nil {
		return ""
	}
	if !strings.Contains(quoted, `\`) {
		return quoted[1 : len(quoted)-1]
	}
	text, err := jsontext.AppendUnquote(nil, quoted)
	if err != nil && p.ambiguity == nil {
		p.ambiguity = fmt.Errorf("invalid JSON: the string %s has half of a surrogate pair, which is not a character",
			walk.Clip(quoted, 60))
	}
	return string(text)
}

func (p *parser) value() *Value {
	kind := Number
	switch p.decoder.PeekKind() {
	case '{':
		return p.object()
	case '[':
		array := &Value{Kind: Array}
		for p.token(); p.more(); {
			array.Children = append(array.Children, p.value())
		}
		return array
	case '"':
		return &Value{Kind: String, Text: p.string()}
	case 't', 'f':
		kind = Bool
	case 'n':
		kind = Null
	}
	return &Value{Kind: kind, Text: p.literal()}
}

// more reports whether an open array or object has another child, and otherwise closes it.
func (p *parser) more() bool {
	if next := p.decoder.PeekKind(); next == '}' || next == ']' {
		p.token()
		return false
	}
	return p.err == nil
}

func (p *parser) object() *Value {
	object, positions := &Value{Kind: Object}, map[string]int{}
	for p.token(); p.more(); {
		key := p.string()
		member := p.value()
		member.Key = key
		if i, repeated := positions[key]; !repeated {
			positions[key], object.Children = len(object.Children), append(object.Children, member)
		} else if object.Children[i] = member; p.ambiguity == nil {
			p.ambiguity = fmt.Errorf("invalid JSON: the key %.100q appears twice in one object", key)
		}
	}
	return object
}
