// Package avro implements the Avro schema format. Canonical text and compatibility match Apache Avro's Java library.
package avro

import (
	"fmt"
	"slices"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/internal/walk"
)

// Parse is the [schema.Format] for Avro.
func Parse(source schema.Source) (schema.Parsed, error) {
	p := parser{named: map[name]*node{}, lenient: true}
	for _, imported := range source.Imports {
		if _, err := p.document(imported.Text); err != nil {
			return nil, fmt.Errorf("reference %q: %w", imported.Name, err)
		}
	}
	p.lenient = source.Lenient
	root, err := p.document(source.Text)
	if err == nil {
		err = p.finish()
	}
	if err != nil {
		return nil, err
	}
	s := &parsed{root: root, document: p.documents, named: p.all, tolerated: p.tolerated}
	// Printing moves each definition to its first use, which can exceed the nesting limit.
	if p.forwardReferences && !source.Lenient {
		if canonical := s.Canonical(); canonical != source.Text {
			source.Text = canonical
			return Parse(source)
		}
	}
	return s, nil
}

type parsed struct {
	walk.NoMessages
	root      *node
	document  int
	named     []*node
	tolerated []string // see parser
}

func (s *parsed) Type() schema.Type  { return schema.Avro }
func (s *parsed) Canonical() string  { return s.print(false, false) }
func (s *parsed) Normalized() string { return s.print(true, false) }
func (s *parsed) Serialized() string { return s.Canonical() }

// LookupKeys implements [schema.Matcher]. Like Java, it ignores which types are references, and the order of properties
// and aliases.
func (s *parsed) LookupKeys(bool) []string { return []string{s.print(true, true)} }

// Mistakes implements [schema.Tolerant].
func (s *parsed) Mistakes() []string {
	mistakes := slices.Clone(s.tolerated)
	for err := range invalidDefaults(s.named, s.document) {
		mistakes = append(mistakes, err.Error())
	}
	return mistakes
}

// Formatted implements [schema.Formatter].
func (s *parsed) Formatted(format string) (string, bool) {
	if format != "resolved" {
		return "", false
	}
	return s.print(false, true), true
}

func (s *parsed) RecordName([]int) (string, error) { return s.root.String(), nil }
