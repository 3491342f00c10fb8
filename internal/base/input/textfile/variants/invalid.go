package variants

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// CheckInvalid tests the reader of a format with comments. The text must be valid, and contain the words COMMENT and
// SECRET. An invalid byte must do no harm in the first. In the second, it must cause an error with the file, the line
// and the fix, but without the value.
func CheckInvalid(t *testing.T, text string, read func(path string) error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "input")
	try := func(content string) error {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return read(path)
	}
	text = strings.ReplaceAll(text, "COMMENT", "K\xf6ln")
	if err := try(text); err != nil {
		t.Errorf("invalid byte in a comment: %v", err)
	}
	before, after, _ := strings.Cut(text, "SECRET")
	place := fmt.Sprintf("%s: line %d: ", path, 1+strings.Count(before, "\n"))
	got := fmt.Sprint(try(before + "hunter\xf6" + after))
	if !strings.Contains(got, place) || !strings.Contains(got, "as UTF-8") || strings.Contains(got, "hunter") {
		t.Errorf("invalid byte in a value: got %s, want %q and the fix", got, place)
	}
}
