package table

import (
	"strings"
	"testing"

	"github.com/charmbracelet/lipgloss"
)

// TestFitted checks that Fit shortens long cells so that no line wraps, and leaves short cells unchanged.
func TestFitted(t *testing.T) {
	long := "events." + strings.Repeat("part.", 30) + "dead-letters"
	headings := []string{"NAME", "PARTITIONS", "OWNER"}
	lines := [][]string{{long, "6", "日本語日本語日本語日本語日本語"}, {"orders", "12", "me"}}
	out, shortened := Fit(60, headings, lines)
	if !shortened || !strings.HasPrefix(out[0][0], "events.") || !strings.HasSuffix(out[0][0], "letters") ||
		!strings.Contains(out[0][0], "…") {
		t.Errorf("the long row became %q", out[0])
	}
	if out[1][0] != "orders" || lines[0][0] != long {
		t.Errorf("changed: %q, %q", out[1], lines[0])
	}
	if rendered := Render(lipgloss.DefaultRenderer(), headings, out); lipgloss.Width(rendered) > 60 {
		t.Errorf("%d characters wide:\n%s", lipgloss.Width(rendered), rendered)
	}
	for _, width := range []int{0, 1000} {
		if out, shortened := Fit(width, headings, lines); shortened || out[0][0] != long {
			t.Errorf("width %d shortened the rows to %q", width, out)
		}
	}
	if out, _ := Fit(10, headings, lines); lipgloss.Width(out[0][0]) != minColumnWidth {
		t.Errorf("a 10-column terminal leaves %q", out[0][0])
	}
}
