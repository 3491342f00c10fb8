package cli

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/core/errcode"
	"odradek/internal/base/input/cmdclass"
)

func quorumUnregister() *cobra.Command {
	cmd := onCluster(&cobra.Command{
		Use: "unregister NODE", Short: "Unregister a decommissioned controller",
		Long: "Remove the registration of a controller. While a controller is registered, you cannot upgrade a " +
			"feature to a level that it does not support.\n\n" +
			"First remove the controller from the voters and stop it, because a running controller registers again. " +
			"This command requires metadata.version 33 (see odradek cluster features upgrade).",
		Example: `  odradek quorum unregister 2`,
		Args:    args(cobra.ExactArgs(1), "the node.id of a controller"),

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(ctx context.Context, s *session, given []string) error {
		id, err := strconv.ParseUint(strings.TrimSpace(given[0]), 10, 31)
		if err != nil {
			return usagef("invalid node.id %q: expected a number, such as 4", given[0])
		}
		if s.isDryRun() {
			return s.previewUnregistration(ctx, int32(id))
		}
		if err := s.admin().UnregisterController(ctx, int32(id)); clientlib.Code(err) == errcode.UnsupportedVersion {
			return fmt.Errorf("%w; first run odradek cluster features upgrade metadata.version=33, which you cannot "+
				"undo; until you need a higher feature level, the registration does no harm", err)
		} else if err != nil {
			return err
		}
		return s.show([]voterJSON{{ID: int32(id), Change: "unregistered"}}, []string{"NODE", "CHANGE"},
			[][]string{{strconv.Itoa(int(id)), "unregistered"}}, nil)
	})
	return cmdclass.WithDryRun(cmd)
}
