package cli

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/core/errcode"
	"odradek/core/security"
	"odradek/internal/admin/validate"
	"odradek/internal/base/input/cmdclass"
)

func userCommand() *cobra.Command {
	return also(group("user", "Manage SCRAM users (authentication) and stored groups", userAdd(), userList(),
		userDelete(), userGroupsCommand()), "users")
}

func userAdd() *cobra.Command {
	var mechanisms []string
	var file string
	cmd := onCluster(&cobra.Command{
		Use: "add NAME", Short: "Create a SCRAM user or change a user's password",
		Long: "Set a user's password for SCRAM-SHA-256 and SCRAM-SHA-512. The command prompts for the password or " +
			"reads it from a file. It sends only salted hashes to the cluster, never the password.\n\n" +
			"To grant permissions to the user, use odradek acl add.",
		Example: `  odradek user add alice
  odradek user add alice --new-password-file alice.password`,
		Args: args(cobra.ExactArgs(1), "a user name"),

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(ctx context.Context, s *session, names []string) error {
		name, err := parseUserName(names[0])
		if err == nil {
			err = rejectEmptyFlags(s.cmd, "new-password-file", "mechanism")
		}
		if err != nil {
			return err
		}
		validate.WarnOfLiterals(s.say, "user", name)
		for i, m := range mechanisms {
			if mechanisms[i] = strings.ToUpper(strings.TrimSpace(m)); security.ScramNumber(mechanisms[i]) == 0 {
				return usagef("invalid --mechanism %s: expected %s or %s; PLAIN users are defined in the node "+
					"configuration",
					m, security.ScramSHA256, security.ScramSHA512)
			}
		}
		if s.isDryRun() {
			return s.previewPassword(ctx, name)
		}
		password, err := newPassword(name, file)
		if err != nil {
			return err
		}
		if text := string(password); strings.TrimSpace(text) != text {
			s.say("odradek: the password starts or ends with whitespace, which is kept as part of the password")
		}
		if err := s.warnOldPasswordRemains(ctx, name, mechanisms); err != nil {
			return err
		}
		s.warnSCRAMDisabled(ctx, name)
		s.noteStoredGroups(ctx, name)
		// Change the password last, because it may be this client's own.
		return s.admin().SetPassword(ctx, name, password, mechanisms...)
	})
	cmd.Flags().StringVar(&file, "new-password-file", "", "file that contains only the user's new password")
	cmd.Flags().StringSliceVar(&mechanisms, "mechanism", nil,
		"mechanism to set the password for: SCRAM-SHA-256 or SCRAM-SHA-512 (default: both)")
	return cmdclass.WithDryRun(cmd)
}

// parseUserName returns the name of a new user, as the client authenticates with it. The prefix User: belongs only in
// ACLs.
func parseUserName(typed string) (string, error) {
	name := strings.TrimSpace(typed)
	err := validate.UserName(name)
	if bare, ok := strings.CutPrefix(name, "User:"); ok {
		return "", usagef("%w; run odradek user add %s", err, bare)
	} else if err != nil {
		return "", usage{err}
	}
	return name, nil
}

// warnSCRAMDisabled warns if no listener has SCRAM enabled. It prints nothing if it cannot read the broker's
// configuration.
func (s *session) warnSCRAMDisabled(ctx context.Context, name string) {
	cluster, err := s.admin().Cluster(ctx)
	if err != nil || len(cluster.Brokers) == 0 {
		return
	}
	configs, err := s.admin().Configs(ctx, clientlib.BrokerResource(cluster.Brokers[0].ID))
	const enabled = "sasl.enabled.mechanisms"
	accepted := err != nil
	for _, c := range configs {
		accepted = accepted || strings.HasSuffix(c.Name, enabled) && c.Value != nil &&
			strings.Contains(strings.ToUpper(*c.Value), "SCRAM-")
	}
	if !accepted {
		s.say("odradek: no listener of broker %d has SCRAM enabled (%s), so %s cannot authenticate yet",
			cluster.Brokers[0].ID,
			enabled, name)
	}
}

// warnOldPasswordRemains warns about each mechanism that keeps the old password. A user who replaces a leaked password
// needs to replace it for all mechanisms.
func (s *session) warnOldPasswordRemains(ctx context.Context, name string, mechanisms []string) error {
	if len(mechanisms) == 0 {
		return nil
	}
	users, err := s.admin().Users(ctx, name)
	if err != nil && clientlib.Code(err) != errcode.ResourceNotFound {
		return err
	}
	for _, u := range users {
		for _, m := range u.Mechanisms {
			if !slices.Contains(mechanisms, m.Name) {
				s.say("odradek: user %s keeps the old password for %s: omit --mechanism to change both "+
					"passwords", name,
					m.Name)
			}
		}
	}
	return nil
}

type userJSON struct {
	Name       string              `json:"name"`
	Mechanisms []userMechanismJSON `json:"mechanisms"`
}

type userMechanismJSON struct {
	Name       string `json:"name"`
	Iterations int32  `json:"iterations"`
}

func userList() *cobra.Command {
	return onCluster(&cobra.Command{
		Use: "list [NAME…]", Short: "List SCRAM users and their mechanisms",
		Long: "List the name, mechanism and iteration count of each SCRAM credential. PLAIN users are defined in the " +
			"node configuration and are not listed.",
		Args: args(cobra.ArbitraryArgs, "user names"),

		Annotations: cmdclass.Sensitive.Annotations(),
	}, func(ctx context.Context, s *session, names []string) error {
		users, err := s.admin().Users(ctx, names...)
		list := []userJSON{}
		var lines [][]string
		for _, u := range users {
			out := userJSON{Name: u.Name}
			for _, m := range u.Mechanisms {
				out.Mechanisms = append(out.Mechanisms, userMechanismJSON(m))
				lines = append(lines, []string{u.Name, m.Name, strconv.Itoa(int(m.Iterations))})
			}
			list = append(list, out)
		}
		return s.show(list, []string{"NAME", "MECHANISM", "ITERATIONS"}, lines, err)
	})
}

func userDelete() *cobra.Command {
	cmd := onCluster(&cobra.Command{
		Use: "delete NAME…", Short: "Delete SCRAM users and close their connections",
		Args: args(cobra.MinimumNArgs(1), "one or more user names"),

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(ctx context.Context, s *session, names []string) error {
		if s.isDryRun() {
			return s.previewUserDeletion(ctx, names)
		}
		var failed error
		for _, name := range names {
			s.noteStoredGroups(ctx, name) // do this first, because the client may be deleting its own user
			if err := s.admin().DeleteUser(ctx, name); err != nil && failed == nil {
				failed = coded{err, codeOf(err)}
			} else if err != nil {
				s.say("odradek: %v", err)
			}
		}
		return failed
	})
	return cmdclass.WithDryRun(cmd)
}
