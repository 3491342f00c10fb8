package table

import (
	"strings"
	"testing"

	"github.com/charmbracelet/lipgloss"
)

// TestFitted: one long name makes no line wrap, and what is short stays as it is.
func TestFitted(t *testing.T) {
	long := "events." + strings.Repeat("part.", 30) + "dead-letters"
	headings := []string{"NAME", "PARTITIONS", "OWNER"}
	lines := [][]string{{long, "6", "日本語日本語日本語日本語日本語"}, {"orders", "12", "me"}}
	out, cut := Fit(60, headings, lines)
	if !cut || !strings.HasPrefix(out[0][0], "events.") || !strings.HasSuffix(out[0][0], "letters") ||
		!strings.Contains(out[0][0], "…") {
		t.Errorf("cut to %q", out[0])
	}
	if out[1][0] != "orders" || lines[0][0] != long {
		t.Errorf("changed: %q, %q", out[1], lines[0])
	}
	if drawn := Render(lipgloss.DefaultRenderer(), headings, out); lipgloss.Width(drawn) > 60 {
		t.Errorf("%d characters wide:\n%s", lipgloss.Width(drawn), drawn)
	}
	for _, width := range []int{0, 1000} {
		if out, cut := Fit(width, headings, lines); cut || out[0][0] != long {
			t.Errorf("width %d cuts to %q", width, out)
		}
	}
	if out, _ := Fit(10, headings, lines); lipgloss.Width(out[0][0]) != columnLeast {
		t.Errorf("a terminal of 10 characters leaves %q", out[0][0])
	}
}
