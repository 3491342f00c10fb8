package protobuf

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/jhump/protoreflect/v2/protoprint"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"odradek/clientlib/schema/internal/walk"
)

// form selects a way to print a schema. The zero value is the canonical text.
type form struct {
	// normalize selects the normalized text. It also excludes map entries from the message indexes, as Java's
	// serializer expects with normalize.schemas.
	normalize      bool
	dropExtensions bool
	groups         groupForm
}

// groupForm selects how to print the groups that have an index.
type groupForm int

const (
	markedGroups   groupForm = iota // as messages, with groupMark
	unmarkedGroups                  // as messages
	inlineGroups                    // as groups, if no message follows them
)

func (s *parsed) print(f form) (_ string, err error) {
	defer walk.Recover(&err)
	descriptor := protodesc.ToFileDescriptorProto(s.file.FileDescriptor)
	if f.dropExtensions {
		dropExtensions(descriptor)
	}
	orderImports(descriptor, f.normalize)
	l := layout{form: f, implicit: s.file.implicit}
	eachScope(descriptor, func(sc scope) {
		orderDeclarations(sc, f.normalize)
		l.arrange(sc)
	})
	descriptor.SourceCodeInfo = &descriptorpb.SourceCodeInfo{Location: l.locations}
	file, err := protodesc.NewFile(descriptor, s.loader.files)
	if err != nil {
		return "", cleanError(err)
	}
	printer := protoprint.Printer{Compact: true, ForceFullyQualifiedNames: true}
	text, err := printer.PrintProtoToString(file)
	if s.file.droppedOptions != 0 { // schemas that differ only in these options are not equal
		text += fmt.Sprintf("// Digest of the ignored options: %016x\n", s.file.droppedOptions)
	}
	return fixExtensionNames(text), err
}

// needsSecondCompile reports whether to compile the canonical text before a registry stores it. A descriptor has not
// passed the compiler's checks yet, and the printer is not reliable for features, or for an extension or an Any inside
// the value of an option.
func needsSecondCompile(file compiledFile, source, canonical string) bool {
	return !strings.ContainsAny(source, ";{") || file.Syntax() == protoreflect.Editions ||
		strings.Contains(canonical, "]:")
}

// fixExtensionNames removes the leading dot that the printer gives an extension inside an option's value, where the
// grammar does not allow one.
func fixExtensionNames(text string) string {
	if !strings.Contains(text, "[.") {
		return text
	}
	return regexp.MustCompile(`("(?:[^"\\]|\\.)*")|(\[)\.`).ReplaceAllString(text, "$1$2")
}

// layout decides which messages the text declares, and assigns the source positions that determine the printer's order.
// It places the declarations before all map fields and groups, so that the text and generated code have the same
// message indexes.
type layout struct {
	form
	implicit  map[protoreflect.FullName]bool
	locations []*descriptorpb.SourceCodeInfo_Location
}

func (l *layout) place(list []int32, index int) *descriptorpb.SourceCodeInfo_Location {
	l.locations = append(l.locations, &descriptorpb.SourceCodeInfo_Location{
		Path: append(slices.Clone(list), int32(index)), Span: []int32{int32(len(l.locations) + 1), 1, 2},
	})
	return l.locations[len(l.locations)-1]
}

func (l *layout) arrange(s scope) {
	var owners map[string]*fieldProto
	if len(*s.messages) > 0 {
		owners = s.fieldsByType()
	}
	declared, inline := l.split(s, owners)
	marked := map[*messageProto]bool{}
	for _, message := range declared {
		if owner := owners[message.GetName()]; isGroup(owner) {
			owner.Type = descriptorpb.FieldDescriptorProto_TYPE_MESSAGE.Enum()
			marked[message] = l.groups != unmarkedGroups
		} else if isEntry(message) {
			makeEntryExplicit(message)
		}
	}
	fields := s.message.GetField()
	first := slices.IndexFunc(fields, func(field *fieldProto) bool { return inline[field] })
	if first >= 0 && inOneof(fields[first]) {
		first = slices.IndexFunc(fields, inOneof)
	}
	placeDeclared := func() {
		for i, message := range declared {
			if location := l.place(s.path, i); marked[message] {
				location.LeadingComments = new(" " + groupMark + "\n")
			}
		}
	}
	for i := range fields {
		if i == first {
			placeDeclared()
		}
		l.place(append(slices.Clone(s.path[:len(s.path)-1]), messageFields), i)
	}
	if first < 0 && len(marked) > 0 {
		placeDeclared()
	}
}

// split moves the messages that the text must declare to the front and returns them. It also returns the fields that
// imply the other messages. A map entry needs a declaration only to keep the index of a later message.
func (l *layout) split(s scope, owners map[string]*fieldProto) (declared []*messageProto, inline map[*fieldProto]bool) {
	var implied []*messageProto
	inline = map[*fieldProto]bool{}
	for _, message := range slices.Backward(*s.messages) {
		owner, entry := owners[message.GetName()], isEntry(message)
		needsNoIndex := len(declared) == 0 && (entry || isGroup(owner) && l.groups == inlineGroups)
		switch {
		case !l.implicit[s.nameOf(message)] && !needsNoIndex && !(entry && l.normalize):
			declared = append(declared, message)
		case owner != nil:
			implied, inline[owner] = append(implied, message), true
		}
	}
	slices.Reverse(declared)
	*s.messages = slices.Concat(declared, implied)
	return declared, inline
}

// makeEntryExplicit makes the printer treat a map entry as an ordinary message that has the option map_entry.
func makeEntryExplicit(entry *messageProto) {
	entry.Options.MapEntry = nil
	name := &descriptorpb.UninterpretedOption_NamePart{NamePart: new("map_entry"), IsExtension: new(false)}
	entry.Options.UninterpretedOption = []*descriptorpb.UninterpretedOption{{
		Name:            []*descriptorpb.UninterpretedOption_NamePart{name},
		IdentifierValue: new("true"),
	}}
}
