package protobuf

import (
	"encoding/base64"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
)

// Confluent's JavaScript serializers exchange descriptors. Unlike generated code in other languages, they skip map
// entries when they compute message indexes. The functions in this file convert descriptors between the two numberings.
// They return input that is not a descriptor unchanged.

// FromJavaScript returns a base64 descriptor in which each message has the index that JavaScript gives it.
func FromJavaScript(descriptor string) string {
	return editDescriptor(descriptor, func(s scope) { stablePartition(*s.messages, isEntry) })
}

// ForJavaScript returns a base64 descriptor in which JavaScript finds each message at its index. An empty message
// takes the place of each map entry that precedes another message.
func ForJavaScript(descriptor string) string {
	return editDescriptor(descriptor, func(s scope) {
		messages := *s.messages
		for len(messages) > 0 && isEntry(messages[len(messages)-1]) {
			messages = messages[:len(messages)-1]
		}
		for i, message := range slices.Clone(messages) {
			if isEntry(message) {
				(*s.messages)[i] = &messageProto{Name: new(message.GetName() + "__Placeholder")}
				*s.messages = append(*s.messages, message)
			}
		}
	})
}

func isEntry(message *messageProto) bool { return message.GetOptions().GetMapEntry() }

func editDescriptor(text string, edit func(scope)) string {
	file := new(descriptorpb.FileDescriptorProto)
	data, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	if err != nil || (proto.UnmarshalOptions{RecursionLimit: maxBrackets}).Unmarshal(data, file) != nil ||
		checkDeclarations(file) != nil {
		return text // Parse reports the error
	}
	eachScope(file, edit)
	if data, err = proto.Marshal(file); err != nil {
		return text
	}
	return base64.StdEncoding.EncodeToString(data)
}
