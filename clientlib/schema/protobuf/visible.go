package protobuf

import (
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// visibleFile wraps an imported file and hides the declarations of its private imports from the linker, to save time.
// For each file, the linker indexes the names in all direct and indirect imports, although a file cannot use the
// private imports of another file. Most of that time is spent on descriptor.proto, which every file with custom options
// imports.
type visibleFile struct {
	protoreflect.FileDescriptor
	imports visibleImports
}

func (f *visibleFile) Imports() protoreflect.FileImports { return f.imports }

type visibleImports struct {
	protoreflect.FileImports
	files []protoreflect.FileImport
}

func (v visibleImports) Get(i int) protoreflect.FileImport { return v.files[i] }

// visiblePart wraps a file in a visibleFile. It returns the same value for each use of a file, because the linker
// compares files by identity.
func (l *loader) visiblePart(file protoreflect.FileDescriptor) (_ protoreflect.FileDescriptor, err error) {
	if known := l.visible[file.Path()]; known != nil {
		return known, nil
	}
	part := &visibleFile{file, visibleImports{FileImports: file.Imports()}}
	for i := 0; i < file.Imports().Len() && err == nil; i++ {
		imported := file.Imports().Get(i)
		if imported.IsPublic {
			imported.FileDescriptor, err = l.visiblePart(imported.FileDescriptor)
		} else { // the linker looks up the package of each extended message
			imported.FileDescriptor, err = l.hiddenPart(imported.FileDescriptor)
		}
		part.imports.files = append(part.imports.files, imported)
	}
	l.visible[file.Path()] = part
	return part, err
}

// hiddenPart returns a private import without its declarations, unless it has imports itself.
func (l *loader) hiddenPart(file protoreflect.FileDescriptor) (protoreflect.FileDescriptor, error) {
	if file.Imports().Len() > 0 { // a public import of that file can define an extended message
		return l.visiblePart(file)
	}
	return protodesc.NewFile(&descriptorpb.FileDescriptorProto{Name: new(file.Path()),
		Package: new(string(file.Package()))}, nil)
}
