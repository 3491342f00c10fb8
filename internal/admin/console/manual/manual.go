// Package manual renders the Markdown pages of the manual as HTML for the console.
package manual

import (
	"bytes"
	"html/template"
	"io/fs"
	"net/url"
	"path"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"
)

// Page is a rendered page.
type Page struct {
	Title    string
	HTML     template.HTML
	Headings map[string]string // text of each heading, by anchor
}

// Render converts the Markdown file name in files to HTML, and drops any raw HTML in it. Relative links are
// unchanged, so the caller must serve the files under their own paths. A link to a file that is not in files
// becomes plain text.
func Render(files fs.FS, name string) (*Page, error) {
	source, err := fs.ReadFile(files, name)
	if err != nil {
		return nil, err
	}
	// The default cell alignment uses style attributes, which the console's content security policy blocks.
	markdown := goldmark.New(goldmark.WithExtensions(
		extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))))
	document := markdown.Parser().Parse(text.NewReader(source))
	page := &Page{Headings: map[string]string{}}
	for _, node := range descendants(document) {
		switch node := node.(type) {
		case *ast.Heading:
			node.SetAttributeString("id", page.addHeading(plainText(node, source)))
		case *ast.Link:
			unlinkIfMissing(files, name, node, string(node.Destination))
		case *ast.Image:
			unlinkIfMissing(files, name, node, string(node.Destination))
		}
	}
	var out bytes.Buffer
	if err := markdown.Renderer().Render(&out, source, document); err != nil {
		return nil, err
	}
	page.HTML = template.HTML(out.String())
	return page, nil
}

var notInAnchor = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`[^\p{L}\p{N} _-]`)
})

// addHeading returns the anchor of a heading. It follows GitHub's rules, which the links in the manual assume.
func (p *Page) addHeading(title string) string {
	if p.Title == "" {
		p.Title = title
	}
	base := strings.ReplaceAll(notInAnchor().ReplaceAllString(strings.ToLower(title), ""), " ", "-")
	anchor := base
	for n := 1; p.Headings[anchor] != ""; n++ {
		anchor = base + "-" + strconv.Itoa(n)
	}
	p.Headings[anchor] = title
	return anchor
}

// unlinkIfMissing replaces a link or an image on the page from with its text, if its target is not in files. The
// target's path in the source tree follows the text.
func unlinkIfMissing(files fs.FS, from string, link ast.Node, destination string) {
	u, err := url.Parse(destination)
	if err != nil || u.IsAbs() || u.Path == "" {
		return
	}
	target := path.Join(path.Dir(from), u.Path)
	if info, err := fs.Stat(files, target); err == nil && !info.IsDir() {
		return
	}
	parent := link.Parent()
	for link.HasChildren() {
		parent.InsertBefore(parent, link, link.FirstChild())
	}
	parent.ReplaceChild(parent, link, ast.NewString([]byte(" ("+path.Join("docs", target)+" in the source tree)")))
}

func descendants(node ast.Node) (all []ast.Node) {
	for child := node.FirstChild(); child != nil; child = child.NextSibling() {
		all = append(append(all, child), descendants(child)...)
	}
	return all
}

func plainText(node ast.Node, source []byte) string {
	var b strings.Builder
	for _, child := range descendants(node) {
		if t, ok := child.(*ast.Text); ok {
			b.Write(t.Value(source))
		}
	}
	return b.String()
}
