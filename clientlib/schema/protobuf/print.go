package protobuf

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/jhump/protoreflect/v2/protoprint"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"odradek/clientlib/schema/internal/walk"
)

// The field numbers in descriptor.proto that make up a source location's path.
const (
	fileMessages   = 4
	messageFields  = 2
	nestedMessages = 3
)

func (s *parsed) print(normalize bool) (_ string, err error) {
	defer walk.Recover(&err)
	descriptor := protodesc.ToFileDescriptorProto(s.file)
	if normalize {
		sortImports(descriptor)
	}
	l := layout{sortFields: normalize}
	for i, message := range descriptor.MessageType {
		l.message(message, []int32{fileMessages, int32(i)})
	}
	descriptor.SourceCodeInfo = &descriptorpb.SourceCodeInfo{Location: l.locations}
	file, err := protodesc.NewFile(descriptor, s.imports)
	if err != nil {
		return "", plain(err)
	}
	printer := protoprint.Printer{Compact: true, OmitComments: protoprint.CommentsAll, ForceFullyQualifiedNames: true}
	text, err := printer.PrintProtoToString(file)
	return fixExtensionNames(text), err
}

// fixExtensionNames removes the leading dot that the printer gives an extension inside an option's value, where the
// grammar does not allow one.
func fixExtensionNames(text string) string {
	if !strings.Contains(text, "[.") {
		return text
	}
	return regexp.MustCompile(`("(?:[^"\\]|\\.)*")|(\[)\.`).ReplaceAllString(text, "$1$2")
}

// layout assigns the source positions that determine the printer's order. A map or group field implicitly declares a
// nested message, so printing all fields first would change the indexes by which records identify nested messages.
type layout struct {
	sortFields bool
	locations  []*descriptorpb.SourceCodeInfo_Location
}

func (l *layout) place(parent []int32, list int32, index int) {
	l.locations = append(l.locations, &descriptorpb.SourceCodeInfo_Location{
		Path: slices.Concat(parent, []int32{list, int32(index)}), Span: []int32{int32(len(l.locations) + 1), 1, 2},
	})
}

func (l *layout) message(message *descriptorpb.DescriptorProto, path []int32) {
	if l.sortFields {
		sortFields(message.Field)
	}
	implicit := map[string]bool{}
	for i, nested := range message.NestedType {
		implicit[nested.GetName()] = nested.GetOptions().GetMapEntry()
		l.message(nested, slices.Concat(path, []int32{nestedMessages, int32(i)}))
	}
	for _, field := range message.Field {
		if field.GetType() == descriptorpb.FieldDescriptorProto_TYPE_GROUP {
			implicit[shortTypeName(field)] = true
		}
	}
	next := 0
	for i, field := range message.Field {
		for pending := implicit[shortTypeName(field)]; pending && next < len(message.NestedType); next++ {
			pending = !implicit[message.NestedType[next].GetName()]
			l.place(path, nestedMessages, next)
		}
		l.place(path, messageFields, i)
	}
}

func shortTypeName(field *descriptorpb.FieldDescriptorProto) string {
	return string(protoreflect.FullName(field.GetTypeName()).Name())
}

// sortFields sorts by number, and keeps each oneof together at the position of its lowest number.
func sortFields(fields []*descriptorpb.FieldDescriptorProto) {
	slices.SortFunc(fields, func(a, b *descriptorpb.FieldDescriptorProto) int {
		return cmp.Compare(a.GetNumber(), b.GetNumber())
	})
	lowest, rank := map[int32]int32{}, map[*descriptorpb.FieldDescriptorProto]int32{}
	for _, field := range fields {
		rank[field] = field.GetNumber()
		if oneof := field.OneofIndex; oneof != nil {
			lowest[*oneof] = cmp.Or(lowest[*oneof], field.GetNumber())
			rank[field] = lowest[*oneof]
		}
	}
	slices.SortStableFunc(fields, func(a, b *descriptorpb.FieldDescriptorProto) int {
		return cmp.Compare(rank[a], rank[b])
	})
}

func sortImports(file *descriptorpb.FileDescriptorProto) {
	original := slices.Clone(file.Dependency)
	slices.Sort(file.Dependency)
	for i, position := range file.PublicDependency {
		moved, _ := slices.BinarySearch(file.Dependency, original[position])
		file.PublicDependency[i] = int32(moved)
	}
}
