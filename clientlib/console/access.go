package console

import (
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"odradek/clientlib"
	"odradek/clientlib/internal/aclcheck"
	"odradek/core/access"
	"odradek/core/errcode"
)

// groupsMax is the number of groups in a form.
const groupsMax = 100

// accessPage answers whether a user may perform an operation, as odradek acl explain does.
type accessPage struct {
	aclChoices
	Form  url.Values
	Wrong string

	Request      aclcheck.Request
	Decision     *aclcheck.Decision // nil until the form is sent
	Rule         aclTable           // has the deciding ACL, if there is one
	StoredGroups []string
	MoreGroups   bool // the brokers read groups from tokens or certificates, and the form has none
	NoAuthorizer bool
}

func (p *accessPage) command() command {
	if p.Decision == nil {
		return odradek("acl explain", "USER", "OPERATION", "TYPE:NAME")
	}
	r := &p.Request
	c := odradek("acl explain", r.Principal.String(), strings.ToLower(r.Operation.String()),
		strings.ToLower(r.Type.String())+":"+r.Name).withValue("--host", r.Host)
	if r.DelegationToken {
		c = c.with("--delegation-token")
	}
	for _, group := range r.Groups {
		c = c.with("--member-of", group)
	}
	return c
}

func (c *Console) access(w http.ResponseWriter, r *http.Request, s *session) error {
	page, status := &accessPage{Form: r.URL.Query()}, http.StatusOK
	if page.Form.Has("operation") {
		if err := page.decide(r, s); err != nil {
			page.Wrong, status = err.Error(), statusOf(err)
		}
	}
	c.render(w, r, s, status, "access", "Check access", page)
	return nil
}

func (p *accessPage) decide(r *http.Request, s *session) (err error) {
	if p.Request, err = parseAccess(p.Form); err != nil {
		return err
	}
	checker, err := aclcheck.Load(r.Context(), s.admin())
	if p.NoAuthorizer = clientlib.Code(err) == errcode.SecurityDisabled; p.NoAuthorizer {
		return nil
	} else if err != nil {
		return err
	}
	decision, err := checker.Check(p.Request)
	if err != nil {
		return wrong("%v", err)
	}
	p.MoreGroups = checker.CredentialGroups() && p.Request.Groups == nil && !p.Request.DelegationToken
	if p.Decision, p.StoredGroups = &decision, checker.StoredGroups(p.Request.Principal); decision.Rule != nil {
		p.Rule.Rows = []aclRow{{*decision.Rule}}
	}
	return nil
}

func parseAccess(form url.Values) (r aclcheck.Request, err error) {
	var badUser, badGroups, badHost error
	r.Principal, badUser = parsePrincipal(field(form, "user"))
	if r.Principal.Type != "User" || r.Principal.Name == "*" {
		badUser = wrong("%s is not one user: enter a user name, and list groups in their own field", r.Principal)
	}
	r.Groups, badGroups = parseGroups(form.Get("groups"))
	r.DelegationToken = form.Has("delegated")
	if r.Host = field(form, "host"); r.Host != "" {
		if _, err := netip.ParseAddr(r.Host); err != nil {
			badHost = wrong("invalid host %q: expected an IP address such as 10.0.0.7", r.Host)
		}
	}
	if r.Type, r.Name, err = parseResource(form, false); err == nil && r.Name == "*" {
		err = wrong("* is not one resource: enter a name")
	}
	if err == nil {
		r.Operation, err = parseOperation(form.Get("operation"), r.Type)
	}
	return r, errors.Join(badUser, badGroups, badHost, err)
}

// groupNames returns the groups in a field that has one on each line. A name can contain commas.
func groupNames(text string) (groups []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimPrefix(strings.TrimSpace(line), "Group:"); line != "" {
			groups = append(groups, line)
		}
	}
	return groups
}

func parseGroups(text string) ([]string, error) {
	groups := groupNames(text)
	if len(groups) > groupsMax {
		return nil, wrong("the form has %d groups: the console accepts at most %d", len(groups), groupsMax)
	}
	for _, group := range groups {
		if err := access.CheckGroupName(group); err != nil {
			return nil, wrong("%v", err)
		}
	}
	return groups, nil
}
