package access

import (
	"slices"
	"strings"
	"unicode"
)

// maxPatternBytes limits the part of a client ID that identifies an application.
const maxPatternBytes = 100

// ClientPattern replaces the words of a client ID that look generated with an asterisk. The instances of an application
// often differ in such words: for example, the default ID of a Java consumer contains its group ID and a counter. The
// result is never empty.
func ClientPattern(id string) string {
	isSeparator := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	words := strings.FieldsFunc(id[:min(len(id), maxPatternBytes)], isSeparator)
	for i, word := range words {
		if strings.ContainsFunc(word, unicode.IsDigit) || strings.Trim(word, "abcdefABCDEF") == "" {
			words[i] = "*"
		}
	}
	if len(words) == 0 {
		return `""`
	}
	return strings.Clone(strings.Join(slices.Compact(words), "-")) // a single word would alias the request
}
