package cli

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/clientlib/internal/aclcheck"
	"odradek/core/access"
)

func userGroupsCommand() *cobra.Command {
	return group("groups", "Manage the stored groups of users, for ACLs that name Group:NAME",
		userGroupsAdd(), userGroupsList(), userGroupsRemove())
}

func userGroupsAdd() *cobra.Command {
	return onCluster(&cobra.Command{
		Use: "add USER GROUP…", Short: "Add a user to groups",
		Long: "Store that a user belongs to groups. The ACLs of these groups then apply to the user, also on open " +
			"connections. USER is the name in the user's principal, for any method of authentication.",
		Example: `  odradek user groups add alice billing auditors
  odradek acl add --allow Group:billing --producer --topic invoices`,
		Args: args(cobra.MinimumNArgs(2), "a user and one or more groups"),
	}, func(ctx context.Context, s *session, given []string) error {
		user, groups, err := userAndGroups(given)
		if err == nil {
			err = s.admin().AddUserGroups(ctx, user, groups...)
		}
		if err != nil {
			return err
		}
		if _, ignored, _ := aclcheck.FindGroupSupport(ctx, s.admin()); ignored { // the change has succeeded anyway
			s.say("odradek: %s", groupsIgnored)
		}
		return s.showUserGroups(map[string][]string{user: groups})
	})
}

func userGroupsRemove() *cobra.Command {
	return onCluster(&cobra.Command{
		Use: "remove USER GROUP…", Short: "Remove a user from stored groups and print the removed entries",
		Long: "Remove a user from stored groups. The user loses the DENY ACLs of these groups as well as their ALLOW " +
			"ACLs. Groups from a token or a certificate still apply.",
		Example: `  odradek user groups remove alice auditors`,
		Args:    args(cobra.MinimumNArgs(2), "a user and one or more groups"),
	}, func(ctx context.Context, s *session, given []string) error {
		user, groups, err := userAndGroups(given)
		if err != nil {
			return err
		}
		removed, err := s.admin().RemoveUserGroups(ctx, user, groups...)
		if err != nil {
			return err
		}
		for _, group := range groups {
			if !slices.Contains(removed, group) {
				s.say("odradek: %s is not a stored group of %s; see odradek user groups list", group, user)
			}
		}
		return s.showUserGroups(map[string][]string{user: removed})
	})
}

func userGroupsList() *cobra.Command {
	return onCluster(&cobra.Command{
		Use: "list [USER…]", Short: "List the stored groups of users",
		Long: "List the stored groups of the named users, or of all users. The cluster does not store the groups " +
			"of tokens and certificates, so they are not listed.",
		Args: args(cobra.ArbitraryArgs, "user names"),
	}, func(ctx context.Context, s *session, given []string) error {
		var users []string
		for _, typed := range given {
			user, _, err := userAndGroups([]string{typed})
			if err != nil {
				return err
			}
			users = append(users, user)
		}
		groups, err := s.admin().UserGroups(ctx, users...)
		if err != nil {
			return err
		}
		return s.showUserGroups(groups)
	})
}

// userAndGroups parses a user and its groups, each with or without the prefix that it has in an ACL.
func userAndGroups(given []string) (user string, groups []string, err error) {
	who, err := principal(given[0])
	if err != nil {
		return "", nil, err
	}
	user, isUser := strings.CutPrefix(who, "User:")
	if !isUser || user == "*" {
		return "", nil, usagef("%s is not one user: the user comes first, and groups cannot contain groups", given[0])
	}
	groups, err = groupNames(given[1:])
	return user, groups, err
}

// groupNames returns the sorted names of groups without the prefix Group:.
func groupNames(given []string) (groups []string, err error) {
	for _, typed := range given {
		name := strings.TrimPrefix(strings.TrimSpace(typed), groupPrefix)
		switch err := access.CheckGroupName(name); {
		case err != nil:
			return nil, usagef("invalid group: %v", err)
		case name == "*":
			return nil, usagef("* is not a group name: name each group")
		}
		if err := checkGroupList(typed); err != nil {
			return nil, err
		}
		groups = append(groups, name)
	}
	return slices.Compact(slices.Sorted(slices.Values(groups))), nil
}

const groupPrefix = access.GroupType + ":"

const groupsIgnored = "the brokers ignore ACLs for groups, including DENY ACLs, because they run Apache Kafka or an " +
	"earlier release: upgrade them, or create the ACLs for each user"

// checkGroupList rejects a comma-separated list of groups in one argument. It accepts an LDAP name, which also contains
// commas.
func checkGroupList(typed string) error {
	if strings.Contains(typed, ",") && !strings.Contains(typed, "=") && !strings.HasPrefix(typed, groupPrefix) {
		return usagef("group %s contains a comma: name each group separately, or write %s%[1]s for one group", typed,
			groupPrefix)
	}
	return nil
}

type userGroupJSON struct {
	User  string `json:"user"`
	Group string `json:"group"`
}

func (s *session) showUserGroups(groups map[string][]string) error {
	list := []userGroupJSON{}
	var lines [][]string
	for _, user := range slices.Sorted(maps.Keys(groups)) {
		for _, group := range groups[user] {
			list, lines = append(list, userGroupJSON{user, group}), append(lines, []string{user, group})
		}
	}
	return s.show(list, []string{"USER", "GROUP"}, lines, nil)
}

// noteStoredGroups prints the stored groups that a user name keeps when its password is created or deleted. It prints
// nothing if the cluster has no authorizer, or if the client may not read the groups.
func (s *session) noteStoredGroups(ctx context.Context, user string) {
	if groups, err := s.admin().UserGroups(ctx, user); err == nil && len(groups[user]) > 0 {
		s.say("odradek: the name %s keeps its stored groups (%s), as it keeps its ACLs; to remove them, use odradek "+
			"user groups remove", user, strings.Join(groups[user], ", "))
	}
}

// withoutMemberships removes the stored groups from a listing of ACLs.
func withoutMemberships(acls []clientlib.ACL) []clientlib.ACL {
	return slices.DeleteFunc(acls, func(a clientlib.ACL) bool {
		_, _, ok := a.Membership()
		return ok
	})
}
