package protobuf

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// The field numbers in descriptor.proto that make up a source location's path.
const (
	fileMessages   = 4
	messageFields  = 2
	nestedMessages = 3
)

type (
	messageProto = descriptorpb.DescriptorProto
	fieldProto   = descriptorpb.FieldDescriptorProto
)

// scope gives access to the declarations that files and messages have in common.
type scope struct {
	name       protoreflect.FullName
	message    *messageProto // nil for the file
	path       []int32       // the source path of the list of messages
	messages   *[]*messageProto
	extensions *[]*fieldProto
	enums      []*descriptorpb.EnumDescriptorProto
}

// eachScope visits a file and its messages. A visit may change the scope's messages, which are visited afterwards.
func eachScope(file *descriptorpb.FileDescriptorProto, visit func(scope)) {
	scope{protoreflect.FullName(file.GetPackage()), nil, []int32{fileMessages}, &file.MessageType, &file.Extension,
		file.EnumType}.descend(visit)
}

func (s scope) descend(visit func(scope)) {
	visit(s)
	for i, m := range *s.messages {
		scope{s.nameOf(m), m, slices.Concat(s.path, []int32{int32(i), nestedMessages}), &m.NestedType, &m.Extension,
			m.EnumType}.descend(visit)
	}
}

func (s scope) nameOf(m *messageProto) protoreflect.FullName {
	return s.name.Append(protoreflect.Name(m.GetName()))
}

// fieldsByType returns the scope's fields and extensions that could have declared one of its messages as a map or a
// group, by the message's name. The type names must be resolved.
func (s scope) fieldsByType() map[string]*fieldProto {
	fields := map[string]*fieldProto{}
	for _, field := range slices.Concat(s.message.GetField(), *s.extensions) {
		name := protoreflect.FullName(strings.TrimPrefix(field.GetTypeName(), "."))
		short := string(name.Name())
		if name != "" && name.Parent() == s.name && (field.GetName() == strings.ToLower(short) ||
			entryName(field.GetName()) == short) {
			fields[short] = field
		}
	}
	return fields
}

// stablePartition moves the elements for which last is true to the end.
func stablePartition[T any](list []T, last func(T) bool) {
	var moved []T
	kept := list[:0]
	for _, element := range list {
		if last(element) {
			moved = append(moved, element)
		} else {
			kept = append(kept, element)
		}
	}
	copy(list[len(kept):], moved)
}

type fileImport struct {
	path         string
	public, weak bool
}

// editImports replaces the imports of a file.
func editImports(file *descriptorpb.FileDescriptorProto, edit func([]fileImport) []fileImport) {
	imports := make([]fileImport, len(file.Dependency))
	for i, path := range file.Dependency {
		imports[i].path = path
	}
	for _, i := range file.PublicDependency {
		imports[i].public = true
	}
	for _, i := range file.WeakDependency {
		imports[i].weak = true
	}
	file.Dependency, file.PublicDependency, file.WeakDependency = nil, nil, nil
	for i, imported := range edit(imports) {
		if file.Dependency = append(file.Dependency, imported.path); imported.public {
			file.PublicDependency = append(file.PublicDependency, int32(i))
		} else if imported.weak {
			file.WeakDependency = append(file.WeakDependency, int32(i))
		}
	}
}
