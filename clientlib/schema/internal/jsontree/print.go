package jsontree

import (
	"fmt"
	"slices"
	"strings"

	"odradek/clientlib/schema/internal/walk"
)

// Printer prints compact JSON, with the escapes that Java registries write.
type Printer struct {
	SortKeys bool
	// Number rewrites number literals, if it is set.
	Number func(literal string) string
}

// Append appends a value.
func (p Printer) Append(dst []byte, v *Value) []byte {
	switch {
	case v.Kind == String:
		return AppendString(dst, v.Text)
	case v.Kind == Object:
		return append(p.AppendMembers(append(dst, '{'), v.Children), '}')
	case v.Kind == Array:
		dst = append(dst, '[')
		for _, element := range v.Children {
			dst = p.Append(AppendComma(dst), element)
		}
		return append(dst, ']')
	case v.Kind == Number && p.Number != nil:
		return append(dst, p.Number(v.Text)...)
	}
	return append(dst, v.Text...)
}

// AppendMembers appends members to an open object.
func (p Printer) AppendMembers(dst []byte, members []*Value) []byte {
	if p.SortKeys {
		members = slices.Clone(members)
		slices.SortFunc(members, func(a, b *Value) int { return strings.Compare(a.Key, b.Key) })
	}
	for _, member := range members {
		dst = p.Append(AppendKey(dst, member.Key), member)
	}
	return dst
}

// AppendComma appends a comma, unless the open array or object is empty.
func AppendComma(dst []byte) []byte {
	if last := dst[len(dst)-1]; last == '[' || last == '{' {
		return dst
	}
	return append(dst, ',')
}

// AppendKey starts a member of an open object.
func AppendKey(dst []byte, key string) []byte {
	return append(AppendString(AppendComma(dst), key), ':')
}

// AppendString appends UTF-8 text as a JSON string.
func AppendString(dst []byte, text string) []byte {
	dst = append(dst, '"')
	for _, c := range []byte(text) {
		if c >= ' ' && c != '"' && c != '\\' {
			dst = append(dst, c)
		} else if i := strings.IndexByte("\"\\\b\f\n\r\t", c); i >= 0 {
			dst = append(dst, '\\', `"\bfnrt`[i])
		} else {
			dst = fmt.Appendf(dst, `\u%04X`, c)
		}
	}
	return append(dst, '"')
}

// String describes the value for an error message.
func (v *Value) String() string {
	switch {
	case v == nil:
		return "nothing"
	case v.Kind == Object:
		return "an object"
	case v.Kind == Array:
		return "an array"
	case v.Kind == String:
		return string(AppendString(nil, walk.Clip(v.Text, 60)))
	}
	return walk.Clip(v.Text, 60)
}
