package properties

import (
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"
)

// Decode accepts the encodings that editors commonly save. For other encodings, the error names the problem.
func TestEncodings(t *testing.T) {
	const text = "broker.rack=Köln \U0001F9F5\n"
	units := append([]uint16{0xfeff}, utf16.Encode([]rune(text))...)
	var little, big []byte
	for _, u := range units {
		little, big = binary.LittleEndian.AppendUint16(little, u), binary.BigEndian.AppendUint16(big, u)
	}
	for name, file := range map[string]string{"UTF-8": text, "with a byte-order mark": "\ufeff" + text, "UTF-16, little end first": string(little), "big end first": string(big)} { // any order: each by itself
		if got, err := Decode([]byte(file)); err != nil || got != text {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	if got, err := Decode([]byte("broker.rack=K\xf6ln")); err != nil || got != "broker.rack=Köln" {
		t.Errorf("ISO 8859-1: %q, %v", got, err)
	}
	for file, want := range map[string]string{"\xff\xfe\x00\x00a\x00\x00\x00": "UTF-32",
		"a\x00=\x00": "UTF-16 without a byte-order mark", "\xff\xfea": "ends in the middle of a character",
		"a=b\n\x1f\x8b\x08": "not a text file: line 2"} { // any order: independent cases
		if _, err := Decode([]byte(file)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", file, err, want)
		}
	}
}
