package console

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"odradek/clientlib"
	"odradek/core/security"
	"odradek/internal/admin/validate"
)

// passwordMax is the maximum length of a password in bytes.
const passwordMax = 1024

// newPassword returns the password from a form. It reads only the request body, because URLs end up in logs.
func newPassword(r *http.Request) (security.Secret, error) {
	password := r.PostFormValue("password")
	switch {
	case password == "" || len(password) > passwordMax:
		return "", badRequest("the password must have 1 to %d bytes", passwordMax)
	case password != r.PostFormValue("repeated"):
		return "", badRequest("the two passwords differ: type the same password twice")
	}
	return security.Secret(password), nil
}

func createUserCommand(form url.Values) command { return odradek("user add", field(form, "name")) }

func setPasswordCommand(form url.Values) command {
	return odradek("user add", form.Get("name")).commentIfAmbiguous(hasSurroundingSpace(form.Get("name")))
}

func checkNewUser(name string) error {
	return cmp.Or(checkName("user name", name), asBadRequest(validate.UserName(name)))
}

// createUser creates a SCRAM user. It never replaces a password, because that needs the confirmation in setPassword.
func (c *Console) createUser(w http.ResponseWriter, r *http.Request, s *session) error {
	name := field(r.Form, "name")
	password, err := newPassword(r)
	if invalid := checkNewUser(name); invalid != nil {
		err = invalid
	}
	if err == nil {
		var exists bool
		if exists, err = s.hasPassword(r.Context(), name); err != nil {
			return err
		} else if exists {
			err = &httpError{http.StatusConflict,
				"user " + name + " already has a password: change it on the user's page"}
		}
	}
	if err != nil {
		return c.showUsers(w, r, s, statusOf(err), &usersPage{Name: name, Wrong: err.Error()})
	}
	if err := s.admin().SetPassword(r.Context(), name, password); err != nil {
		return err
	}
	s.awaitPassword(r, name, true)
	return redirectAfterChange(w, r, "/user", "user-created", "name", name)
}

func (s *session) awaitPassword(r *http.Request, name string, exists bool) {
	awaitVisible(r, func(ctx context.Context) (bool, error) {
		has, err := s.hasPassword(ctx, name)
		return has == exists, err
	})
}

// usesPasswordOf reports whether the session authenticates with a user's SCRAM password.
func (s *session) usesPasswordOf(name string) bool {
	return s.login() == name && security.ScramNumber(s.config.Login.Mechanism) != 0
}

// warnOfSuperUser adds a warning if the user is a super user, because the brokers may authenticate to each other as
// that user.
func (s *session) warnOfSuperUser(ctx context.Context, ask *confirmPage, name string) {
	authorizer := s.authorizer(ctx)
	if authorizer.SuperUsersUnknown {
		ask.Warnings = append(ask.Warnings, "The console cannot read super.users. If the brokers authenticate to "+
			"each other as this user, this change disconnects all of them.")
	}
	for _, p := range authorizer.SuperUsers {
		if p.String() == "User:"+name {
			ask.Warnings = append(ask.Warnings, name+" is a super user. If the brokers authenticate to each other "+
				"with this password, this change disconnects all of them.")
			ask.Name = name
			return
		}
	}
}

func (c *Console) setPassword(w http.ResponseWriter, r *http.Request, s *session) error {
	name := r.FormValue("name")
	if name == "" {
		return errNoUser
	}
	if invalid := checkNewUser(name); invalid != nil {
		if exists, err := s.hasPassword(r.Context(), name); !exists { // another tool may have created the user
			return cmp.Or(err, invalid)
		}
	}
	ask := &confirmPage{Title: "Set the password of " + quoteIfAmbiguous(name), Password: true, Button: "Set password",
		Cancel: userURL(name), Effect: "The password applies to SCRAM-SHA-256 and SCRAM-SHA-512. " +
			"Clients that use an earlier password are disconnected."}
	if s.usesPasswordOf(name) {
		ask.Warnings = []string{"This is your own password. The console loses its connection, and you must sign " +
			"in again, or restart odradek console, with the new password."}
	}
	s.warnOfSuperUser(r.Context(), ask, name)
	password, err := newPassword(r)
	if err != nil {
		ask.Wrong = err.Error()
	}
	if !c.confirmed(w, r, s, ask, "name") {
		return nil
	}
	if err := s.admin().SetPassword(r.Context(), name, password); err != nil {
		return err
	}
	if s.usesPasswordOf(name) {
		return c.disconnected(w, r, "Your password was changed.")
	}
	s.awaitPassword(r, name, true)
	return redirectAfterChange(w, r, "/user", "password-set", "name", name)
}

func (c *Console) deleteUser(w http.ResponseWriter, r *http.Request, s *session) error {
	name := r.FormValue("name")
	if name == "" {
		return errNoUser
	}
	ask := &confirmPage{Title: "Delete user " + quoteIfAmbiguous(name), Name: name, Button: "Delete",
		Cancel: userURL(name),
		Effect: "This deletes the user's SCRAM passwords, and closes the connections that use them. The user's ACLs, " +
			"stored groups and quotas remain, and apply to a new user with the same name."}
	if s.usesPasswordOf(name) {
		ask.Warnings = []string{"You will lock yourself out: you are signed in with this password."}
	}
	s.warnOfSuperUser(r.Context(), ask, name)
	if !c.confirmed(w, r, s, ask, "name") {
		return nil
	}
	if err := s.admin().DeleteUser(r.Context(), name); err != nil {
		return err
	}
	if s.usesPasswordOf(name) {
		return c.disconnected(w, r, "Your user was deleted.")
	}
	s.awaitPassword(r, name, false)
	return redirectAfterChange(w, r, "/users", "user-deleted")
}

// disconnected reports a change that has invalidated the session's own password, and ends the session.
func (c *Console) disconnected(w http.ResponseWriter, r *http.Request, result string) error {
	c.logins.end(r)
	c.render(w, r, nil, http.StatusOK, "disconnected", "Disconnected", result)
	return nil
}

func addGroupsCommand(form url.Values) command {
	return groupsCommand("user groups add", form.Get("name"), groupNames(form.Get("groups"))...)
}

func groupsCommand(name, user string, groups ...string) command {
	c := odradek(name, user)
	if strings.Contains(user, ":") { // otherwise the CLI would treat the first part as a principal type
		c = odradek(name, "User:"+user)
	}
	for _, group := range groups {
		c.args = append(c.args, groupArgument(group))
	}
	return c.commentIfAmbiguous(hasSurroundingSpace(user) || slices.ContainsFunc(groups, hasSurroundingSpace))
}

func (c *Console) addUserGroups(w http.ResponseWriter, r *http.Request, s *session) error {
	name := r.FormValue("name")
	groups, err := parseGroups(r.FormValue("groups"))
	switch {
	case name == "":
		return errNoUser
	case err != nil:
		return err
	case len(groups) == 0:
		return badRequest("no group specified: enter one name on each line")
	}
	before, _, err := s.allACLs(r.Context())
	if err != nil {
		return err
	}
	var added []clientlib.ACL
	for _, group := range groups {
		added = append(added, clientlib.MembershipACL(name, group))
	}
	ask := &confirmPage{Title: "Add " + name + " to groups", Items: groups, Button: "Add", Cancel: userURL(name),
		Effect: "The ACLs of these groups, including each DENY, apply to the user at once."}
	if err := s.addSideEffects(r.Context(), ask, before, added, nil); err != nil {
		return err
	}
	if ask.Warnings != nil && !c.confirmed(w, r, s, ask, "name", "groups") {
		return nil
	}
	if err := s.admin().AddUserGroups(r.Context(), name, groups...); err != nil {
		return err
	}
	s.awaitACL(r, added[len(added)-1], true)
	return redirectAfterChange(w, r, "/user", "groups-changed", "name", name)
}

func removeGroupCommand(form url.Values) command {
	return groupsCommand("user groups remove", form.Get("name"), form.Get("group"))
}

func (c *Console) removeUserGroup(w http.ResponseWriter, r *http.Request, s *session) error {
	name, group := r.FormValue("name"), r.FormValue("group")
	before, _, err := s.allACLs(r.Context())
	if err != nil {
		return err
	}
	membership := clientlib.MembershipACL(name, group)
	if !slices.Contains(before, membership) {
		return &httpError{http.StatusNotFound, "nothing was changed, because " + name + " has no stored group " + group}
	}
	ask := &confirmPage{Title: "Remove " + name + " from group " + group, Button: "Remove", Cancel: userURL(name),
		Effect: "The group's ACLs, including each DENY, stop applying to the user at once, unless the user's " +
			"token or certificate also names the group."}
	if err := s.addSideEffects(r.Context(), ask, before, nil, []clientlib.ACL{membership}); err != nil {
		return err
	}
	if !c.confirmed(w, r, s, ask, "name", "group") {
		return nil
	}
	if _, err := s.admin().RemoveUserGroups(r.Context(), name, group); err != nil {
		return err
	}
	s.awaitACL(r, membership, false)
	return redirectAfterChange(w, r, "/user", "groups-changed", "name", name)
}
