package protobuf

import (
	"errors"
	"strings"

	descriptors "github.com/bufbuild/protocompile/walk"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// This file handles implicit messages, which the compiler generates for map fields and groups. Other tools declare
// these messages explicitly, in several ways.

// groupMark is the comment that marks a message declaration as a group. The comment is needed because the group syntax
// does not assign a message index, and the message syntax cannot select the group encoding.
const groupMark = "Encoded as a group."

// entryName returns the name of the message that a map field implies.
func entryName(field string) string {
	var name strings.Builder
	for part := range strings.SplitSeq(field, "_") {
		if part != "" {
			name.WriteString(strings.ToUpper(part[:1]) + part[1:])
		}
	}
	return name.String() + "Entry"
}

// renameEntries gives map entries their standard names. In a descriptor that Confluent's Java library has built from
// text, the entry of the field "tags" is "tagsEntry", which the Go library rejects.
func renameEntries(s scope) {
	entries := map[string]*messageProto{}
	for _, message := range *s.messages {
		if isEntry(message) {
			entries[message.GetName()] = message
		}
	}
	if len(entries) == 0 {
		return
	}
	for _, field := range s.message.GetField() {
		short := string(protoreflect.FullName(field.GetTypeName()).Name())
		if entry := entries[short]; entry != nil && strings.EqualFold(short, entryName(field.GetName())) {
			entry.Name = new(entryName(field.GetName()))
			field.TypeName = new(strings.TrimSuffix(field.GetTypeName(), short) + entry.GetName())
		}
	}
}

func isGroup(field *fieldProto) bool {
	return field.GetType() == descriptorpb.FieldDescriptorProto_TYPE_GROUP
}

func hasGroups(file protoreflect.FileDescriptor) bool {
	found := errors.New("found")
	return file.Syntax() == protoreflect.Proto2 && descriptors.Descriptors(file, func(d protoreflect.Descriptor) error {
		if field, ok := d.(protoreflect.FieldDescriptor); ok && field.Kind() == protoreflect.GroupKind {
			return found
		}
		return nil
	}) != nil
}

// mayBeGroup reports whether a field is a group, or has the form in which Java's serializer registers a group.
func mayBeGroup(field protoreflect.FieldDescriptor) bool {
	message := field.Message()
	return message != nil && field.Syntax() == protoreflect.Proto2 && message.Parent() == field.Parent() &&
		string(field.Name()) == strings.ToLower(string(message.Name()))
}

// delimitGroups encodes the groups of a checked payload as messages wherever the schema declares messages.
func (c *checker) delimitGroups(message protoreflect.MessageDescriptor, data []byte) (out []byte) {
	for len(data) > 0 {
		number, wireType, size := protowire.ConsumeField(data)
		_, _, tagSize := protowire.ConsumeTag(data)
		encoded, field := data[:size], c.find(message, number)
		if data = data[size:]; field == nil || field.Message() == nil {
			out = append(out, encoded...)
			continue
		}
		content, _ := protowire.ConsumeBytes(encoded[tagSize:])
		if wireType == protowire.StartGroupType {
			content, _ = protowire.ConsumeGroup(number, encoded[tagSize:])
		}
		content = c.delimitGroups(field.Message(), content)
		if out = protowire.AppendTag(out, number, wireTypeOf(field.Kind())); field.Kind() == protoreflect.GroupKind {
			out = protowire.AppendTag(append(out, content...), number, protowire.EndGroupType)
		} else {
			out = protowire.AppendBytes(out, content)
		}
	}
	return out
}
