package protobuf

import (
	"fmt"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/anypb"

	"odradek/clientlib/schema/internal/walk"
)

func (s *parsed) Validate(payload []byte, index []int) error {
	descriptor, err := s.message(index)
	if err != nil {
		return err
	}
	return (&checker{types: s.types}).message(descriptor, payload, 0)
}

// checker verifies a payload without building its messages.
type checker struct {
	walk.Budget
	types *dynamicpb.Types
	// decoding is set if the payload will be converted to JSON. The checker then skips unknown fields, as consumers do,
	// and charges the cost of the conversion to the budget.
	decoding bool
	// undeclaredGroups is set if the payload has a group where the schema has a message. See mayBeGroup.
	undeclaredGroups bool
	// unknownFields is set if the checker has skipped a field.
	unknownFields bool
}

func (c *checker) message(descriptor protoreflect.MessageDescriptor, data []byte, depth int) error {
	if depth > walk.MaxNesting {
		return walk.ErrNesting
	}
	if c.decoding {
		if err := c.countDecoding(descriptor, data, depth); err != nil {
			return err
		}
	}
	required, seen := descriptor.RequiredNumbers(), map[protowire.Number]bool{}
	for len(data) > 0 && c.Spend(1) {
		number, wireType, size := protowire.ConsumeField(data)
		if size < 0 {
			return fmt.Errorf("invalid message %s: %w", descriptor.FullName(), cleanError(protowire.ParseError(size)))
		}
		_, _, tagSize := protowire.ConsumeTag(data)
		if field := c.find(descriptor, number); field != nil {
			if err := c.field(field, wireType, data[tagSize:size], depth); err != nil {
				return err
			}
		} else if !c.decoding && !descriptor.ExtensionRanges().Has(number) {
			return fmt.Errorf("the message %s has no field with the number %d", descriptor.FullName(), number)
		} else {
			c.unknownFields = true
		}
		if data = data[size:]; required.Len() > 0 && required.Has(number) {
			seen[number] = true
		}
	}
	for i := 0; i < required.Len() && c.Err == nil; i++ {
		if !seen[required.Get(i)] {
			return fmt.Errorf("the required field %s is missing",
				descriptor.Fields().ByNumber(required.Get(i)).FullName())
		}
	}
	return c.Err
}

// countDecoding charges the cost of decoding a message to the budget. For an Any, it also checks the embedded message,
// because the JSON mapping expands it.
func (c *checker) countDecoding(descriptor protoreflect.MessageDescriptor, data []byte, depth int) error {
	if !c.Spend(3+descriptor.Fields().Len()/64) || descriptor.FullName() != "google.protobuf.Any" {
		return c.Err
	}
	var wrapper anypb.Any
	if c.Spend(len(data)/64) && proto.Unmarshal(data, &wrapper) == nil {
		if content, err := c.types.FindMessageByURL(wrapper.TypeUrl); err == nil {
			return c.message(content.Descriptor(), wrapper.Value, depth+1)
		}
	}
	return c.Err
}

func (c *checker) find(message protoreflect.MessageDescriptor, number protowire.Number) protoreflect.FieldDescriptor {
	if field := message.Fields().ByNumber(number); field != nil {
		return field
	}
	if extension, err := c.types.FindExtensionByNumber(message.FullName(), number); err == nil {
		return extension.TypeDescriptor()
	}
	return nil
}

func (c *checker) field(field protoreflect.FieldDescriptor, wireType protowire.Type, data []byte, depth int) error {
	if c.decoding {
		c.Spend(len(field.JSONName()) / 32)
	}
	switch wireType {
	case protowire.BytesType:
		data, _ = protowire.ConsumeBytes(data)
	case protowire.StartGroupType:
		c.Spend(len(data) / 256) // each enclosing group scans the content again
		data, _ = protowire.ConsumeGroup(field.Number(), data)
	}
	expected := wireTypeOf(field.Kind())
	switch {
	case wireType != expected && wireType == protowire.BytesType && field.IsList() && field.Message() == nil:
		for len(data) > 0 && c.Spend(1) {
			size := protowire.ConsumeFieldValue(field.Number(), expected, data)
			if size < 0 {
				return fmt.Errorf("the packed field %s is truncated", field.FullName())
			}
			c.countSymbol(field, data)
			data = data[size:]
		}
	case wireType != expected && wireType == protowire.StartGroupType && mayBeGroup(field):
		c.undeclaredGroups = true
		return c.message(field.Message(), data, depth+1)
	case wireType != expected:
		return fmt.Errorf("the field %s is not encoded as %s", field.FullName(), typeName(field))
	case field.Message() != nil:
		return c.message(field.Message(), data, depth+1)
	case field.Kind() == protoreflect.StringKind && field.Syntax() != protoreflect.Proto2 && !utf8.Valid(data):
		return fmt.Errorf("the string field %s is not UTF-8", field.FullName())
	default:
		c.countSymbol(field, data)
	}
	return c.Err
}

// countSymbol charges the length of an enum value's name to the budget, because the JSON output contains the name.
func (c *checker) countSymbol(field protoreflect.FieldDescriptor, data []byte) {
	if c.decoding && field.Enum() != nil {
		number, _ := protowire.ConsumeVarint(data)
		if symbol := field.Enum().Values().ByNumber(protoreflect.EnumNumber(number)); symbol != nil {
			c.Spend(len(symbol.Name()) / 32)
		}
	}
}

func wireTypeOf(kind protoreflect.Kind) protowire.Type {
	switch wireGroup(kind) {
	case protoreflect.Int64Kind, protoreflect.Sint64Kind:
		return protowire.VarintType
	case protoreflect.Fixed32Kind, protoreflect.FloatKind:
		return protowire.Fixed32Type
	case protoreflect.Fixed64Kind, protoreflect.DoubleKind:
		return protowire.Fixed64Type
	case protoreflect.GroupKind:
		return protowire.StartGroupType
	}
	return protowire.BytesType
}
