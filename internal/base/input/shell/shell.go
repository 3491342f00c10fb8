// Package shell formats command lines that a user can paste into a shell.
package shell

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Quote quotes a word for a command line, if necessary. It escapes characters that a page cannot show or that a
// terminal would interpret.
func Quote(text string) string {
	special := func(r rune) bool {
		return r >= utf8.RuneSelf ||
			!unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("._-/:=,@%+", r)
	}
	switch {
	case text != "" && text[0] != '=' && !strings.ContainsFunc(text, special): // zsh expands a leading =
		return text
	case !strings.ContainsFunc(text, unprintable):
		return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	}
	var out strings.Builder
	for _, b := range []byte(text) {
		if b < ' ' || b > '~' || strings.IndexByte(`\'!`, b) >= 0 {
			fmt.Fprintf(&out, `\%03o`, b)
		} else {
			out.WriteByte(b)
		}
	}
	return "$'" + out.String() + "'"
}

// Join quotes each word, and separates them with spaces.
func Join(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = Quote(word)
	}
	return strings.Join(quoted, " ")
}

func unprintable(r rune) bool { return r == utf8.RuneError || !unicode.IsPrint(r) }
