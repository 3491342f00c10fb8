package protobuf

import (
	"cmp"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/internal/walk"
)

func (s *parsed) Compare(writer schema.Parsed, _ schema.Policy) ([]schema.Difference, error) {
	other, ok := writer.(*parsed)
	if !ok {
		return walk.TypeChanged(s, writer)
	}
	c := comparison{queued: map[messagePair]bool{}, reader: s, writer: other}
	if s.file.Package() != other.file.Package() {
		return c.Report(walk.Found("PACKAGE_CHANGED", nil, "the package is %q in the reader and %q in the writer",
			s.file.Package(), other.file.Package()))
	}
	c.declarations(s.file.Messages(), other.file.Messages())
	for i := 0; i < len(c.queue) && c.Err == nil; i++ {
		c.fields(c.queue[i].reader, c.queue[i].writer)
		c.oneofs(c.queue[i].reader, c.queue[i].writer)
		c.declarations(c.queue[i].reader.Messages(), c.queue[i].writer.Messages())
	}
	return c.Report(c.found)
}

// comparison compares the messages of two files, and the imported messages that their fields use.
type comparison struct {
	walk.Budget
	found  walk.Findings
	queue  []messagePair
	queued map[messagePair]bool

	reader, writer *parsed
}

type messagePair struct {
	reader, writer protoreflect.MessageDescriptor
}

func (c *comparison) report(rule string, at protoreflect.Descriptor, format string, args ...any) {
	c.found.Add(walk.Found(rule, pathOf(at), format, args...))
}

func pathOf(d protoreflect.Descriptor) *walk.Path {
	if d.Parent() == nil {
		return nil
	}
	return pathOf(d.Parent()).Child(string(d.Name()))
}

func (c *comparison) enqueue(reader, writer protoreflect.MessageDescriptor) {
	pair := messagePair{reader, writer}
	if !c.queued[pair] && c.Spend(1+reader.Fields().Len()+writer.Fields().Len()+writer.Messages().Len()) {
		c.queued[pair], c.queue = true, append(c.queue, pair)
	}
}

func (c *comparison) declarations(readers, writers protoreflect.MessageDescriptors) {
	for i := range writers.Len() {
		writer := writers.Get(i)
		switch reader := readers.ByName(writer.Name()); {
		case writer.IsMapEntry() || c.writer.isImplicit(writer): // compared as the type of its field
		case reader == nil || c.reader.isImplicit(reader) && !isGroupOfField(writer):
			c.report("MESSAGE_REMOVED", writer, "the writer's message %q is missing in the reader", writer.FullName())
		default:
			c.enqueue(reader, writer)
		}
	}
}

func (c *comparison) fields(reader, writer protoreflect.MessageDescriptor) {
	for i := range writer.Fields().Len() {
		written := writer.Fields().Get(i)
		read := reader.Fields().ByNumber(written.Number())
		if read != nil {
			c.field(read, written)
		} else if written.Cardinality() == protoreflect.Required {
			c.report("REQUIRED_FIELD_REMOVED", written, "the writer's required field %q (%d) is missing in the reader",
				written.Name(), written.Number())
		}
		if oneof := oneofOf(written); oneof != "" && reader.Oneofs().ByName(oneof) != nil && oneofOf(read) != oneof {
			c.report("ONEOF_FIELD_REMOVED", written, "the writer's field %q (%d) is missing in the reader's oneof %q",
				written.Name(), written.Number(), oneof)
		}
	}
	for i := range reader.RequiredNumbers().Len() {
		read := reader.Fields().ByNumber(reader.RequiredNumbers().Get(i))
		if written := writer.Fields().ByNumber(read.Number()); written == nil || oneofOf(written) != "" {
			c.report("REQUIRED_FIELD_ADDED", read, "the reader's required field %q (%d) is missing in the writer",
				read.Name(), read.Number())
		}
	}
}

func (c *comparison) field(read, written protoreflect.FieldDescriptor) {
	const format = "the field %q (%d) is %s in the reader and %s in the writer"
	if rule := c.typeChange(read, written); rule != "" {
		c.report(rule, read, format, read.Name(), read.Number(), typeName(read), typeName(written))
		return
	}
	numeric := read.Message() == nil && wireGroup(read.Kind()) != protoreflect.BytesKind
	if numeric && hasLabel(read) && hasLabel(written) && read.Cardinality() != written.Cardinality() {
		c.report("FIELD_NUMERIC_LABEL_CHANGED", read, format, read.Name(), read.Number(),
			read.Cardinality(), written.Cardinality())
	}
}

// typeChange returns the rule that a change of type violates, or "".
func (c *comparison) typeChange(read, written protoreflect.FieldDescriptor) string {
	switch {
	case read.IsMap() && written.IsMap():
		return cmp.Or(c.typeChange(read.MapKey(), written.MapKey()), c.typeChange(read.MapValue(), written.MapValue()))
	case read.Message() == nil && written.Message() == nil:
		if wireGroup(read.Kind()) != wireGroup(written.Kind()) {
			return "FIELD_SCALAR_KIND_CHANGED"
		}
	case read.IsMap() != written.IsMap(), read.Kind() != written.Kind() && !(mayBeGroup(read) && mayBeGroup(written)):
		return "FIELD_KIND_CHANGED"
	case localName(read.Message()) != localName(written.Message()):
		return "FIELD_NAMED_TYPE_CHANGED"
	default:
		c.enqueue(read.Message(), written.Message())
	}
	return ""
}

// oneofs finds fields that were in no oneof, and that now exclude other fields of the writer.
func (c *comparison) oneofs(reader, writer protoreflect.MessageDescriptor) {
	for i := range reader.Oneofs().Len() {
		oneof, existing := reader.Oneofs().Get(i), 0
		var moved []string
		for j := range oneof.Fields().Len() {
			if written := writer.Fields().ByNumber(oneof.Fields().Get(j).Number()); oneofOf(written) != "" {
				existing++
			} else if written != nil {
				moved = append(moved, string(written.Name()))
			}
		}
		rule := "FIELD_MOVED_TO_EXISTING_ONEOF"
		if len(moved) > 1 {
			rule = "MULTIPLE_FIELDS_MOVED_TO_ONEOF"
		}
		if len(moved) > 1 || len(moved) == 1 && existing > 0 {
			c.report(rule, oneof, "the reader's oneof %q contains fields that are outside it in the writer: %s",
				oneof.Name(), strings.Join(moved, ", "))
		}
	}
}

// localName returns the name without the package, which a message can change without changing its encoding.
func localName(message protoreflect.MessageDescriptor) string {
	return strings.TrimPrefix(string(message.FullName()), string(message.ParentFile().Package())+".")
}

func (s *parsed) isImplicit(message protoreflect.MessageDescriptor) bool {
	return s.file.implicit[message.FullName()] ||
		s.loader.loaded[message.ParentFile().Path()].implicit[message.FullName()]
}

func isGroupOfField(message protoreflect.MessageDescriptor) bool {
	parent, nested := message.Parent().(protoreflect.MessageDescriptor)
	if !nested {
		return false
	}
	field := parent.Fields().ByName(protoreflect.Name(strings.ToLower(string(message.Name()))))
	return field != nil && field.Kind() == protoreflect.GroupKind
}

// oneofOf returns the name of the declared oneof that contains a field, or "".
func oneofOf(field protoreflect.FieldDescriptor) protoreflect.Name {
	if field == nil || field.ContainingOneof() == nil || field.ContainingOneof().IsSynthetic() {
		return ""
	}
	return field.ContainingOneof().Name()
}

func hasLabel(field protoreflect.FieldDescriptor) bool {
	return field.Cardinality() != protoreflect.Optional || field.HasOptionalKeyword()
}

// wireGroup maps the scalar types that have the same encoding to one of them.
func wireGroup(kind protoreflect.Kind) protoreflect.Kind {
	switch kind {
	case protoreflect.Int32Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.BoolKind,
		protoreflect.EnumKind:
		return protoreflect.Int64Kind
	case protoreflect.Sint32Kind:
		return protoreflect.Sint64Kind
	case protoreflect.Sfixed32Kind:
		return protoreflect.Fixed32Kind
	case protoreflect.Sfixed64Kind:
		return protoreflect.Fixed64Kind
	case protoreflect.StringKind:
		return protoreflect.BytesKind
	}
	return kind
}

func typeName(field protoreflect.FieldDescriptor) string {
	switch {
	case field.IsMap():
		return "map<" + typeName(field.MapKey()) + ", " + typeName(field.MapValue()) + ">"
	case field.Message() != nil:
		return field.Kind().String() + " " + string(field.Message().FullName())
	}
	return field.Kind().String()
}
