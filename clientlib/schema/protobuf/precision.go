package protobuf

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/clientlib/schema/internal/jsontree"
)

// belowNanosecond matches a fraction whose digits after the ninth are not all zero. The JSON mapping rejects such a
// fraction only after a period.
var belowNanosecond = regexp.MustCompile(`,\d{9}0*[1-9]`)

// checkPrecision rejects the values that the JSON mapping silently changes: a number that underflows to zero, and a
// timestamp that has a decimal comma and more than nanosecond precision.
func (s *parsed) checkPrecision(message protoreflect.MessageDescriptor, v *jsontree.Value) error {
	switch message.FullName() {
	case "google.protobuf.FloatValue":
		return checkUnderflow(v, 32)
	case "google.protobuf.DoubleValue":
		return checkUnderflow(v, 64)
	case "google.protobuf.Value", "google.protobuf.Struct", "google.protobuf.ListValue":
		return checkUntyped(v)
	case "google.protobuf.Timestamp":
		if belowNanosecond.MatchString(v.Text) {
			return fmt.Errorf("%s is more precise than a nanosecond; write at most nine digits of the fraction", v)
		}
		return nil
	case "google.protobuf.Any":
		return s.checkAny(v)
	}
	for _, member := range v.Children {
		if field := s.fieldNamed(message, member.Key); field != nil {
			if err := s.checkField(field, member); err != nil {
				return fmt.Errorf("field %.100q: %w", member.Key, err)
			}
		}
	}
	return nil
}

// fieldNamed resolves a key as the JSON mapping does. It returns nil for "@type".
func (s *parsed) fieldNamed(message protoreflect.MessageDescriptor, key string) protoreflect.FieldDescriptor {
	if name, bracketed := strings.CutPrefix(key, "["); bracketed {
		extension, err := s.types.FindExtensionByName(protoreflect.FullName(strings.TrimSuffix(name, "]")))
		if err == nil {
			return extension.TypeDescriptor()
		}
	}
	return cmp.Or(message.Fields().ByJSONName(key), message.Fields().ByTextName(key))
}

func (s *parsed) checkField(field protoreflect.FieldDescriptor, v *jsontree.Value) (err error) {
	values := []*jsontree.Value{v}
	if field.IsList() || field.IsMap() {
		values = v.Children
	}
	if field.IsMap() {
		field = field.MapValue()
	}
	for _, value := range values {
		switch {
		case field.Message() != nil:
			err = s.checkPrecision(field.Message(), value)
		case field.Kind() == protoreflect.FloatKind:
			err = checkUnderflow(value, 32)
		case field.Kind() == protoreflect.DoubleKind:
			err = checkUnderflow(value, 64)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkAny checks the embedded message. A well-known type with its own JSON form is in the member "value".
func (s *parsed) checkAny(v *jsontree.Value) error {
	embedded, err := s.types.FindMessageByURL(v.GetString("@type"))
	if err != nil {
		return nil // the value is empty or null
	}
	message := embedded.Descriptor()
	if value := v.Get("value"); value != nil && message.ParentFile().Package() == "google.protobuf" {
		v = value
	}
	return s.checkPrecision(message, v)
}

// checkUntyped checks arbitrary JSON, whose numbers are doubles.
func checkUntyped(v *jsontree.Value) (err error) {
	if v.Is(jsontree.Number) {
		return checkUnderflow(v, 64)
	}
	for _, child := range v.Children {
		err = cmp.Or(err, checkUntyped(child))
	}
	return err
}

func checkUnderflow(v *jsontree.Value, bits int) error {
	number, err := strconv.ParseFloat(v.Text, bits)
	digits, _, _ := strings.Cut(strings.ToLower(v.Text), "e")
	if err == nil && number == 0 && strings.ContainsAny(digits, "123456789") {
		return fmt.Errorf("%s is too small for %d bits, and would become 0", v, bits)
	}
	return nil
}
