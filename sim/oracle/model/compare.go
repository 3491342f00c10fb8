package model

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// comparison compares two responses of any type, field by field.
type comparison struct {
	allowed map[string][]any // see view.allowed
	ordered []string         // see spec.ordered
}

// difference is one field that has a wrong value.
type difference struct {
	path, expected, actual string
	effect                 effect
}

// Difference returns an error that describes a field in which two responses differ, or nil.
func Difference(want, got kmsg.Response) error { return new(comparison).responses(want, got) }

// responses returns an error that describes the most important difference, or nil.
func (c *comparison) responses(want, got kmsg.Response) error {
	return report(c.structs("", reflect.ValueOf(want).Elem(), reflect.ValueOf(got).Elem()))
}

func (c *comparison) structs(path string, want, got reflect.Value) (found []difference) {
	for i := range want.NumField() {
		w, g := want.Field(i), got.Field(i)
		if (w.CanInt() || w.Kind() == reflect.String) && w.Equal(g) { // This is much cheaper than the general case.
			continue
		}
		name := want.Type().Field(i).Name
		others, relaxed := c.allowed[name]
		before := len(found)
		switch at := path + "." + name; {
		case relaxed && (others == nil || slices.Contains(others, g.Interface())):
		case reflect.DeepEqual(w.Interface(), g.Interface()):
		case relaxed:
			found = append(found, difference{at, "one of " + format(others), format(g.Interface()), effectOf(name, g)})
		case name == "ErrorMessage":
			found = append(found, messages(at, got.FieldByName("ErrorCode").Int() != 0, w, g)...)
		case w.Kind() == reflect.Struct && name != "UnknownTags":
			found = append(found, c.structs(at, w, g)...)
		case w.Kind() == reflect.Pointer && w.Elem().Kind() == reflect.Struct && !g.IsNil():
			found = append(found, c.structs(at, w.Elem(), g.Elem())...)
		case w.Kind() == reflect.Slice && w.Type().Elem().Kind() == reflect.Struct && w.Len()+g.Len() > 0:
			found = append(found, c.lists(at, slices.Contains(c.ordered, name), w, g)...)
		default:
			found = append(found, difference{at, format(w.Interface()), format(g.Interface()), effectOf(name, g)})
		}
		// In a Produce or Fetch response, Brokers only has the addresses for CurrentLeader.
		isHint := name == "Brokers" && (want.Type() == reflect.TypeFor[kmsg.FetchResponse]() ||
			want.Type() == reflect.TypeFor[kmsg.ProduceResponse]())
		for j := before; j < len(found) && (isHint || slices.Contains(advisoryFields, name)); j++ {
			found[j].effect = harmless
		}
	}
	return found
}

// effectOf classifies the wrong value of a field.
func effectOf(name string, got reflect.Value) effect {
	switch {
	case strings.HasSuffix(name, "ErrorCode") && proto.Retriable(errcode.Code(got.Int())):
		return retry
	case strings.HasSuffix(name, "ErrorCode"):
		return finalError
	case name == "RecordBatches" && got.Len() == 0:
		return harmless
	}
	return wrongValue
}

// messages compares error messages, whose wording is free. A result without an error has no message, and an error has
// one if the model has one.
func messages(path string, failed bool, want, got reflect.Value) []difference {
	switch has := !got.IsNil() && got.Elem().Len() > 0; {
	case has && !failed:
		return []difference{{path, "no message", format(got.Interface()), harmless}}
	case !has && !want.IsNil():
		return []difference{{path, "a message such as " + format(want.Interface()), format(got.Interface()), harmless}}
	}
	return nil
}

// lists compares arrays of structs. It sets equal entries aside, and compares the first remaining expected entry with
// the most similar actual one. Paths have the index in the actual response.
func (c *comparison) lists(path string, ordered bool, want, got reflect.Value) (found []difference) {
	var missing, extra []int
	for j := range got.Len() {
		extra = append(extra, j)
	}
	entries := func(i, j int) []difference {
		return c.structs(fmt.Sprintf("%s[%d]", path, j), want.Index(i), got.Index(j))
	}
	for i := range want.Len() {
		equal := func(j int) bool { return (!ordered || i == j) && len(entries(i, j)) == 0 }
		if at := slices.IndexFunc(extra, equal); at >= 0 {
			extra = slices.Delete(extra, at, at+1)
		} else {
			missing = append(missing, i)
		}
	}
	switch {
	case len(missing) > len(extra):
		return []difference{{path + "[]", format(want.Index(missing[0]).Interface()), "missing", wrongValue}}
	case len(missing) < len(extra):
		return []difference{{fmt.Sprintf("%s[%d]", path, extra[0]), "no such entry",
			format(got.Index(extra[0]).Interface()), wrongValue}}
	case len(missing) > 0 && ordered:
		return entries(missing[0], missing[0])
	}
	for _, j := range extra {
		if other := entries(missing[0], j); found == nil || len(other) < len(found) {
			found = other
		}
	}
	return found
}
