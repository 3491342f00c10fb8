package contract

import (
	"strconv"
	"testing"

	"pgregory.net/rapid"
)

// Strings that take the fast path are quoted like all others.
func TestQuotedMatchesStrconv(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.OneOf(rapid.String(), rapid.StringMatching(`[ -~]{0,20}`)).Draw(t, "text")
		var l line
		l.quoted("client", text)
		if want := " client=" + strconv.Quote(text); string(l) != want {
			t.Errorf("%q is printed as %s, want %s", text, l, want)
		}
	})
}
