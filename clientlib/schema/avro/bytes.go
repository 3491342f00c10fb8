package avro

import (
	"encoding/hex"
	"strings"
	"unicode"

	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
)

// bytesValue converts a JSON value to the Avro type bytes or fixed. Each character of a string represents one byte.
func bytesValue(n *node, v *jsontree.Value, inDefault bool, at *walk.Path) ([]byte, *mismatch) {
	if v.Is(jsontree.Number) {
		return n.decimalBytes(n.logical.parseDecimal(v.Text), v, at)
	}
	switch name := n.logical.name; {
	case name == "uuid":
		if id, ok := parseUUID(v.Text); ok {
			return id, nil
		} else if printableASCII(v.Text) {
			return nil, notUUID(v, at)
		}
	case inDefault && v.Text != "" && !strings.ContainsAny(v.Text, "0123456789"):
		// Accept a default without digits as raw bytes. Tools encode the decimal 1.00 as "d", and all consumers decode
		// it that way. In contrast, "0" and "" are usually written by a person who means zero.
	case name == "decimal" && looksLikeText(v.Text):
		return nil, mismatchf(at, "write the decimal %s as a number, without quotes", v)
	case name == opaque && looksLikeText(v.Text):
		return nil, mismatchf(at, `%s looks like text, but this logical type accepts only its encoded bytes, `+
			`from \u0000 to \u00ff`, v)
	}
	data := make([]byte, 0, len(v.Text))
	for _, r := range v.Text {
		if r > 0xff {
			return nil, mismatchf(at, `%q is not a byte; write bytes as \u0000 to \u00ff`, r)
		}
		data = append(data, byte(r))
	}
	if n.kind == kindFixed && len(data) != n.size {
		return nil, mismatchf(at, "expected %d bytes, but found %d", n.size, len(data))
	}
	if n.logical.decimal() {
		return n.decimalBytes(unscaledValue(data), v, at)
	}
	return data, nil
}

// looksLikeText reports whether a string was probably meant as text, such as "12", "£5", "½" or "n/a". Interpreting its
// characters as bytes would produce an unrelated value.
func looksLikeText(text string) bool {
	control := func(r rune) bool { return unicode.IsControl(r) && r != '\t' && r != '\n' && r != '\r' }
	return printableASCII(text) || strings.ContainsFunc(text, unicode.IsNumber) && !strings.ContainsFunc(text, control)
}

func printableASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' })
}

func parseUUID(text string) ([]byte, bool) {
	if len(text) != 36 || text[8] != '-' || text[13] != '-' || text[18] != '-' || text[23] != '-' {
		return nil, false
	}
	id, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	return id, err == nil && len(id) == 16
}

func notUUID(v *jsontree.Value, at *walk.Path) *mismatch {
	return mismatchf(at, `%s is not a UUID, such as "123e4567-e89b-12d3-a456-426614174000"`, v)
}
