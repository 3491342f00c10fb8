package cli

import (
	"context"

	"github.com/spf13/cobra"

	"odradek/internal/admin/apply/manifest"
	"odradek/internal/admin/apply/plan"
	"odradek/internal/base/input/cmdclass"
)

func exportCommand() *cobra.Command {
	var selectors []string
	cmd := onCluster(&cobra.Command{
		Use: "export", Short: "Print the topics, users, ACLs, quotas and mirrors of a cluster as YAML",
		Long: "Print the topics, SCRAM users, ACLs, quotas and mirrors of a cluster in the format that odradek apply " +
			"reads. The output omits internal and read-only topics, inherited topic configs and passwords. If you " +
			"lack a permission to read part of the cluster, the command fails and prints nothing.",
		Example: `  odradek export > cluster.yaml
  odradek export --scope 'topics=orders.*' --scope 'acls=orders-*'`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		scope, err := plan.ParseScope(selectors)
		if err != nil {
			return usagef("invalid --scope %w", err)
		} else if len(scope) == 0 {
			scope = plan.Everything()
		}
		return s.export(ctx, scope)
	})
	cmd.Flags().StringArrayVar(&selectors, "scope", nil, "resources to export, as "+scopeSyntax+" (default: all)")
	cmd.Flags().Lookup("output").Usage = "output format: json (default: YAML)"
	return cmd
}

func (s *session) export(ctx context.Context, scope plan.Scope) error {
	report := &applyReport{session: s}
	state, err := report.cluster().Export(ctx, scope)
	if err != nil {
		return err
	}
	encode := manifest.YAML
	if s.json() {
		encode = manifest.JSON
	}
	text, err := encode(state)
	if err != nil {
		return err
	}
	if _, err := s.cmd.OutOrStdout().Write(text); err != nil {
		return err
	}
	if len(text) > manifest.MaxFileBytes {
		report.warn("the output is larger than the file size limit of odradek apply; export it in parts with --scope")
	} else if _, err := manifest.Parse("output", string(text)); err != nil {
		report.warn("odradek apply cannot read this output until you edit it: " + truncateError(err).Error())
	}
	if len(state.Users) > 0 {
		report.warn("passwords cannot be exported; to create the users in another cluster, see --secrets in " +
			"odradek apply --help")
	}
	s.say("exported %s, %s, %s and %s",
		count(int64(len(state.Topics)), "topic"), count(int64(len(state.Users)), "user"),
		count(int64(len(state.ACLs)), "ACL"), count(int64(len(state.Quotas)), "quota"))
	return nil
}
