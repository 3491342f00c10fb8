package protobuf

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/bufbuild/protocompile/ast"
	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/options"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	descriptors "github.com/bufbuild/protocompile/walk"
	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// compileText converts .proto text to a serialized descriptor. It notes in file what the descriptor lacks.
func (l *loader) compileText(path, text string, lenient bool, file *compiledFile) ([]byte, error) {
	if err := checkNesting(text); err != nil {
		return nil, err
	}
	var result parser.Result
	tree, err := parser.Parse(path, strings.NewReader(text), reporter.NewHandler(nil))
	if err == nil {
		result, err = l.compileTree(tree, lenient, nil)
		if _, inText := err.(reporter.ErrorWithPos); inText && lenient {
			// Other registries accept options that are undeclared or have the wrong type.
			result, err = l.compileTree(tree, true, &file.droppedOptions)
		}
	}
	if located, ok := err.(reporter.ErrorWithPos); ok {
		at := located.GetPosition()
		err = fmt.Errorf("line %d, column %d: %.500s", at.Line, at.Col, located.Unwrap())
	}
	if err != nil {
		return nil, err
	}
	file.implicit = readDeclarations(result)
	return proto.Marshal(result.FileDescriptorProto())
}

// readDeclarations returns the implicit messages of a linked file, and applies each groupMark.
func readDeclarations(result parser.Result) map[protoreflect.FullName]bool {
	implicit, file := map[protoreflect.FullName]bool{}, result.FileDescriptorProto()
	proto2 := file.GetSyntax() == "" || file.GetSyntax() == "proto2"
	eachScope(file, func(s scope) {
		owners := sync.OnceValue(s.fieldsByType)
		for _, message := range *s.messages {
			node, declared := result.MessageNode(message).(*ast.MessageNode)
			if !declared {
				implicit[s.nameOf(message)] = true
				continue
			}
			comments := result.AST().NodeInfo(node).LeadingComments()
			if proto2 && comments.Len() == 1 && strings.TrimSpace(comments.Index(0).RawText()) == "// "+groupMark {
				if owner := owners()[message.GetName()]; owner != nil {
					owner.Type = descriptorpb.FieldDescriptorProto_TYPE_GROUP.Enum()
				}
			}
		}
	})
	return implicit
}

// compileTree links a parsed file. If dropped is not nil, it receives the result of dropUnneededOptions.
func (l *loader) compileTree(tree *ast.FileNode, lenient bool, dropped *uint64) (parser.Result, error) {
	handler := reporter.NewHandler(nil)
	result, err := parser.ResultFromAST(tree, false, handler)
	if err != nil {
		return nil, err
	}
	descriptor := result.FileDescriptorProto()
	if err = checkDeclarations(descriptor); err == nil && !lenient {
		err = validate(tree)
	}
	if err != nil {
		return nil, err
	}
	if dropped != nil {
		*dropped = dropUnneededOptions(descriptor)
	}
	imports := make(linker.Files, len(descriptor.Dependency))
	for i, path := range descriptor.Dependency {
		file, err := l.load(path)
		if err == nil {
			file, err = l.visiblePart(file)
		}
		if err == nil {
			imports[i], err = linker.NewFileRecursive(file)
		}
		if err != nil {
			return nil, err
		}
	}
	symbols := new(linker.Symbols)
	linked, err := linker.Link(result, imports, symbols, handler)
	if err != nil {
		return nil, err
	}
	if _, err = options.InterpretOptions(linked, handler); err == nil && !lenient {
		err = linked.ValidateOptions(handler, symbols)
	}
	return result, err
}

// validate runs the compiler's checks, but allows an explicit map_entry option. Java serializers print maps that way.
func validate(tree *ast.FileNode) error {
	_, err := parser.ResultFromAST(tree, true, reporter.NewHandler(reporter.NewReporter(
		func(err reporter.ErrorWithPos) error {
			if strings.Contains(err.Error(), "map_entry option should not be set") {
				return nil
			}
			return err
		}, nil)))
	if errors.Is(err, reporter.ErrInvalidSource) {
		return nil
	}
	return err
}

// dropUnneededOptions removes the options that do not affect data, and returns a digest of them that does not depend
// on their order.
func dropUnneededOptions(file *descriptorpb.FileDescriptorProto) (digest uint64) {
	needed := []string{"allow_alias", "default", "features", "json_name", "map_entry", "packed"}
	drop := func(owner protoreflect.FullName, declaration proto.Message) error {
		parent := declaration.ProtoReflect()
		field := parent.Descriptor().Fields().ByName("options")
		if !parent.Has(field) {
			return nil
		}
		holder := parent.Mutable(field).Message()
		list, kept := holder.Mutable(holder.Descriptor().Fields().ByName("uninterpreted_option")).List(), 0
		for i := range list.Len() {
			option := list.Get(i).Message().Interface().(*descriptorpb.UninterpretedOption)
			if name := option.Name[0]; !name.GetIsExtension() && slices.Contains(needed, name.GetNamePart()) {
				list.Set(kept, list.Get(i))
				kept++
				continue
			}
			data, _ := proto.MarshalOptions{Deterministic: true}.MarshalAppend([]byte(owner), option) // it is complete
			digest += xxhash.Sum64(data)
		}
		list.Truncate(kept)
		return nil
	}
	_ = drop("", file) // drop never fails
	_ = descriptors.DescriptorProtos(file, drop)
	return digest
}
