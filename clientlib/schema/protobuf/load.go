package protobuf

import (
	"encoding/base64"
	"errors"
	"fmt"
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
	loaded  map[string]compiledFile
	files   *protoregistry.Files // the same files as in loaded
	visible map[string]*visibleFile
	// missing lists the imports that have no reference. The loader treats them as empty files, which works if the
	// schema uses none of their types.
	missing []string
}

func newLoader(imports []schema.Import) *loader {
	l := &loader{texts: map[string]string{}, started: map[string]bool{}, loaded: map[string]compiledFile{},
		files: new(protoregistry.Files), visible: map[string]*visibleFile{}}
	for _, imported := range imports {
		l.texts[imported.Name] = imported.Text
	}
	return l
}

func (l *loader) load(path string) (protoreflect.FileDescriptor, error) {
	if file, ok := l.loaded[path]; ok {
		return file.FileDescriptor, nil
	}
	if l.started[path] {
		return nil, fmt.Errorf("%q imports itself, directly or indirectly", path)
	}
	l.started[path] = true
	file, err := l.find(path)
	if err != nil {
		return nil, err
	}
	l.loaded[path] = file
	return file.FileDescriptor, cleanError(l.files.RegisterFile(file.FileDescriptor))
}

func (l *loader) find(path string) (file compiledFile, err error) {
	text, referenced := l.texts[path]
	file.FileDescriptor = googleFile(path)
	if file.FileDescriptor == nil && !referenced && confluentFiles[path] != "" {
		// The shared files are linked to each other, so they cannot be used if a reference replaces one.
		if text, referenced = confluentFiles[path], l.replacesConfluentFile(); !referenced {
			file.FileDescriptor = sharedConfluentFile(path)
		}
	}
	switch {
	case file.FileDescriptor != nil:
		for i := 0; i < file.Imports().Len() && err == nil; i++ {
			_, err = l.load(file.Imports().Get(i).Path())
		}
	case referenced:
		if file, err = l.compile(path, text, true); err != nil {
			err = fmt.Errorf("reference %q: %w", path, err)
		}
	case len(l.missing) == maxMissingImports:
		err = fmt.Errorf("more than %d imports have no reference", maxMissingImports)
	default:
		l.missing = append(l.missing, path)
		file.FileDescriptor, err = protodesc.NewFile(&descriptorpb.FileDescriptorProto{Name: &path}, nil)
	}
	return file, cleanError(err)
}

func (l *loader) replacesConfluentFile() bool {
	for path := range confluentFiles {
		if _, ok := l.texts[path]; ok {
			return true
		}
	}
	return false
}

// addMissingImportHint adds the first unresolved import to a compilation error, because it is the likely cause.
func (l *loader) addMissingImportHint(err error) error {
	if len(l.missing) == 0 {
		return err
	}
	return fmt.Errorf("cannot resolve the import %.200q; register that file, and add a reference with this name (%w)",
		l.missing[0], err)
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
	return dynamicpb.NewTypes(all), cleanError(err)
}

func (l *loader) compile(path, text string, lenient bool) (file compiledFile, err error) {
	// Every .proto file with a declaration contains characters that base64 does not use.
	data, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	if err != nil {
		if data, err = l.compileText(path, text, lenient, &file); err != nil {
			return file, err
		}
	} else if len(data) == 0 && !lenient {
		return file, errors.New("the Protobuf schema is empty")
	}
	var hasUnknownOptions bool
	file.FileDescriptor, hasUnknownOptions, err = l.link(path, data, dynamicpb.NewTypes(l.files))
	if err != nil || !hasUnknownOptions {
		return file, err
	}
	// Custom options can be decoded only once their declarations are linked.
	types, err := l.typesWith(file.FileDescriptor)
	if err == nil {
		file.FileDescriptor, _, err = l.link(path, data, types)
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
			cleanError(err))
	}
	discarded = proto.Size(descriptor) != len(data)
	descriptor.Name, descriptor.SourceCodeInfo = &path, nil
	if err := checkDeclarations(descriptor); err != nil {
		return nil, false, err
	}
	eachScope(descriptor, renameEntries)
	for _, dependency := range descriptor.Dependency {
		if _, err := l.load(dependency); err != nil {
			return nil, false, err
		}
	}
	file, err := protodesc.NewFile(descriptor, l.files)
	return file, discarded, cleanError(err)
}

// cleanError removes the prefix from an error of the Protobuf library. The spacing of that prefix varies between
// builds.
func cleanError(err error) error {
	if !errors.Is(err, proto.Error) {
		return err
	}
	text := strings.TrimPrefix(strings.ReplaceAll(err.Error(), "\u00a0", " "), "proto: ")
	if strings.HasPrefix(text, "(line 1:") { // the caller knows the line of its own input
		_, text, _ = strings.Cut(text, "): ")
	}
	return fmt.Errorf("%.500s", text)
}
