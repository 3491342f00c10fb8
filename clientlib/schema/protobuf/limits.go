package protobuf

import (
	"fmt"
	"strings"
	"text/scanner"

	descriptors "github.com/bufbuild/protocompile/walk"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/internal/walk"
)

const (
	maxMessageDepth = 31
	maxBrackets     = 100  // also covers the values of options
	maxOneofs       = 2000 // in one message, where the libraries take quadratic time

	maxMissingImports = 100
)

var (
	errMessageDepth = fmt.Errorf("%w: messages are nested more than %d levels deep", schema.ErrLimit, maxMessageDepth)
	errBrackets     = fmt.Errorf("%w: the schema is nested more than %d levels deep", schema.ErrLimit, maxBrackets)
)

// checkNesting bounds the recursion of the parser, which reports all other errors.
func checkNesting(text string) error {
	var tokens scanner.Scanner
	tokens.Init(strings.NewReader(text)).Error = func(*scanner.Scanner, string) {}
	tokens.Mode = scanner.ScanIdents | scanner.ScanChars | scanner.ScanStrings | scanner.ScanComments |
		scanner.SkipComments
	depths := []int{0} // for each open bracket, the number of open messages
	keywordAt, dots := -3, 0
	for i, token := 0, tokens.Scan(); token != scanner.EOF; i, token = i+1, tokens.Scan() {
		depth := depths[len(depths)-1]
		switch token {
		case scanner.Ident:
			if tokens.TokenText() == "message" && keywordAt != i-1 {
				keywordAt = i
			}
		case '{', '[', '<':
			if token == '{' && keywordAt == i-2 {
				depth++
			}
			depths = append(depths, depth)
		case '}', ']', '>':
			depths = depths[:max(len(depths)-1, 1)]
		case '.': // each part of an option's name is a level of its value
			dots++
		case '=', ';', ',', ':':
			dots = 0
		}
		if depth > maxMessageDepth {
			return errMessageDepth
		}
		if len(depths) > maxBrackets || dots > maxBrackets {
			return errBrackets
		}
	}
	return nil
}

// checkDeclarations applies the limits to a descriptor before it is linked.
func checkDeclarations(file *descriptorpb.FileDescriptorProto) error {
	if len(file.GetPackage()) > walk.MaxName {
		return walk.ErrName
	}
	if messageDepth(file.MessageType) > maxMessageDepth {
		return errMessageDepth
	}
	return descriptors.DescriptorProtos(file, func(name protoreflect.FullName, declaration proto.Message) error {
		if message, ok := declaration.(*descriptorpb.DescriptorProto); ok && len(message.OneofDecl) > maxOneofs {
			return fmt.Errorf("%w: the message %.100s has more than %d oneofs and proto3 optional fields",
				schema.ErrLimit, name, maxOneofs)
		}
		if len(name) > walk.MaxName {
			return walk.ErrName
		}
		return nil
	})
}

func messageDepth(messages []*descriptorpb.DescriptorProto) (depth int) {
	for _, message := range messages {
		depth = max(depth, 1+messageDepth(message.NestedType))
	}
	return depth
}
