package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/admin/retention/live"
	"odradek/internal/base/input/textfile"
)

const deletionHelp = "If the change can delete existing records, such as a shorter retention, the command prints a " +
	"warning first. On a terminal, it also asks for confirmation."

// alterFlags are the flags of the commands that change configs.
type alterFlags struct{ dryRun, yes bool }

func (f *alterFlags) add(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "validate the change without applying it")
	cmd.Flags().BoolVarP(&f.yes, "yes", "y", false, "confirm a change that can delete records without a prompt")
}

// alterConfigs warns about changes that can delete records, and then applies the changes. It asks for confirmation only
// if the user can see the question and reply, so that scripts are not blocked.
func (s *session) alterConfigs(ctx context.Context, of clientlib.Resource, f alterFlags,
	changes []clientlib.ConfigChange) error {
	admin := s.admin()
	warnings, err := live.Warnings(ctx, s.client, of, changes)
	if err != nil {
		return err
	}
	for _, warning := range warnings {
		s.say("odradek: warning: %s", warning)
	}
	screen, question := s.cmd.ErrOrStderr(), "the change can delete records permanently"
	if !terminal(screen) {
		screen, question = s.cmd.OutOrStdout(), strings.Join(append(warnings, question), "\n")
	}
	stdin := s.cmd.InOrStdin()
	if len(warnings) > 0 && !f.dryRun && !f.yes && isInteractive(stdin) && terminal(screen) &&
		!confirmed(ctx, stdin, screen, question) {
		return errors.New("the change was not confirmed, and nothing was changed")
	}
	if err := admin.AlterConfigs(ctx, of, f.dryRun, changes...); err != nil || !f.dryRun {
		return err
	}
	for _, change := range changes {
		s.would("change %s", change.Name) // the value may be a secret
	}
	return nil
}

func isInteractive(stdin io.Reader) bool {
	file, isFile := stdin.(io.Writer)
	return isFile && terminal(file)
}

// confirmed prints what is about to happen, and reports whether the user has typed yes.
func confirmed(ctx context.Context, stdin io.Reader, screen io.Writer, summary string) bool {
	fmt.Fprintf(screen, "%s\nType yes to apply it: ", summary)
	reply, err := interruptible(ctx, func() (string, error) {
		return bufio.NewReader(textfile.NewReader(stdin, nil)).ReadString('\n')
	})
	return err == nil && strings.EqualFold(strings.TrimSpace(reply), "yes")
}
