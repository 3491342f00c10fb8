package cli

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/core/security/access"
	"odradek/internal/admin/aclcheck"
	"odradek/internal/admin/validate"
	"odradek/internal/base/input/cmdclass"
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

		Annotations: cmdclass.Sensitive.Annotations(),
	}, func(ctx context.Context, s *session, given []string) error {
		user, groups, err := userAndGroups(given)
		if err == nil {
			err = s.admin().AddUserGroups(ctx, user, groups...)
		}
		if err != nil {
			return err
		}
		validate.WarnOfLiterals(s.say, "user", user)
		if _, ignored, _ := aclcheck.FindGroupSupport(ctx, s.admin()); ignored { // the change has succeeded anyway
			s.say("odradek: %s", groupsIgnored)
		}
		return s.showUserGroups(map[string][]string{user: groups})
	})
}

func userGroupsRemove() *cobra.Command {
	cmd := onCluster(&cobra.Command{
		Use: "remove USER GROUP…", Short: "Remove a user from stored groups and print the removed entries",
		Long: "Remove a user from stored groups. The user loses the DENY ACLs of these groups as well as their ALLOW " +
			"ACLs. Groups from a token or a certificate still apply.",
		Example: `  odradek user groups remove alice auditors`,
		Args:    args(cobra.MinimumNArgs(2), "a user and one or more groups"),

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(ctx context.Context, s *session, given []string) error {
		user, groups, err := userAndGroups(given)
		if err != nil {
			return err
		}
		remove := s.admin().RemoveUserGroups
		if s.isDryRun() {
			remove = s.previewGroupRemoval
		}
		removed, err := remove(ctx, user, groups...)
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
	return cmdclass.WithDryRun(cmd)
}

func userGroupsList() *cobra.Command {
	return onCluster(&cobra.Command{
		Use: "list [USER…]", Short: "List the stored groups of users",
		Long: "List the stored groups of the named users, or of all users. The cluster does not store the groups " +
			"of tokens and certificates, so they are not listed.",
		Args: args(cobra.ArbitraryArgs, "user names"),

		Annotations: cmdclass.Sensitive.Annotations(),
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
		name, err := validate.GroupName(typed)
		if err != nil {
			return nil, usagef("invalid group: %w", err)
		}
		groups = append(groups, name)
	}
	return slices.Compact(slices.Sorted(slices.Values(groups))), nil
}

const groupPrefix = access.GroupType + ":"

const groupsIgnored = "the brokers ignore ACLs for groups, including DENY ACLs, because they run Apache Kafka or an " +
	"earlier release: upgrade them, or create the ACLs for each user"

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
