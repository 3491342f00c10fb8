package label

import (
	"testing"
	"unicode/utf8"
)

func TestEscape(t *testing.T) {
	for value, want := range map[string]string{
		"": "", `C:\Käfka "100%"`: `C:\Käfka "100%"`, "K\xe4fka": "K\uFFFDE4fka", "\uFFFD": "\uFFFDEF\uFFFDBF\uFFFDBD",
	} {
		if got := Escape(value); got != want {
			t.Errorf("Escape(%q) = %q, want %q", value, got, want)
		}
	}
}

// The alphabet has the bytes of U+FFFD and of the escaped form of \xe4, so values can imitate escapes.
func TestEscapeKeepsValuesDistinct(t *testing.T) {
	const alphabet = "\xef\xbf\xbd\xe4E4"
	seen := map[string]string{}
	var extend func(value string)
	extend = func(value string) {
		escaped := Escape(value)
		if other, ok := seen[escaped]; ok || !utf8.ValidString(escaped) {
			t.Fatalf("Escape(%q) = %q, which is invalid or equals Escape(%q)", value, escaped, other)
		}
		seen[escaped] = value
		for i := 0; i < len(alphabet) && len(value) < 6; i++ {
			extend(value + alphabet[i:i+1])
		}
	}
	extend("")
}
