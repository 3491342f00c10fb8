package console

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
)

// confirmPage asks for confirmation before a destructive change. Its form repeats the request, and adds the field
// "confirmed".
type confirmPage struct {
	Title    string
	Effect   string
	Items    []string // what the change applies to
	Warnings []string
	Name     string // the name that the user must type; empty if a click is enough
	Password bool   // the form asks for a new password
	Button   string
	Cancel   string // the URL of the previous page

	Action string
	Fields url.Values
	Wrong  string
}

// confirmed reports whether the request confirms the change. If not, it renders the confirmation page. The page repeats
// only the given form fields, so that it never contains a password. It asks again if the items or warnings have changed
// since the user saw them.
func (c *Console) confirmed(w http.ResponseWriter, r *http.Request, s *session, p *confirmPage, fields ...string) bool {
	typed, status := r.FormValue("typed"), http.StatusOK
	seen := fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q", p.Items, p.Warnings)))
	switch {
	case r.Form.Has("seen") && r.FormValue("seen") != seen:
		attemptOf(r).awaitsConfirmation, status = true, http.StatusConflict
		p.Wrong = "the effect of this change is different from the one that you confirmed: review it again"
	// A new warning may now require the name.
	case r.FormValue("confirmed") == "" || p.Name != "" && !r.Form.Has("typed"):
		attemptOf(r).awaitsConfirmation = true
	case p.Name != "" && typed != p.Name:
		p.Wrong = fmt.Sprintf("nothing was changed: you typed %q, but the name is %q", typed, p.Name)
		status = http.StatusBadRequest
	case p.Wrong != "":
		status = http.StatusBadRequest
	default:
		return true
	}
	if status == http.StatusOK {
		p.Wrong = ""
	}
	p.Action, p.Fields = r.URL.Path, url.Values{"seen": {seen}}
	for _, name := range fields {
		p.Fields[name] = r.Form[name]
	}
	c.render(w, r, s, status, "confirm", p.Title, p)
	return false
}
