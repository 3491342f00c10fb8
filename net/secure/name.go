package secure

import (
	"encoding/asn1"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
)

// attributeKeywords holds the attributes that Java writes with a keyword. Java writes any other attribute as its OID,
// with the value in hexadecimal.
var attributeKeywords = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET", "2.5.4.10": "O", "2.5.4.11": "OU",
	"0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID",
}

type attribute struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

type attributes []attribute

// relativeSET is one relative distinguished name. The suffix of the type's name makes encoding/asn1 treat it as a SET.
type relativeSET attributes

// NameOf formats a certificate's subject as Java does, which is the form that Kafka ACLs use. Go's own format differs
// in order, keywords and escaping.
func NameOf(rawSubject []byte) (string, error) {
	var parts []relativeSET
	if rest, err := asn1.Unmarshal(rawSubject, &parts); err != nil || len(rest) > 0 {
		return "", fmt.Errorf("cannot parse the certificate's subject name: %w", err)
	}
	out := make([]string, 0, len(parts))
	for _, part := range slices.Backward(parts) {
		values := make([]string, 0, 1)
		for i := range part {
			values = append(values, part[i].text())
		}
		out = append(out, strings.Join(values, "+"))
	}
	return strings.Join(out, ","), nil
}

// textTags lists the ASN.1 string types.
var textTags = []int{asn1.TagUTF8String, asn1.TagPrintableString, asn1.TagT61String, asn1.TagIA5String, asn1.TagGeneralString, asn1.TagBMPString, 28}

func (a *attribute) text() string {
	oid := a.Type.String()
	keyword, ok := attributeKeywords[oid]
	if !ok {
		return oid + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	if a.Value.Class != asn1.ClassUniversal || !slices.Contains(textTags, a.Value.Tag) {
		return keyword + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	return keyword + "=" + escape(strings.ToValidUTF8(string(a.Value.Bytes), "\uFFFD"))
}

// escape escapes special characters and leading or trailing spaces with a backslash.
func escape(value string) string {
	var out []rune
	var blank []bool // for each output rune, whether it is an unescaped space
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
