package help

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestLongExamplesStayValidShell(t *testing.T) {
	long := "  run " + strings.Repeat("x", 88)
	for example, want := range map[string]string{
		"  run   # short":              "  run   # short",
		long + "   # the user's note":  "  # the user's note\n" + long,
		long + " -f '%k # not a note'": long + " \\\n    -f '%k # not a note'",
	} {
		if got := Examples(&cobra.Command{Example: example}); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	}
}

func TestParagraphsAreRefilled(t *testing.T) {
	full := strings.Repeat("x", Width)
	if got, want := wrapLines(full+" a\nb\n  code\n\nc\nd"), full+"\na b\n  code\n\nc\nd"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWrappingKeepsEveryWord(t *testing.T) {
	text := strings.Repeat("word ", 60)
	root := &cobra.Command{Use: "root", Long: text}
	root.AddCommand(&cobra.Command{Use: "sub", Short: text, Run: func(*cobra.Command, []string) {}})
	root.Flags().Bool("flag", false, text)
	Install(root)
	var out strings.Builder
	root.SetOut(&out)
	if err := root.Help(); err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(out.String(), "word"); n != 180 {
		t.Errorf("the help has %d of 180 words:\n%s", n, &out)
	}
	for line := range strings.SplitSeq(out.String(), "\n") {
		if len(line) > Width {
			t.Errorf("line has %d columns: %s", len(line), line)
		}
	}
}
