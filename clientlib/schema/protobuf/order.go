package protobuf

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// This file sorts declarations in the same order as Confluent's canonical and normalized texts. Java's serializer sends
// a schema in that order, whereas other serializers use the order of the .proto file.

func orderImports(file *descriptorpb.FileDescriptorProto, normalize bool) {
	editImports(file, func(imports []fileImport) []fileImport {
		if normalize {
			slices.SortFunc(imports, func(a, b fileImport) int { return strings.Compare(a.path, b.path) })
		}
		stablePartition(imports, func(i fileImport) bool { return i.public })
		return imports
	})
}

func inOneof(field *fieldProto) bool { return field.OneofIndex != nil && !field.GetProto3Optional() }

func byNumber(a, b *fieldProto) int { return cmp.Compare(a.GetNumber(), b.GetNumber()) }

// groupAdjacent makes the fields that have the same key adjacent, in the order in which the keys first appear.
func groupAdjacent[K comparable](fields []*fieldProto, key func(*fieldProto) K, tieBreak func(a, b *fieldProto) int) {
	rank := map[K]int{}
	for i, field := range slices.Backward(fields) {
		rank[key(field)] = i
	}
	slices.SortStableFunc(fields,
		func(a, b *fieldProto) int { return cmp.Or(rank[key(a)]-rank[key(b)], tieBreak(a, b)) })
}

// orderDeclarations puts oneofs after the other fields, and merges the extensions of each message.
func orderDeclarations(s scope, normalize bool) {
	fields, tieBreak := s.message.GetField(), func(_, _ *fieldProto) int { return 0 }
	if normalize {
		tieBreak = byNumber
		slices.SortFunc(fields, byNumber)
		sortRanges(s.message.GetReservedRange())
		sortRanges(s.message.GetExtensionRange())
		slices.Sort(s.message.GetReservedName())
		for _, enum := range s.enums {
			sortEnum(enum)
		}
	}
	stablePartition(fields, inOneof)
	if first := slices.IndexFunc(fields, inOneof); first >= 0 {
		groupAdjacent(fields[first:], (*fieldProto).GetOneofIndex, tieBreak)
	}
	groupAdjacent(*s.extensions, (*fieldProto).GetExtendee, tieBreak)
}

func sortRanges[R interface{ GetStart() int32 }](ranges []R) {
	slices.SortFunc(ranges, func(a, b R) int { return cmp.Compare(a.GetStart(), b.GetStart()) })
}

func sortEnum(enum *descriptorpb.EnumDescriptorProto) {
	startsWithZero := enum.Value[0].GetNumber() == 0
	sortRanges(enum.ReservedRange)
	slices.Sort(enum.ReservedName)
	slices.SortFunc(enum.Value, func(a, b *descriptorpb.EnumValueDescriptorProto) int {
		return cmp.Or(cmp.Compare(a.GetNumber(), b.GetNumber()), strings.Compare(a.GetName(), b.GetName()))
	})
	if startsWithZero { // as proto3 and map values require
		stablePartition(enum.Value, func(v *descriptorpb.EnumValueDescriptorProto) bool { return v.GetNumber() != 0 })
	}
}

// dropExtensions removes extensions, their ranges, and the custom options other than Confluent's.
func dropExtensions(file *descriptorpb.FileDescriptorProto) {
	eachScope(file, func(s scope) {
		if *s.extensions = nil; s.message != nil {
			s.message.ExtensionRange = nil
		}
	})
	_ = protorange.Range(file.ProtoReflect(), func(path protopath.Values) error { // the function never fails
		if message, ok := path.Index(-1).Value.Interface().(protoreflect.Message); ok {
			for field := range message.Range {
				if field.IsExtension() && !strings.HasPrefix(string(field.FullName()), "confluent.") {
					message.Clear(field)
				}
			}
		}
		return nil
	})
}
