package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"odradek/internal/admin/apply"
	"odradek/internal/admin/apply/manifest"
	"odradek/internal/admin/apply/plan"
	"odradek/internal/base/input/cmdclass"
)

// exitDiffers is the exit code of apply --check for a cluster that differs from the files.
const exitDiffers = 7

type applyFlags struct {
	files, scope, rotate      []string
	secrets                   string
	dryRun, check, prune, yes bool
}

const scopeSyntax = "KIND=NAME or KIND=PREFIX*, where KIND is topics, users, acls, quotas or mirrors (repeatable)"

func applyCommand() *cobra.Command {
	f := &applyFlags{}
	cmd := onCluster(&cobra.Command{
		Use: "apply", Short: "Create and update topics, users, ACLs, quotas and mirrors from YAML files",
		Long: "Compare the cluster with YAML files, print a plan, and apply it. The files can be in the format of " +
			"odradek export, or Strimzi KafkaTopic and KafkaUser resources. If a change is impossible, such as " +
			"fewer partitions, the command fails before it changes anything.\n\n" +
			"The command deletes resources only with --prune, within --scope and after confirmation. It also asks " +
			"before a config change that can delete records, such as a shorter retention.\n\n" +
			"With --check, the exit code is 7 if the cluster differs from the files.",
		Example: `  odradek apply -f kafka/ --dry-run
  odradek apply -f topics.yaml -f users.yaml --secrets /run/secrets
  odradek apply -f kafka/ --prune --scope 'topics=orders.*' --scope 'acls=orders-*'
  odradek apply -f kafka/ --rotate-password alice
  kubectl get kafkatopics -o yaml | odradek apply -f - --check`,
		Args: args(cobra.NoArgs, "no arguments (name the files with -f)"),

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error { return s.apply(ctx, f) })
	flags := cmd.Flags()
	flags.StringArrayVarP(&f.files, "filename", "f", nil,
		"YAML file, directory to read recursively, or - for standard input (repeatable)")
	flags.BoolVar(&f.dryRun, "dry-run", false, "print and validate the plan without changing anything")
	flags.BoolVar(&f.check, "check", false, "print the plan without changing anything; exit with 7 if it is not empty")
	flags.BoolVar(&f.prune, "prune", false, "delete the resources in --scope that the input does not define")
	flags.StringArrayVar(&f.scope, "scope", nil, "resources that --prune may delete, as "+scopeSyntax)
	flags.BoolVarP(&f.yes, "yes", "y", false,
		"confirm deletions and changes that can delete records without a prompt")
	flags.StringVar(&f.secrets, "secrets", "",
		"directory with passwords, as USER/password, or as NAME/KEY for a Strimzi secretKeyRef")
	flags.StringArrayVar(&f.rotate, "rotate-password", nil,
		"set the password of an existing user again, as USER or PREFIX* (repeatable)")
	return cmd
}

// options validates the flags.
func (f *applyFlags) options(cmd *cobra.Command) (options plan.Options, err error) {
	if err := rejectEmptyFlags(cmd, "filename", "scope", "secrets", "rotate-password"); err != nil {
		return options, err
	}
	switch {
	case len(f.files) == 0:
		return options, usagef("no input specified: use -f FILE, -f DIRECTORY, or -f - for standard input")
	case f.prune && len(f.scope) == 0:
		return options, usagef("--prune requires --scope, such as --scope 'topics=orders.*' or --scope 'acls=*'")
	case !f.prune && len(f.scope) > 0:
		return options, usagef("--scope only limits --prune: add --prune, or omit --scope")
	case f.check && len(f.rotate) > 0:
		return options, usagef("--check cannot be combined with --rotate-password: passwords cannot be compared")
	}
	for _, user := range f.rotate {
		options.Rotate = append(options.Rotate, plan.Pattern(strings.TrimSpace(user)))
	}
	if options.Prune, err = plan.ParseScope(f.scope); err != nil {
		return options, usagef("invalid --scope %w", err)
	}
	return options, nil
}

// ownUser returns the session's user name, or "" if the broker derives it from a certificate or token.
func (s *session) ownUser() string {
	switch c := s.config.client; {
	case c.Login == nil && c.TLS == nil:
		return "ANONYMOUS"
	case c.Login == nil || c.Login.Delegated || c.Login.Mechanism == "OAUTHBEARER":
		return ""
	default:
		return c.Login.User
	}
}

func (s *session) apply(ctx context.Context, f *applyFlags) error {
	options, err := f.options(s.cmd)
	if err != nil {
		return err
	}
	stdin := s.cmd.InOrStdin()
	input, err := interruptible(ctx, func() (*manifest.Manifest, error) { return manifest.Load(f.files, stdin) })
	if err != nil {
		return usage{err}
	}
	if pattern, unknown := apply.UnknownUser(input, options.Rotate); unknown {
		return usagef("--rotate-password %s matches no SCRAM user in the input", pattern)
	}
	options.Self = s.ownUser()
	report := &applyReport{session: s}
	job, err := apply.NewJob(ctx, report.cluster(), input, options)
	if err != nil {
		return err
	}
	errs := job.Problems()
	if !f.check {
		errs = job.Prepare(ctx, f.secrets, f.dryRun)
	}
	if err := report.print(job, errs); err != nil {
		return err
	}
	switch {
	case f.check && job.Plan.Differs():
		return coded{errors.Join(append([]error{errors.New("the cluster differs from the input")}, errs...)...),
			exitDiffers}
	case len(errs) > 0:
		return fmt.Errorf("the plan cannot be applied, and nothing was changed:\n%w", errors.Join(errs...))
	case f.dryRun || len(job.Plan.Changes) == 0:
		return nil
	}
	if !f.yes {
		if err := s.confirmPlan(ctx, job.Plan, stdin); err != nil {
			return err
		}
	}
	done, err := job.Run(ctx)
	if total := len(job.Plan.Changes); done < total {
		s.say("odradek: at least %d of %s applied; run the command again to apply the rest", done,
			count(int64(total), "change"))
	} else {
		s.say("applied %s", count(int64(done), "change"))
	}
	return err
}

// interruptible runs a read that can block, such as a read from a terminal or a pipe. It returns early if ctx ends.
func interruptible[T any](ctx context.Context, read func() (T, error)) (value T, err error) {
	type result struct {
		value T
		err   error
	}
	finished := make(chan result, 1)
	go func() {
		value, err := read()
		finished <- result{value, err}
	}()
	select {
	case r := <-finished:
		return r.value, r.err
	case <-ctx.Done():
		return value, ctx.Err()
	}
}
