package httpproxy

import (
	"bytes"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"
)

// This file rejects request bodies in which encoding/json would silently drop or change some data.

// object describes a JSON object of a request. It also applies to each element of an array.
type object struct {
	members map[string]*object // nil for a scalar, or for data that belongs to the record
	// essential names a member whose absence changes the meaning of the request. If it is absent and the object has an
	// unknown member, that member is probably a misspelling.
	essential string
	// misplaced maps each member that only the other API version accepts to a hint on how to fix the request.
	misplaced map[string]string
}

var (
	v2Body = &object{members: map[string]*object{
		"key_schema": nil, "key_schema_id": nil, "value_schema": nil, "value_schema_id": nil,
		"records": {members: map[string]*object{"key": nil, "value": nil, "partition": nil}, essential: "value",
			misplaced: map[string]string{"headers": "use the v3 route", "partition_id": `write "partition"`}}}}
	v3Part = &object{members: map[string]*object{"type": nil, "subject": nil, "subject_name_strategy": nil,
		"schema": nil, "schema_id": nil, "schema_version": nil, "data": nil}}
	v3Body = &object{members: map[string]*object{"partition_id": nil, "timestamp": nil, "key": v3Part, "value": v3Part,
		"headers": {members: map[string]*object{"name": nil, "value": nil}, essential: "name"}},
		essential: "value", misplaced: map[string]string{"partition": `write "partition_id"`}}
)

// memberScanner reads text that is known to be valid JSON.
type memberScanner struct{ rest []byte }

// peek skips white space and separators, and returns the first byte of the next token.
func (s *memberScanner) peek() byte {
	for s.rest[0] <= ' ' || s.rest[0] == ',' || s.rest[0] == ':' {
		s.rest = s.rest[1:]
	}
	return s.rest[0]
}

// take removes the next value, which must be inside an object or an array.
func (s *memberScanner) take() (value []byte) {
	s.peek()
	end := 0
	for depth := 0; depth > 0 || strings.IndexByte(",:]} \t\r\n", s.rest[end]) < 0; end++ {
		switch s.rest[end] {
		case '"':
			for end++; s.rest[end] != '"'; end++ {
				if s.rest[end] == '\\' {
					end++
				}
			}
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		}
	}
	value, s.rest = s.rest[:end], s.rest[end:]
	return value
}

// checkMembers checks a body that json.Unmarshal has accepted.
func checkMembers(body []byte, want *object) error {
	if s := (memberScanner{body}); s.peek() == '{' {
		return s.object(want)
	}
	return nil
}

func (s *memberScanner) value(name string, want *object) (err error) {
	switch first := s.peek(); {
	case want != nil && first == '{':
		return s.object(want)
	case want != nil && first == '[':
		for s.rest = s.rest[1:]; err == nil && s.peek() != ']'; {
			err = s.value(name, want)
		}
		s.rest = s.rest[1:]
	default:
		if text := s.take(); first == '"' && slices.Contains([]string{"name", "subject"}, name) && !isText(text) {
			return errorf(http.StatusUnprocessableEntity, "The member %q has invalid UTF-8 or half of a surrogate "+
				"pair; send whole characters.", name)
		}
	}
	return err
}

func (s *memberScanner) object(want *object) error {
	seen, unknown := make([]string, 0, 8), ""
	for s.rest = s.rest[1:]; s.peek() != '}'; {
		written := unquote(s.take())
		name := strings.ToLower(strings.ToUpper(written)) // encoding/json ignores the case
		inner, known := want.members[name]
		switch {
		case !known:
			unknown = written
			if value := s.take(); want.misplaced[name] != "" && !isNull(value) && !isEmptyArray(value) {
				return errorf(http.StatusUnprocessableEntity, "This route does not read the member %q; %s.", written,
					want.misplaced[name])
			}
		case slices.Contains(seen, name):
			return errorf(http.StatusUnprocessableEntity, "The member %q appears twice in one object; send it once.",
				name)
		default:
			seen = append(seen, name)
			if err := s.value(name, inner); err != nil {
				return err
			}
		}
	}
	s.rest = s.rest[1:]
	if unknown != "" && want.essential != "" && !slices.Contains(seen, want.essential) {
		return errorf(http.StatusUnprocessableEntity, "An object has the unknown member %.40q, but no %q; correct "+
			"the name, or remove that member.", unknown, want.essential)
	}
	return nil
}

func unquote(quoted []byte) string {
	if bytes.IndexByte(quoted, '\\') < 0 {
		return string(quoted[1 : len(quoted)-1])
	}
	var text string
	_ = json.Unmarshal(quoted, &text) // the string is valid
	return text
}

// isText reports whether a JSON string decodes without replacing a character.
func isText(quoted []byte) bool {
	return utf8.Valid(quoted) && strings.Count(unquote(quoted), "\ufffd") <= replacementCharacters(quoted)
}

func isEmptyArray(value []byte) bool { return value[0] == '[' && bytes.TrimSpace(value[1:])[0] == ']' }
