// Package protobuf implements the Protocol Buffers schema format. It accepts .proto text and base64 file descriptors,
// and gives both forms of a schema the same canonical text.
package protobuf

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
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
		return nil, err
	}
	s := &parsed{file: file, imports: l.files, source: source.Text}
	s.canonical = sync.OnceValues(func() (string, error) { return s.print(false) })
	if !source.Lenient {
		// A registry stores the canonical text, so that text must compile. For a descriptor, this step also runs
		// the compiler's checks.
		text, err := s.canonical()
		if err == nil && text != source.Text {
			_, err = l.compile(fileName, text, false)
		}
		if err != nil {
			return nil, err
		}
	}
	if s.types, err = l.typesWith(file); err != nil {
		return nil, err
	}
	return s, nil
}

type parsed struct {
	file      protoreflect.FileDescriptor
	imports   *protoregistry.Files
	types     *dynamicpb.Types
	source    string
	canonical func() (string, error)
}

func (s *parsed) Type() schema.Type  { return schema.Protobuf }
func (s *parsed) Canonical() string  { return s.orSource(s.canonical()) }
func (s *parsed) Normalized() string { return s.orSource(s.print(true)) }

// orSource falls back to the original text for a stored schema that cannot be printed.
func (s *parsed) orSource(text string, err error) string {
	if err != nil {
		return s.source
	}
	return text
}

func (s *parsed) Serialized() string {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(protodesc.ToFileDescriptorProto(s.file))
	return s.orSource(base64.StdEncoding.EncodeToString(data), err)
}

func (s *parsed) RecordName(index []int) (string, error) {
	message, err := s.message(index)
	if err != nil {
		return "", err
	}
	return string(message.FullName()), nil
}

func (s *parsed) message(index []int) (protoreflect.MessageDescriptor, error) {
	messages := s.file.Messages()
	if messages.Len() == 0 {
		return nil, errors.New("the Protobuf schema defines no message")
	}
	message := messages.Get(0)
	for _, i := range index {
		if i < 0 || i >= messages.Len() {
			return nil, fmt.Errorf("the Protobuf schema has no message at the index %v", index)
		}
		message = messages.Get(i)
		messages = message.Messages()
	}
	return message, nil
}

func (s *parsed) MessageIndex(name string) (index []int, err error) {
	message, err := s.message(nil)
	if err != nil {
		return nil, err
	}
	if name != "" {
		found, err := s.types.FindMessageByName(protoreflect.FullName(strings.TrimPrefix(name, ".")))
		if err != nil || found.Descriptor().ParentFile() != s.file {
			return nil, fmt.Errorf("the schema has no message %q; use a full name such as %q", name, message.FullName())
		}
		message = found.Descriptor()
	}
	for d := protoreflect.Descriptor(message); d != s.file; d = d.Parent() {
		index = append(index, d.Index())
	}
	slices.Reverse(index)
	return index, nil
}
