package golden

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// Page fails the test if a generated page does not have the wanted text. With -rewrite, it writes the page instead.
func Page(t *testing.T, path, want string) {
	t.Helper()
	if *rewrite {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Errorf("%s is stale; run scripts/generate: %s", path, firstDifference(want, string(got)))
	}
}

// codeWord matches what a plain text cannot mark as code: URLs, names with dots, underscores or slashes,
// assignments, flags, and * as a value.
var codeWord = regexp.MustCompile(`([\w.]+=)?\b\w+://([^\s()]*[^\s().,;:])?|` +
	`--[a-z][a-z-]*|(/|__)?\b[A-Za-z]\w*([._/=]+[\w*-]+)+|\B/[a-z]+|\b__\w+|\*`)

// Cell formats plain text as a cell of a Markdown table. Code spans in the text stay as they are.
func Cell(text string) string {
	parts := strings.Split(text, "`")
	for i := 0; i < len(parts); i += 2 {
		parts[i] = codeWord.ReplaceAllString(parts[i], "`$0`")
	}
	return strings.ReplaceAll(strings.Join(parts, "`"), "|", `\|`)
}
