package manual

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestRender(t *testing.T) {
	files := fstest.MapFS{"b/other.md": {}}
	for source, want := range map[string]string{
		"## Set `log.dirs`, user_name":   `<h2 id="set-logdirs-user_name">`,
		"## Steps\n## Steps":             `<h2 id="steps-1">`,
		"[there](../b/other.md#x)":       `<a href="../b/other.md#x">there</a>`,
		"[site](https://example.org/a)":  `<a href="https://example.org/a">site</a>`,
		"[the *guide*](../../README.md)": "<p>the <em>guide</em> (README.md in the source tree)</p>",
		"![plot](p.svg)":                 "<p>plot (docs/a/p.svg in the source tree)</p>",
		"[directory](../b/)":             "<p>directory (docs/b in the source tree)</p>",
		"| n |\n|--:|\n| 1 |":            `<td align="right">1</td>`,
		"<script>alert(1)</script>":      "<!-- raw HTML omitted -->",
		"[x](javascript:alert(1))":       `<a href="">x</a>`,
	} {
		files["a/page.md"] = &fstest.MapFile{Data: []byte(source)}
		page, err := Render(files, "a/page.md")
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(page.HTML), want) {
			t.Errorf("%q: got %q, want it to contain %q", source, page.HTML, want)
		}
	}
}
