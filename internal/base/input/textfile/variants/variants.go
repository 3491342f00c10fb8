// Package variants encodes text for tests, in the ways that editors and shells save it.
package variants

import (
	"encoding/binary"
	"strings"
	"unicode/utf16"
)

// Of returns the encodings of a text that has LF line endings, by name.
func Of(text string) map[string]string {
	crlf := strings.ReplaceAll(text, "\n", "\r\n")
	return map[string]string{
		"UTF-8":                text,
		"UTF-8, CRLF":          crlf,
		"UTF-8 with BOM, CRLF": "\ufeff" + crlf,
		"UTF-16LE, CRLF":       encodeUTF16(crlf, binary.LittleEndian),
		"UTF-16BE":             encodeUTF16(text, binary.BigEndian),
	}
}

func encodeUTF16(text string, order binary.AppendByteOrder) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		out = order.AppendUint16(out, unit)
	}
	return string(out)
}
