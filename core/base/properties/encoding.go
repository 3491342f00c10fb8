package properties

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Decode converts a text file to UTF-8. It accepts UTF-8 with or without a byte-order mark, and UTF-16 with one. As in
// Java, a file that is not valid UTF-8 is read as ISO 8859-1.
func Decode(file []byte) (string, error) {
	text := string(file)
	switch {
	case strings.HasPrefix(text, "\xff\xfe\x00\x00"), strings.HasPrefix(text, "\x00\x00\xfe\xff"):
		return "", errors.New("the file is encoded in UTF-32: save it as UTF-8")
	case strings.HasPrefix(text, "\xff\xfe"):
		return decodeUTF16(file[2:], binary.LittleEndian)
	case strings.HasPrefix(text, "\xfe\xff"):
		return decodeUTF16(file[2:], binary.BigEndian)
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

// decodeUTF16 converts UTF-16 to UTF-8.
func decodeUTF16(file []byte, order binary.ByteOrder) (string, error) {
	if len(file)%2 != 0 {
		return "", errors.New("the file is encoded in UTF-16 and ends in the middle of a character: save it as UTF-8")
	}
	units := make([]uint16, len(file)/2)
	for i := range units {
		units[i] = order.Uint16(file[2*i:])
	}
	return string(utf16.Decode(units)), nil
}
