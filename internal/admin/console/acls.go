package console

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/security/access"
	"odradek/internal/admin/aclcheck"
	"odradek/internal/admin/validate"
)

// aclTable is a list of ACLs on a page.
type aclTable struct {
	editing
	Rows []aclRow
}

type aclRow struct{ clientlib.ACL }

// Denies reports whether the ACL is a DENY.
func (a aclRow) Denies() bool { return a.Permission == kmsg.ACLPermissionTypeDeny }

// Prefixed reports whether the ACL applies to all names that start with its name.
func (a aclRow) Prefixed() bool { return a.Pattern == kmsg.ACLResourcePatternTypePrefixed }

// OperationName returns Kafka's name of the ACL's operation.
func (a aclRow) OperationName() string { return operationName(a.Operation) }

// Link returns the URL of the principal's page, or of its ACLs if it is not one user.
func (a aclRow) Link() string {
	if user, ok := strings.CutPrefix(a.Principal, "User:"); ok && user != "*" {
		return userURL(user)
	}
	return "/acls?principal=" + url.QueryEscape(a.Principal)
}

func (a aclRow) String() string {
	return fmt.Sprintf("%s %s %s on %s %s %s from host %s", a.Permission, quoteIfAmbiguous(a.Principal),
		a.OperationName(),
		a.Pattern, a.Type, quoteIfAmbiguous(a.Name), quoteIfAmbiguous(a.Host))
}

// aclRows returns the matching ACLs in the order of odradek acl list, without the stored group memberships.
func aclRows(acls []clientlib.ACL, matches func(aclRow) bool) (rows []aclRow) {
	for _, a := range acls {
		if _, _, member := a.Membership(); !member && matches(aclRow{a}) {
			rows = append(rows, aclRow{a})
		}
	}
	slices.SortFunc(rows, func(a, b aclRow) int {
		return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Pattern, b.Pattern),
			cmp.Compare(a.Principal, b.Principal), cmp.Compare(a.Permission, b.Permission),
			cmp.Compare(a.Operation, b.Operation), cmp.Compare(a.Host, b.Host))
	})
	return rows
}

type aclsPage struct {
	aclChoices
	aclTable
	paging
	Enabled                 bool // the cluster has an authorizer
	Search, Principal, Kind string

	Form  url.Values // the fields of a rejected form
	Wrong string
}

func (p *aclsPage) command() command { return odradek("acl list").withValue("--user", p.Principal) }

// Selected reports whether a field of the rejected form had a value.
func (p *aclsPage) Selected(name, value string) bool { return slices.Contains(p.Form[name], value) }

func (c *Console) acls(w http.ResponseWriter, r *http.Request, s *session) error {
	return c.showACLs(w, r, s, http.StatusOK,
		&aclsPage{Form: url.Values{"principal": {r.URL.Query().Get("principal")}}})
}

func (c *Console) showACLs(w http.ResponseWriter, r *http.Request, s *session, status int, page *aclsPage) error {
	all, enabled, err := s.allACLs(r.Context())
	if err != nil {
		return err
	}
	q := r.URL.Query()
	page.Enabled, page.Search, page.Principal, page.Kind = enabled, field(q, "q"), q.Get("principal"), q.Get("type")
	words := strings.Fields(page.Search)
	page.Rows, page.paging = paginate(r, aclRows(all, func(a aclRow) bool {
		text := strings.Join([]string{a.Principal, a.Permission.String(), a.OperationName(), a.Name, a.Host}, " ")
		return cmp.Or(page.Principal, a.Principal) == a.Principal &&
			cmp.Or(page.Kind, a.Type.String()) == a.Type.String() &&
			!slices.ContainsFunc(words, func(word string) bool { return !containsFold(text, word) })
	}))
	page.editing = c.mayEdit(r.Context(), s, kmsg.ACLOperationAlter)
	c.render(w, r, s, status, "acls", "ACLs", page)
	return nil
}

func (c *Console) createACLs(w http.ResponseWriter, r *http.Request, s *session) error {
	added, err := parseNewACLs(r.Form)
	if err != nil {
		return c.showACLs(w, r, s, http.StatusBadRequest, &aclsPage{Form: r.Form, Wrong: err.Error()})
	}
	before, _, err := s.allACLs(r.Context())
	if err != nil {
		return err
	}
	first := aclRow{added[0]}
	ask := &confirmPage{Title: "Create ACLs for " + first.Principal, Button: "Create", Cancel: "/acls",
		Effect: "The ACLs take effect at once, also for connected clients."}
	if err := s.addSideEffects(r.Context(), ask, before, added, nil); err != nil {
		return err
	}
	checker, _ := aclcheck.New(before, &access.Settings{}) // only for the stored groups
	ask.Warnings = append(ask.Warnings, validate.ACLWarnings(added[0], checker)...)
	for _, a := range added {
		ask.Items = append(ask.Items, aclRow{a}.String())
	}
	if first.Denies() {
		ask.Effect += " A DENY takes precedence over every ALLOW."
	}
	if (first.Denies() || ask.Warnings != nil) && !c.confirmed(w, r, s, ask, aclFields...) {
		return nil
	}
	if err := s.admin().CreateACLs(r.Context(), added...); err != nil {
		return err
	}
	s.awaitACL(r, added[len(added)-1], true)
	return redirectAfterChange(w, r, "/acls", "acls-created", "principal", first.Principal)
}

func (s *session) awaitACL(r *http.Request, a clientlib.ACL, exists bool) {
	awaitVisible(r, func(ctx context.Context) (bool, error) {
		found, err := s.admin().ACLs(ctx, clientlib.ACLFilter(a))
		return len(found) > 0 == exists, err
	})
}

// deleteACL deletes exactly one ACL.
func (c *Console) deleteACL(w http.ResponseWriter, r *http.Request, s *session) error {
	a := aclOf(r.Form)
	before, _, err := s.allACLs(r.Context())
	if err != nil {
		return err
	}
	// Validate the fields, because in a filter an empty or unknown value would match every ACL.
	if !slices.Contains(before, a) || a.Principal == "" || a.Host == "" || a.Name == "" || a.Operation == 0 {
		return &httpError{http.StatusNotFound,
			"nothing was deleted, because the cluster has no such ACL: reload the list"}
	}
	ask := &confirmPage{Title: "Delete an ACL", Button: "Delete", Cancel: "/acls", Items: []string{aclRow{a}.String()},
		Effect: "Clients that depend on this ACL lose their access at once."}
	if (aclRow{a}).Denies() {
		ask.Effect = "Clients that this ACL blocks get the access that other ACLs allow."
	}
	if err := s.addSideEffects(r.Context(), ask, before, nil, []clientlib.ACL{a}); err != nil {
		return err
	}
	if !c.confirmed(w, r, s, ask, aclFields...) {
		return nil
	}
	if _, err := s.admin().DeleteACLs(r.Context(), clientlib.ACLFilter(a)); err != nil {
		return err
	}
	s.awaitACL(r, a, false)
	return redirectAfterChange(w, r, "/acls", "acl-deleted", "principal", a.Principal)
}
