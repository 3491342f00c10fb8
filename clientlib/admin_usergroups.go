package clientlib

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/security/access"
)

// MembershipACL returns the ACL entry with which a cluster stores that a user belongs to a group. The entry grants no
// permission. Pass both names without the prefixes User: and Group:.
func MembershipACL(user, group string) ACL {
	r := access.MembershipRecord(user, group)
	return ACL{Principal: r.Principal, Host: r.Host, Operation: kmsg.ACLOperation(r.Operation),
		Permission: kmsg.ACLPermissionType(r.PermissionType), Type: kmsg.ACLResourceType(r.ResourceType),
		Pattern: kmsg.ACLResourcePatternType(r.PatternType), Name: r.ResourceName}
}

// Membership reports whether an entry of Admin.ACLs is a stored group membership instead of a rule.
func (a ACL) Membership() (user, group string, ok bool) {
	user, group = strings.TrimPrefix(a.Principal, "Member:"), strings.TrimPrefix(a.Name, "Group:")
	if a != MembershipACL(user, group) {
		return "", "", false
	}
	return user, group, true
}

// UserGroups returns the sorted stored groups of the named users, or of all users if you name none. It omits users
// without stored groups. The cluster does not store the groups of tokens and certificates.
func (a *Admin) UserGroups(ctx context.Context, users ...string) (map[string][]string, error) {
	filter := ACLFilter{Type: kmsg.ACLResourceTypeUser}
	if len(users) == 1 {
		filter.Principal = MembershipACL(users[0], "").Principal
	}
	acls, err := a.ACLs(ctx, filter)
	if err != nil {
		return nil, err
	}
	groups := map[string][]string{}
	for _, acl := range acls {
		if user, group, ok := acl.Membership(); ok && (len(users) == 0 || slices.Contains(users, user)) {
			groups[user] = append(groups[user], group)
		}
	}
	for _, list := range groups {
		slices.Sort(list)
	}
	return groups, nil
}

// AddUserGroups adds a user to groups. The user needs no SCRAM password. The change requires ALTER permission on the
// cluster, and also applies to the user's open connections.
func (a *Admin) AddUserGroups(ctx context.Context, user string, groups ...string) error {
	acls, err := memberships(user, groups)
	if err != nil || len(acls) == 0 {
		return err
	}
	return a.CreateACLs(ctx, acls...)
}

// RemoveUserGroups removes a user from stored groups, and returns those of the groups that the user was in. It removes
// all of them in one request. Otherwise the user could briefly lose one group's DENY while keeping another group's
// ALLOW.
func (a *Admin) RemoveUserGroups(ctx context.Context, user string, groups ...string) (removed []string, err error) {
	var filters []ACLFilter
	for _, group := range groups {
		filters = append(filters, ACLFilter(MembershipACL(user, group)))
	}
	if len(filters) == 0 {
		return nil, nil
	}
	deleted, err := a.deleteACLs(ctx, filters...)
	for _, acl := range deleted {
		if _, group, ok := acl.Membership(); ok {
			removed = append(removed, group)
		}
	}
	slices.Sort(removed)
	return slices.Compact(removed), err
}

// SetUserGroups replaces the stored groups of a user. It adds the new groups before it removes the old ones. Between
// the two steps, and after an error, the user therefore cannot do anything that both the old and the new groups would
// deny.
func (a *Admin) SetUserGroups(ctx context.Context, user string, groups ...string) error {
	current, err := a.UserGroups(ctx, user)
	if err == nil {
		err = a.AddUserGroups(ctx, user, groups...)
	}
	if err != nil {
		return err
	}
	surplus := slices.DeleteFunc(current[user], func(group string) bool { return slices.Contains(groups, group) })
	_, err = a.RemoveUserGroups(ctx, user, surplus...)
	return err
}

func memberships(user string, groups []string) (acls []ACL, err error) {
	for _, group := range groups {
		if user == "" || group == "" {
			return nil, errors.New("the user name or a group name is empty")
		}
		acls = append(acls, MembershipACL(user, group))
	}
	return acls, nil
}
