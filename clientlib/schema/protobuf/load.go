package protobuf

import (
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"odradek/clientlib/schema"
)

// loader compiles a schema and the files that it imports, from memory only.
type loader struct {
	texts   map[string]string
	started map[string]bool
	files   *protoregistry.Files // the imports that are compiled
}

func newLoader(imports []schema.Import) *loader {
	l := &loader{texts: maps.Clone(confluentFiles), started: map[string]bool{}, files: new(protoregistry.Files)}
	for _, imported := range imports {
		l.texts[imported.Name] = imported.Text
	}
	return l
}

func (l *loader) load(path string) (protoreflect.FileDescriptor, error) {
	if file, err := l.files.FindFileByPath(path); err == nil {
		return file, nil
	}
	if l.started[path] {
		return nil, fmt.Errorf("%q imports itself, directly or indirectly", path)
	}
	l.started[path] = true
	if file := googleFile(path); file != nil {
		for i := range file.Imports().Len() {
			if _, err := l.load(file.Imports().Get(i).Path()); err != nil {
				return nil, err
			}
		}
		return file, l.files.RegisterFile(file)
	}
	text, ok := l.texts[path]
	if !ok {
		return nil, fmt.Errorf(
			"cannot resolve the import %.200q; register that file, and add a reference with this name",
			path)
	}
	file, err := l.compile(path, text, true)
	if err != nil {
		return nil, fmt.Errorf("reference %q: %w", path, err)
	}
	return file, plain(l.files.RegisterFile(file))
}

// typesWith returns the types of a file and of all imports.
func (l *loader) typesWith(file protoreflect.FileDescriptor) (*dynamicpb.Types, error) {
	all := new(protoregistry.Files)
	err := all.RegisterFile(file)
	for imported := range l.files.RangeFiles {
		if err == nil {
			err = all.RegisterFile(imported)
		}
	}
	return dynamicpb.NewTypes(all), plain(err)
}

func (l *loader) compile(path, text string, lenient bool) (protoreflect.FileDescriptor, error) {
	// Every .proto file with a declaration contains characters that base64 does not use.
	data, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	if err != nil {
		if data, err = l.compileText(path, text, lenient); err != nil {
			return nil, err
		}
	} else if len(data) == 0 && !lenient {
		return nil, errors.New("the Protobuf schema is empty")
	}
	file, hasCustomOptions, err := l.link(path, data, new(protoregistry.Types))
	if err != nil || !hasCustomOptions {
		return file, err
	}
	// Custom options can be decoded only once their declarations are linked.
	types, err := l.typesWith(file)
	if err == nil {
		file, _, err = l.link(path, data, types)
	}
	return file, err
}

// link builds a file from a serialized descriptor, and reports whether it discarded unknown fields.
func (l *loader) link(
	path string, data []byte, extensions protoregistry.ExtensionTypeResolver,
) (_ protoreflect.FileDescriptor, discarded bool, err error) {
	descriptor := new(descriptorpb.FileDescriptorProto)
	options := proto.UnmarshalOptions{Resolver: extensions, RecursionLimit: maxBrackets, DiscardUnknown: true}
	if err := options.Unmarshal(data, descriptor); err != nil {
		if strings.Contains(err.Error(), "recursion") {
			return nil, false, errBrackets
		}
		return nil, false, fmt.Errorf("the schema is neither .proto text nor a base64 FileDescriptorProto: %w",
			plain(err))
	}
	discarded = proto.Size(descriptor) != len(data)
	descriptor.Name, descriptor.SourceCodeInfo = &path, nil
	if err := checkDeclarations(descriptor); err != nil {
		return nil, false, err
	}
	for _, dependency := range descriptor.Dependency {
		if _, err := l.load(dependency); err != nil {
			return nil, false, err
		}
	}
	file, err := protodesc.NewFile(descriptor, l.files)
	return file, discarded, plain(err)
}

// plain removes the prefix from an error of the Protobuf library, whose spacing varies between builds.
func plain(err error) error {
	if !errors.Is(err, proto.Error) {
		return err
	}
	text := strings.TrimPrefix(strings.ReplaceAll(err.Error(), "\u00a0", " "), "proto: ")
	if strings.HasPrefix(text, "(line 1:") { // the caller knows the line of its own input
		_, text, _ = strings.Cut(text, "): ")
	}
	return fmt.Errorf("%.500s", text)
}
