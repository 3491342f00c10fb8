package console

import (
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"odradek/clientlib"
	"odradek/core/security/access"
	"odradek/internal/admin/aclcheck"
	"odradek/internal/admin/validate"
)

// groupsMax is the maximum number of groups in a form.
const groupsMax = 100

const groupPrefix = access.GroupType + ":"

// accessPage shows whether a user may perform an operation, as odradek acl explain does.
type accessPage struct {
	aclChoices
	Form  url.Values
	Wrong string

	Request      aclcheck.Request
	Decision     *aclcheck.Decision // nil until the form is sent
	Rule         aclTable           // contains the ACL that decided the result, if any
	StoredGroups []string
	MoreGroups   bool // the brokers read groups from tokens or certificates, but the form lists none
	NoAuthorizer bool
	Unknown      []string // broker settings that the user cannot read, and that could allow the operation
	Kafka        string   // set if the result ignores groups, with the reason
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
		c = c.with("--member-of", groupArgument(group))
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
	acls, enabled, err := s.allACLs(r.Context())
	if p.NoAuthorizer = !enabled; p.NoAuthorizer || err != nil {
		return err
	}
	authorizer, err := aclcheck.LoadAuthorizer(r.Context(), s.admin())
	if err != nil {
		return err
	}
	kafka, err := s.admin().HasKafkaBrokers(r.Context())
	if err != nil {
		return err
	}
	return p.evaluate(acls, authorizer, kafka)
}

func (p *accessPage) evaluate(acls []clientlib.ACL, authorizer *aclcheck.Authorizer, kafka bool) error {
	if kafka && slices.ContainsFunc(acls, concernsGroup) {
		p.Kafka, acls = kafkaIgnoresGroups, withoutGroups(acls)
	}
	checker, err := aclcheck.New(acls, &authorizer.Settings)
	if err != nil {
		return err
	}
	decision, err := checker.Check(p.Request)
	if err != nil {
		return badRequest("%v", err)
	}
	if !decision.Allowed && authorizer.SuperUsersUnknown {
		p.Unknown = append(p.Unknown, "the user is in super.users")
	}
	if !decision.Allowed && authorizer.EveryoneUnknown {
		open, err := aclcheck.New(acls, &access.Settings{Everyone: true})
		if err == nil && allows(open, p.Request) {
			p.Unknown = append(p.Unknown, "allow.everyone.if.no.acl.found is true")
		}
	}
	p.MoreGroups = checker.CredentialGroups() && p.Request.Groups == nil && !p.Request.DelegationToken
	if p.Decision, p.StoredGroups = &decision, checker.StoredGroups(p.Request.Principal); decision.Rule != nil {
		p.Rule.Rows = []aclRow{{*decision.Rule}}
	}
	return nil
}

// withoutGroups returns the ACLs as Apache Kafka applies them. In Kafka, an ACL for a group matches no client, but it
// still disables allow.everyone.if.no.acl.found for its resource.
func withoutGroups(acls []clientlib.ACL) []clientlib.ACL {
	acls = slices.Clone(acls)
	for i := range acls {
		if strings.HasPrefix(acls[i].Principal, groupPrefix) {
			acls[i].Principal = "Ignored" + acls[i].Principal
		}
	}
	return acls
}

func parseAccess(form url.Values) (r aclcheck.Request, err error) {
	var badUser, badGroups, badHost error
	r.Principal, badUser = parsePrincipal(principalOf(field(form, "user")))
	if r.Principal.Type != "User" || r.Principal.Name == "*" {
		badUser = badRequest("%s is not one user: enter a user name, and list groups in their own field", r.Principal)
	}
	r.Groups, badGroups = parseGroups(form.Get("groups"))
	if r.DelegationToken = form.Has("delegated"); r.DelegationToken && r.Groups != nil {
		badGroups = badRequest("a delegation token carries no groups: clear the groups or the checkbox")
	}
	if r.Host = field(form, "host"); r.Host != "" {
		if _, err := netip.ParseAddr(r.Host); err != nil {
			badHost = badRequest("invalid host %q: expected an IP address such as 10.0.0.7", r.Host)
		}
	}
	if r.Type, r.Name, err = parseResource(form, false); err == nil && r.Name == "*" {
		err = badRequest("* is not one resource: enter a name")
	}
	if err == nil {
		r.Operation, err = parseOperation(form.Get("operation"), r.Type)
	}
	return r, errors.Join(badUser, badGroups, badHost, err)
}

// groupNames parses a form field that has one group on each line. A name can contain commas.
func groupNames(text string) (groups []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimPrefix(strings.TrimSpace(line), groupPrefix); line != "" {
			groups = append(groups, line)
		}
	}
	return groups
}

func parseGroups(text string) ([]string, error) {
	groups := groupNames(text)
	if len(groups) > groupsMax {
		return nil, badRequest("the form has %d groups: the console accepts at most %d", len(groups), groupsMax)
	}
	for line := range strings.Lines(text) {
		if _, err := validate.GroupName(line); err != nil && strings.TrimSpace(line) != "" {
			return nil, badRequest("%v; enter one group on each line", err)
		}
	}
	return groups, nil
}
