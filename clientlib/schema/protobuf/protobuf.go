// Package protobuf implements the Protocol Buffers schema format. It accepts .proto text and base64 file descriptors.
// Both forms of a schema have the same canonical text, unless they give a message different indexes.
package protobuf

import (
	"encoding/base64"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/internal/walk"
)

// fileName replaces the name of the schema's file, which is not part of its identity.
const fileName = "default"

// Parse is the [schema.Format] for Protobuf.
func Parse(source schema.Source) (_ schema.Parsed, err error) {
	defer walk.Recover(&err)
	l := newLoader(source.Imports)
	file, err := l.compile(fileName, source.Text, source.Lenient)
	if err != nil {
		return nil, l.addMissingImportHint(err)
	}
	s := &parsed{file: file, loader: l, source: source.Text, numbering: newNumbering(file)}
	if path := reexported(file); path != "" {
		s.numbering = newNumbering(l.loaded[path])
	}
	s.canonical = sync.OnceValues(func() (string, error) { return s.print(form{}) })
	if !source.Lenient {
		text, err := s.canonical()
		if err == nil && text != source.Text && needsSecondCompile(file, source.Text, text) {
			_, err = l.compile(fileName, text, false)
		}
		if err != nil {
			return nil, err
		}
	}
	if s.types, err = l.typesWith(file.FileDescriptor); err != nil {
		return nil, err
	}
	return s, nil
}

type parsed struct {
	numbering
	file      compiledFile
	loader    *loader // not modified after Parse
	types     *dynamicpb.Types
	source    string
	canonical func() (string, error)
}

func (s *parsed) Type() schema.Type  { return schema.Protobuf }
func (s *parsed) Canonical() string  { return s.orSource(s.canonical()) }
func (s *parsed) Normalized() string { return s.orSource(s.print(form{normalize: true})) }

// LookupKeys implements [schema.Matcher]. A schema with groups has two equivalent texts: Java's serializer declares a
// group as an ordinary message, and a .proto file declares it together with its field.
func (s *parsed) LookupKeys(normalize bool) []string {
	switch {
	case hasGroups(s.file.FileDescriptor):
		return []string{s.orSource(s.print(form{normalize: normalize, groups: unmarkedGroups})),
			s.orSource(s.print(form{normalize: normalize, groups: inlineGroups}))}
	case normalize:
		return []string{s.Normalized()}
	}
	return []string{s.Canonical()}
}

// Formatted implements [schema.Formatter].
func (s *parsed) Formatted(format string) (string, bool) {
	if format != "ignore_extensions" {
		return "", false
	}
	return s.orSource(s.print(form{dropExtensions: true})), true
}

// orSource falls back to the original text for a stored schema that cannot be printed.
func (s *parsed) orSource(text string, err error) string {
	if err != nil {
		return s.source
	}
	return text
}

// Serialized puts the implicit messages last, so that a position in the descriptor is the index in a record.
func (s *parsed) Serialized() string {
	file := protodesc.ToFileDescriptorProto(s.file.FileDescriptor)
	eachScope(file, func(sc scope) {
		stablePartition(*sc.messages, func(m *descriptorpb.DescriptorProto) bool {
			return s.file.implicit[sc.name.Append(protoreflect.Name(m.GetName()))]
		})
	})
	editImports(file, func(imports []fileImport) []fileImport { // a client could not link these
		return slices.DeleteFunc(imports, func(i fileImport) bool { return slices.Contains(s.loader.missing, i.path) })
	})
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(file)
	return s.orSource(base64.StdEncoding.EncodeToString(data), err)
}
