// Package jsonfile decodes JSON that users write or edit. encoding/json reads a missing or null field as zero, which
// is a valid partition, offset or broker ID. This package rejects such input and reports the line and the field.
//
// A struct field is required and must not be null, unless its tags specify otherwise:
//
//	json:",omitempty"   the field may be missing
//	input:"optional"    the field may be missing
//	input:"nullable"    the field may be null, which is how Go writes an empty slice or map
//
// You can combine the input options with a comma.
package jsonfile

import (
	"encoding/json"
	"errors"
	"io"
	"iter"
	"reflect"
)

// Unknown specifies how to treat a field that the struct does not have.
type Unknown bool

// The values of Unknown.
const (
	IgnoreUnknown Unknown = false
	RejectUnknown Unknown = true
)

// Decode decodes a text that contains exactly one JSON value into the struct that target points to. The returned
// value gives the caller the lines for its own errors.
func Decode(text string, target any, unknown Unknown) (*Value, error) {
	var root *Value
	for v, err := range Values(text) {
		if err != nil {
			return nil, err
		}
		if root != nil {
			return nil, v.Errorf("unexpected data after the end of the JSON value")
		}
		root = v
	}
	if root == nil {
		return nil, errors.New("the file is empty")
	}
	return root, root.decode(target, checker{unknown: unknown})
}

// DecodePartial is like Decode with RejectUnknown, but accepts missing and null fields. Use it if the required fields
// depend on the content, and then call Require and RejectNull.
func (v *Value) DecodePartial(target any) error {
	return v.decode(target, checker{unknown: RejectUnknown, partial: true})
}

func (v *Value) decode(target any, c checker) error {
	err := json.Unmarshal([]byte(v.Raw), target)
	c.checkScalars = err != nil
	if located := c.check(v, reflect.TypeOf(target), nil); located != nil {
		return located
	}
	if err != nil {
		return v.Errorf("%w", err)
	}
	return nil
}

// Require returns an error if one of the named members is missing or null.
func (v *Value) Require(names ...string) error {
	for _, name := range names {
		if v.Member(name) == nil {
			return v.Errorf("field %q is missing", name)
		}
	}
	return v.RejectNull(names...)
}

// RejectNull returns an error if one of the named members is null.
func (v *Value) RejectNull(names ...string) error {
	for _, name := range names {
		if member := v.Member(name); member != nil && member.IsNull() {
			return member.Errorf("field %q is null", name)
		}
	}
	return nil
}

// Values iterates over a sequence of JSON values, such as a JSON Lines file. It stops after the first error.
func Values(text string) iter.Seq2[*Value, error] {
	return func(yield func(*Value, error) bool) {
		for p := newParser(text); ; {
			v, err := p.value()
			if err != nil && err != io.EOF {
				yield(nil, p.locate(err))
			}
			if err != nil || !yield(&v, nil) {
				return
			}
		}
	}
}
