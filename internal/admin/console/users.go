package console

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/errcode"
	"odradek/core/security/quota"
)

// userRow is a user that has a SCRAM password, an ACL or a stored group, or is a super user.
type userRow struct {
	Name       string
	Mechanisms []clientlib.UserMechanism
	Groups     []string
	ACLs       int
	Super      bool
}

// groupsShown is the maximum number of a user's groups that the list of users shows.
const groupsShown = 5

// FirstGroups returns the groups that the list of users shows.
func (u *userRow) FirstGroups() []string { return u.Groups[:min(len(u.Groups), groupsShown)] }

// MoreGroups returns the number of groups that FirstGroups omits.
func (u *userRow) MoreGroups() int { return max(len(u.Groups)-groupsShown, 0) }

func userURL(name string) string { return "/user?name=" + url.QueryEscape(name) }

// userDirectory holds the users and ACLs that the cluster stores.
type userDirectory struct {
	users      map[string]*userRow
	acls       []clientlib.ACL
	authorizer bool
}

func (d *userDirectory) user(name string) *userRow {
	if d.users[name] == nil {
		d.users[name] = &userRow{Name: name}
	}
	return d.users[name]
}

func (s *session) directory(ctx context.Context) (d userDirectory, err error) {
	scram, err := s.admin().Users(ctx)
	if err != nil {
		return d, err
	}
	if d.acls, d.authorizer, err = s.allACLs(ctx); err != nil {
		return d, err
	}
	d.users = map[string]*userRow{}
	for _, u := range scram {
		d.user(u.Name).Mechanisms = u.Mechanisms
	}
	for _, a := range d.acls {
		if name, group, ok := a.Membership(); ok {
			d.user(name).Groups = append(d.user(name).Groups, group)
		} else if name, ok := strings.CutPrefix(a.Principal, "User:"); ok && name != "*" {
			d.user(name).ACLs++
		}
	}
	for _, p := range s.authorizer(ctx).SuperUsers {
		if p.Type == "User" {
			d.user(p.Name).Super = true
		}
	}
	for _, u := range d.users { // any order: independent
		slices.Sort(u.Groups)
	}
	return d, nil
}

type usersPage struct {
	editing
	paging
	Search     string
	Authorizer bool
	Rows       []*userRow

	Name, Wrong string // the input and the error of a rejected form
}

func (p *usersPage) command() command { return odradek("user list") }

func (c *Console) users(w http.ResponseWriter, r *http.Request, s *session) error {
	return c.showUsers(w, r, s, http.StatusOK, &usersPage{})
}

func (c *Console) showUsers(w http.ResponseWriter, r *http.Request, s *session, status int, page *usersPage) error {
	d, err := s.directory(r.Context())
	if err != nil {
		return err
	}
	page.Search, page.Authorizer = field(r.URL.Query(), "q"), d.authorizer
	rows := slices.SortedFunc(maps.Values(d.users), func(a, b *userRow) int { return cmp.Compare(a.Name, b.Name) })
	page.Rows, page.paging = paginate(r, slices.DeleteFunc(rows, func(u *userRow) bool {
		return !containsFold(u.Name+"\n"+strings.Join(u.Groups, "\n"), page.Search)
	}))
	page.editing = c.mayEdit(r.Context(), s, kmsg.ACLOperationAlter)
	c.render(w, r, s, status, "users", "Users", page)
	return nil
}

type userPage struct {
	*userRow
	aclTable // the ACLs that name the user, one of its stored groups or all users
	paging
	Authorizer  bool
	Quotas      quotaTable
	QuotasError string
}

func (p *userPage) command() command { return odradek("acl list").with("--user", "User:"+p.Name) }

func (c *Console) user(w http.ResponseWriter, r *http.Request, s *session) error {
	name := r.URL.Query().Get("name")
	if name == "" {
		return errNoUser
	}
	d, err := s.directory(r.Context())
	if err != nil {
		return err
	}
	page := &userPage{userRow: d.user(name), Authorizer: d.authorizer}
	page.Rows, page.paging = paginate(r, aclRows(d.acls, func(a aclRow) bool {
		group, forGroup := strings.CutPrefix(a.Principal, "Group:")
		return a.Principal == "User:"+name || a.Principal == "User:*" ||
			forGroup && (slices.Contains(page.Groups, group) || group == "*" && page.Groups != nil)
	}))
	quotas, err := s.admin().Quotas(r.Context(), clientlib.QuotaEntity{quota.User: name})
	if err != nil { // quotas need a different permission than the rest of the page
		page.QuotasError = err.Error()
	}
	page.Quotas = quotaRows(quotas[:min(len(quotas), perPage)])
	page.editing = c.mayEdit(r.Context(), s, kmsg.ACLOperationAlter)
	return c.show(w, r, s, "user", "User "+name, page)
}

var errNoUser = badRequest("no user specified: select one on the Users page")

// hasPassword reports whether a user has a SCRAM password.
func (s *session) hasPassword(ctx context.Context, name string) (bool, error) {
	found, err := s.admin().Users(ctx, name)
	if clientlib.Code(err) == errcode.ResourceNotFound {
		return false, nil
	}
	return len(found) > 0, err
}
