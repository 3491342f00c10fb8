package jsonschema

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode/utf16"
)

// The white space of ECMA-262, and all other characters. Go's \s has only five characters.
const (
	spaces    = `\t-\r \xa0\x{1680}\x{2000}-\x{200a}\x{2028}\x{2029}\x{202f}\x{205f}\x{3000}\x{feff}`
	nonSpaces = `\x00-\x08\x0e-\x1f!-\x9f\xa1-\x{167f}\x{1681}-\x{1fff}\x{200b}-\x{2027}\x{202a}-\x{202e}` +
		`\x{2030}-\x{205e}\x{2060}-\x{2fff}\x{3001}-\x{fefe}\x{ff00}-\x{10ffff}`
)

// patternTokens matches each escape sequence, so that an escaped backslash does not start another.
var patternTokens = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)\\u[dD][89abAB][[:xdigit:]]{2}\\u[dD][c-fC-F][[:xdigit:]]{2}|\\u[[:xdigit:]]{4}|` +
		`\\u\{|\\c[a-zA-Z]|\\.|\[:\^?[a-z]+:\]|\[\^?\]|[.\[\]]`)
})

// translatePattern rewrites the parts of an ECMA-262 regular expression that Go lacks or reads differently.
func translatePattern(text string) string {
	inClass, dotAll := false, strings.HasPrefix(text, "(?s)")
	class := func(ranges string) string {
		if inClass {
			return ranges
		}
		return "[" + ranges + "]"
	}
	return patternTokens().ReplaceAllStringFunc(text, func(token string) string {
		switch {
		case token == `\s`:
			return class(spaces)
		case token == `\S`:
			return class(nonSpaces)
		case token == `\b` && inClass:
			return `\x08`
		case token[0] == '\\':
			return translateEscape(token)
		case token == "." && !inClass && !dotAll:
			return `[^\n\r\x{2028}\x{2029}]`
		case token == "[^]" && !inClass:
			return `(?s:.)`
		case token == "[]" && !inClass:
			return `[^\x00-\x{10ffff}]`
		case token == "[":
			inClass = true
		case token == "]" || token == "[]" || token == "[^]":
			inClass = false
		}
		return token
	})
}

func translateEscape(escape string) string {
	unit := func(at int) rune {
		number, _ := strconv.ParseUint(escape[at+2:at+6], 16, 16)
		return rune(number)
	}
	switch {
	case escape == `\u{`:
		return `\x{`
	case escape[1] == 'c' && len(escape) == len(`\cA`):
		return fmt.Sprintf(`\x{%x}`, escape[2]%32)
	case escape[1] == 'u' && len(escape) == len(`\ud83d\ude00`):
		return fmt.Sprintf(`\x{%x}`, utf16.DecodeRune(unit(0), unit(6)))
	case escape[1] == 'u' && len(escape) == len(`\u0000`):
		return fmt.Sprintf(`\x{%x}`, unit(0))
	}
	return escape
}
