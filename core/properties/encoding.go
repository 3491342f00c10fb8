package properties

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Decode returns the text of a file in the encodings that editors write: UTF-8, with a byte-order mark or without, and UTF-16 with one. As in Java, bytes that are no UTF-8 are
// ISO 8859-1, whose numbers are Unicode's.
func Decode(file []byte) (string, error) {
	text := string(file)
	switch {
	case strings.HasPrefix(text, "\xff\xfe\x00\x00"), strings.HasPrefix(text, "\x00\x00\xfe\xff"):
		return "", errors.New("the file is encoded in UTF-32: save it as UTF-8")
	case strings.HasPrefix(text, "\xff\xfe"):
		return wide(file[2:], binary.LittleEndian)
	case strings.HasPrefix(text, "\xfe\xff"):
		return wide(file[2:], binary.BigEndian)
	}
	text = strings.TrimPrefix(text, "\ufeff")
	if strings.Contains(text, "\x00") {
		return "", errors.New("the file contains NUL bytes, so it is binary or UTF-16 without a byte-order mark: " +
			"save it as UTF-8")
	}
	if i := strings.IndexFunc(text, func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\n\f\r", r) }); i >= 0 {
		return "", fmt.Errorf("the file is not a text file: line %d contains the control byte %#x", 1+
			strings.Count(text[:i], "\n"), text[i])
	}
	if utf8.ValidString(text) {
		return text, nil
	}
	var out strings.Builder
	for i := range len(text) {
		out.WriteRune(rune(text[i]))
	}
	return out.String(), nil
}

// wide reads UTF-16.
func wide(file []byte, order binary.ByteOrder) (string, error) {
	if len(file)%2 != 0 {
		return "", errors.New("the file is encoded in UTF-16 and ends in the middle of a character: save it as UTF-8")
	}
	units := make([]uint16, len(file)/2)
	for i := range units {
		units[i] = order.Uint16(file[2*i:])
	}
	return string(utf16.Decode(units)), nil
}
