package protobuf

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	descriptors "github.com/bufbuild/protocompile/walk"
	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/clientlib/schema"
)

// A record identifies its message type by an index, and clients compute that index in two ways. Java's deserializer
// counts the message declarations in the schema's text. Generated code counts the messages in the descriptor, which has
// an additional message for each map field and group. This package uses the numbering of the text. When it prints a
// descriptor as canonical text, it adds the declarations that make both numberings agree.

// compiledFile is a file descriptor, together with the information that only the .proto text has.
type compiledFile struct {
	protoreflect.FileDescriptor
	// implicit holds the messages of map fields and groups that the text does not declare with the keyword message.
	implicit map[protoreflect.FullName]bool
	// droppedOptions is a digest of the options that a lenient parse has ignored, or 0.
	droppedOptions uint64
}

// container is a file or a message.
type container interface {
	protoreflect.Descriptor
	Messages() protoreflect.MessageDescriptors
}

// numbering maps message indexes to the messages of a file.
type numbering struct {
	root protoreflect.FileDescriptor
	// declared holds the declared messages of each container that also has implicit ones.
	declared map[protoreflect.Descriptor][]protoreflect.MessageDescriptor
}

func newNumbering(file compiledFile) numbering {
	n := numbering{file.FileDescriptor, map[protoreflect.Descriptor][]protoreflect.MessageDescriptor{}}
	if len(file.implicit) > 0 {
		n.add(n.root, file.implicit)
	}
	return n
}

func (n numbering) add(parent container, implicit map[protoreflect.FullName]bool) {
	var declared []protoreflect.MessageDescriptor
	for i := range parent.Messages().Len() {
		message := parent.Messages().Get(i)
		if n.add(message, implicit); !implicit[message.FullName()] {
			declared = append(declared, message)
		}
	}
	if len(declared) < parent.Messages().Len() {
		n.declared[parent] = declared
	}
}

// reexported returns the path of the file whose messages a record's index refers to, if a file consists of nothing
// but one public import. Otherwise it returns "".
func reexported(file protoreflect.FileDescriptor) string {
	declarations := file.Messages().Len() + file.Enums().Len() + file.Services().Len() + file.Extensions().Len()
	if declarations > 0 || file.Imports().Len() != 1 || !file.Imports().Get(0).IsPublic {
		return ""
	}
	return file.Imports().Get(0).Path()
}

// messageAt returns the message at an index, or nil. It uses the numbering of the text if byText is set, and otherwise
// the numbering of generated code.
func (n numbering) messageAt(index []int, byText bool) (message protoreflect.MessageDescriptor) {
	var parent container = n.root
	for _, i := range index {
		declared, differs := n.declared[parent]
		switch differs = differs && byText; {
		case i < 0 || i >= parent.Messages().Len() || differs && i >= len(declared):
			return nil
		case differs:
			message = declared[i]
		default:
			message = parent.Messages().Get(i)
		}
		parent = message
	}
	return message
}

// message returns the message that an index selects. If the index is not valid in the numbering of the text, it falls
// back to the numbering of generated code, because only such a producer can have written that index.
func (n numbering) message(index []int) (protoreflect.MessageDescriptor, error) {
	if n.root.Messages().Len() == 0 {
		return nil, errors.New("the Protobuf schema defines no message")
	}
	if len(index) == 0 {
		index = firstMessage
	}
	message := n.messageAt(index, true)
	if message == nil {
		message = n.messageAt(index, false)
	}
	if message == nil || message.IsMapEntry() {
		return nil, fmt.Errorf("the Protobuf schema has no message at the index %v", index)
	}
	return message, nil
}

var firstMessage = []int{0}

// indexOf returns the index of a message. It uses the numbering of the text if byText is set and the text declares the
// message. Otherwise, it uses the numbering of generated code.
func (n numbering) indexOf(message protoreflect.MessageDescriptor, byText bool) (index []int) {
	for d := message; d != nil; d, _ = d.Parent().(protoreflect.MessageDescriptor) {
		i := d.Index()
		if declared, differs := n.declared[d.Parent()]; differs && byText {
			if i = slices.Index(declared, d); i < 0 {
				return n.indexOf(message, false)
			}
		}
		index = append(index, i)
	}
	slices.Reverse(index)
	return index
}

func (s *parsed) RecordName(index []int) (string, error) {
	message, err := s.message(index)
	if err != nil {
		return "", err
	}
	return string(message.FullName()), nil
}

func (s *parsed) MessageIndex(name string) ([]int, error) {
	message, err := s.message(nil)
	if err != nil {
		return nil, err
	}
	if name != "" {
		found, err := s.types.FindMessageByName(protoreflect.FullName(strings.TrimPrefix(name, ".")))
		if err != nil || found.Descriptor().ParentFile() != s.root || found.Descriptor().IsMapEntry() {
			return nil, fmt.Errorf("the schema has no message %q; use a full name such as %q", name, message.FullName())
		}
		message = found.Descriptor()
	}
	index := s.indexOf(message, true)
	if selected, _ := s.message(index); selected != message {
		return nil, fmt.Errorf("a record cannot identify %q, because it is part of a group; declare it as a message",
			message.FullName())
	}
	return index, nil
}

// Renumbered is a message that has one index in generated code and a different index in Java's deserializer.
type Renumbered struct {
	// Message is the full name.
	Message string
	// ReadAs is the message that consumers decode instead if a record has the index from generated code. It is empty if
	// no declaration in the text has that index. In that case, Java's deserializer fails, and this package decodes the
	// correct message.
	ReadAs string
}

// FindRenumbered returns the messages that follow a map field or a group in a schema's text. It returns nil for a
// schema of another type.
func FindRenumbered(p schema.Parsed) (found []Renumbered) {
	s, ok := p.(*parsed)
	if !ok || len(s.declared) == 0 {
		return nil
	}
	_ = descriptors.Descriptors(s.root, func(d protoreflect.Descriptor) error { // the function never fails
		message, ok := d.(protoreflect.MessageDescriptor)
		if !ok || message.IsMapEntry() {
			return nil
		}
		generated := s.indexOf(message, false)
		switch other := s.messageAt(generated, true); {
		case other != nil && other != message:
			found = append(found, Renumbered{string(message.FullName()), string(other.FullName())})
		case !slices.Equal(generated, s.indexOf(message, true)):
			found = append(found, Renumbered{Message: string(message.FullName())})
		}
		return nil
	})
	return found
}

// RenumberedByNormalizing reports whether the normalized text of a schema gives a message another index.
func RenumberedByNormalizing(p schema.Parsed) bool {
	s, ok := p.(*parsed)
	return ok && strings.Contains(s.Canonical(), " option map_entry = true;\n")
}
