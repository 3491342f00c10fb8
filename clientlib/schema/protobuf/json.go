package protobuf

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
)

func (s *parsed) Encode(text []byte, index []int) (payload []byte, err error) {
	defer walk.Recover(&err)
	descriptor, err := s.message(index)
	if err != nil {
		return nil, err
	}
	value, err := jsontree.ParseValue(text)
	if err != nil {
		return nil, err
	}
	message := dynamicpb.NewMessage(descriptor)
	if err := (protojson.UnmarshalOptions{Resolver: s.types}).Unmarshal(text, message); err != nil {
		return nil, nameField(err, text)
	}
	if err := cmp.Or(s.checkPrecision(descriptor, value), checkClosedEnums(message)); err != nil {
		return nil, err
	}
	payload, err = proto.MarshalOptions{Deterministic: true}.Marshal(message)
	return payload, cleanError(err)
}

// checkClosedEnums rejects a number that a closed enum lacks. Consumers would read the field's default instead.
func checkClosedEnums(message protoreflect.Message) (err error) {
	for field, value := range message.Range {
		element := field
		if field.IsMap() {
			element = field.MapValue()
		}
		check := func(v protoreflect.Value) {
			if element.Message() != nil {
				err = cmp.Or(err, checkClosedEnums(v.Message()))
			} else if enum := element.Enum(); enum.Values().ByNumber(v.Enum()) == nil {
				err = fmt.Errorf("field %q: the enum %s has no value %d", field.Name(), enum.FullName(), v.Enum())
			}
		}
		switch {
		case element.Message() == nil && (element.Enum() == nil || !element.Enum().IsClosed()):
		case field.IsMap():
			for _, v := range value.Map().Range {
				check(v)
			}
		case field.IsList():
			for i := range value.List().Len() {
				check(value.List().Get(i))
			}
		default:
			check(value)
		}
	}
	return err
}

// nameField adds the field to those errors of the JSON mapping that have only a position.
func nameField(err error, text []byte) error {
	_, located, _ := strings.Cut(err.Error(), "(line ")
	_, cause, _ := strings.Cut(located, "): ")
	var line, column int
	if n, _ := fmt.Sscanf(located, "%d:%d", &line, &column); n < 2 || strings.Contains(cause, " field ") {
		return cleanError(err)
	}
	rest := text
	for ; line > 1; line-- {
		_, rest, _ = bytes.Cut(rest, []byte("\n"))
	}
	for ; column > 1; column-- {
		_, size := utf8.DecodeRune(rest)
		rest = rest[size:]
	}
	if path := jsontree.PathAt(text, len(text)-len(rest)); path != "" {
		return fmt.Errorf("field %.200q: %.500s", path, cause)
	}
	return fmt.Errorf("%.500s", cause)
}

func (s *parsed) Decode(payload []byte, index []int) (_ []byte, err error) {
	defer walk.Recover(&err)
	descriptor, err := s.message(index)
	c := checker{types: s.types, decoding: true}
	if err == nil {
		err = c.message(descriptor, payload, 0)
	}
	if err != nil {
		return nil, err
	}
	return c.print(descriptor, payload, protojson.MarshalOptions{})
}

// print converts a checked payload to JSON.
func (c *checker) print(descriptor protoreflect.MessageDescriptor, payload []byte,
	style protojson.MarshalOptions) ([]byte, error) {
	if c.undeclaredGroups {
		payload = c.delimitGroups(descriptor, payload)
	}
	message := dynamicpb.NewMessage(descriptor)
	options := proto.UnmarshalOptions{Resolver: c.types, DiscardUnknown: true}
	if err := options.Unmarshal(payload, message); err != nil {
		return nil, cleanError(err)
	}
	style.Resolver = c.types
	text, err := style.Marshal(message)
	if err != nil {
		return nil, cleanError(err)
	}
	var compact bytes.Buffer // the library varies its spacing on purpose
	err = json.Compact(&compact, text)
	return compact.Bytes(), err
}
