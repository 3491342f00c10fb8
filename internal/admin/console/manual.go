package console

import (
	"io/fs"
	"net/http"
	"path"
	"strings"
	"sync"

	"odradek/docs"
	"odradek/internal/admin/console/manual"
)

// manualRoot makes the URL of each page equal to its path in the source tree, which is how messages refer to it.
const manualRoot = "/docs/"

func inManual(urlPath string) bool { return strings.HasPrefix(urlPath, manualRoot) }

// renderedPages caches a *manual.Page for each embedded file that has been requested.
var renderedPages sync.Map

func manualPage(name string) (*manual.Page, error) {
	if page, ok := renderedPages.Load(name); ok {
		return page.(*manual.Page), nil
	}
	page, err := manual.Render(docs.Files, name)
	if err == nil {
		renderedPages.Store(name, page)
	}
	return page, err
}

// manual serves a page or a picture of the embedded manual.
func (c *Console) manual(w http.ResponseWriter, r *http.Request, s *session) error {
	name := strings.TrimPrefix(r.URL.Path, manualRoot)
	if name == "" {
		name = "README.md"
	}
	if info, err := fs.Stat(docs.Files, name); err != nil || info.IsDir() {
		return &httpError{http.StatusNotFound, "the manual has no page named " + name}
	}
	if path.Ext(name) != ".md" {
		http.ServeFileFS(w, r, docs.Files, name)
		return nil
	}
	page, err := manualPage(name)
	if err != nil {
		return err
	}
	return c.show(w, r, s, "manual", page.Title, page)
}
