// Package jsonschema implements the JSON Schema format, drafts 4 to 2020-12. A schema without a known $schema is
// draft 7. The format keyword is an annotation in every draft.
package jsonschema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
)

// Parse is the [schema.Format] for JSON Schema. A lenient parse checks only the JSON syntax. It defers the compilation,
// and the errors for unresolved references, to the first comparison or validation.
func Parse(source schema.Source) (schema.Parsed, error) {
	tree, err := jsontree.Parse([]byte(source.Text), source.Lenient)
	if err != nil {
		return nil, err
	}
	if !tree.Is(jsontree.Object) && !tree.Is(jsontree.Bool) {
		return nil, fmt.Errorf("a JSON Schema must be an object or a boolean, but found %s", tree)
	}
	s := &parsed{tree: tree, compiled: sync.OnceValues(func() (*compiled, error) { return compile(tree, source) })}
	if !source.Lenient {
		if _, err := s.compiled(); err != nil {
			return nil, err
		}
	}
	return s, nil
}

type parsed struct {
	walk.NoMessages
	tree     *jsontree.Value
	compiled func() (*compiled, error)
}

func (s *parsed) Type() schema.Type { return schema.JSON }
func (s *parsed) Canonical() string { return string(jsontree.Printer{}.Append(nil, s.tree)) }
func (s *parsed) Normalized() string {
	return string(jsontree.Printer{SortKeys: true}.Append(nil, s.tree))
}
func (s *parsed) Serialized() string { return s.Canonical() }

func (s *parsed) RecordName([]int) (string, error) {
	if title := s.tree.GetString("title"); title != "" {
		return title, nil
	}
	return "", errors.New(`the JSON Schema has no "title" to use as the record name`)
}

func (s *parsed) Encode(text []byte, _ []int) ([]byte, error) {
	if _, err := s.parseValid(text); err != nil {
		return nil, err
	}
	return compact(text)
}

// Decode does not validate, so that you can inspect records that violate their schema.
func (s *parsed) Decode(payload []byte, _ []int) ([]byte, error) {
	if err := jsontree.Check(payload); err != nil {
		return nil, err
	}
	return compact(payload)
}

func compact(text []byte) ([]byte, error) {
	var out bytes.Buffer
	err := json.Compact(&out, text)
	return out.Bytes(), err
}
