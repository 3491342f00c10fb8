package secure

import (
	"encoding/asn1"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
)

// words are the attributes of a name that Java writes with a word; any other is its number, with its value in hexadecimal.
var words = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET", "2.5.4.10": "O", "2.5.4.11": "OU",
	"0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID",
}

type attribute struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

type attributes []attribute

// relativeSET is one part of a name. By the end of its own name encoding/asn1 knows that it is a SET.
type relativeSET attributes

// NameOf writes the subject of a certificate as Java does, and so Kafka's ACLs: Go's own text of it differs in order, words and escapes.
func NameOf(rawSubject []byte) (string, error) {
	var parts []relativeSET
	if rest, err := asn1.Unmarshal(rawSubject, &parts); err != nil || len(rest) > 0 {
		return "", fmt.Errorf("cannot parse the certificate's subject name: %w", err)
	}
	out := make([]string, 0, len(parts))
	for _, part := range slices.Backward(parts) {
		several := make([]string, 0, 1)
		for i := range part {
			several = append(several, part[i].text())
		}
		out = append(out, strings.Join(several, "+"))
	}
	return strings.Join(out, ","), nil
}

// textTags are the kinds of values that are text.
var textTags = []int{asn1.TagUTF8String, asn1.TagPrintableString, asn1.TagT61String, asn1.TagIA5String, asn1.TagGeneralString, asn1.TagBMPString, 28}

func (a *attribute) text() string {
	number := a.Type.String()
	word, ok := words[number]
	if !ok {
		return number + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	if a.Value.Class != asn1.ClassUniversal || !slices.Contains(textTags, a.Value.Tag) {
		return word + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	return word + "=" + escape(strings.ToValidUTF8(string(a.Value.Bytes), "\uFFFD"))
}

// escape puts a backslash before what has a meaning in a name, and before blanks around it.
func escape(value string) string {
	var out []rune
	var blank []bool // a blank that was not written with a backslash
	for _, r := range value {
		switch {
		case strings.ContainsRune(`,=+<>#;"\`, r):
			out, blank = append(out, '\\', r), append(blank, false, false)
		case r == 0:
			out, blank = append(out, '\\', '0', '0'), append(blank, false, false, false)
		default:
			out, blank = append(out, r), append(blank, r == ' ' || r == '\r')
		}
	}
	first := slices.Index(blank, false)
	last := len(blank) - 1
	for last >= 0 && blank[last] {
		last--
	}
	var b strings.Builder
	for i, r := range out {
		if first < 0 || i < first || i > last {
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return b.String()
}
