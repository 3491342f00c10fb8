package jsontree

import (
	"fmt"
	"strconv"
	"unicode"
	"unicode/utf16"
)

// ParseValue parses a value that a user wants to store. Unlike Parse, it rejects JSON that has no single meaning: an
// object that repeats a key, and a string with half of a surrogate pair.
func ParseValue(text []byte) (*Value, error) {
	if err := Check(text, false); err != nil {
		return nil, err
	}
	p := parser{rest: string(text)}
	if escape := loneSurrogate(p.rest); escape != "" {
		return nil, fmt.Errorf("invalid JSON: %s is half of a surrogate pair, and not a character", escape)
	}
	value := p.value()
	if p.repeated != nil {
		return nil, fmt.Errorf("invalid JSON: the key %.100q appears twice in one object", p.repeated.Key)
	}
	return value, nil
}

// loneSurrogate returns the first escape in valid JSON that stands for no character, or "".
func loneSurrogate(text string) string {
	const size = len(`\u0000`)
	unit := func(at int) rune {
		if at+size > len(text) || text[at:at+2] != `\u` {
			return 0
		}
		number, _ := strconv.ParseUint(text[at+2:at+size], 16, 16)
		return rune(number)
	}
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' {
			continue
		}
		if first := unit(i); utf16.IsSurrogate(first) {
			if utf16.DecodeRune(first, unit(i+size)) == unicode.ReplacementChar {
				return text[i : i+size]
			}
			i += size
		}
		i++
	}
	return ""
}
