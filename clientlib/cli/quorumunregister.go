package cli

import (
	"context"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

func quorumUnregister() *cobra.Command {
	return onCluster(&cobra.Command{
		Use: "unregister NODE", Short: "Forget a controller that is gone for good",
		Long: `Has the cluster forget a controller. While it is registered, no feature is raised to a level that it
did not know. Take it out of the voters first; one that still runs registers again.
It needs metadata.version 33: odradek cluster features upgrade.`,
		Example: `  odradek quorum unregister 2`,
		Args:    args(cobra.ExactArgs(1), "the node.id of a controller"),
	}, func(ctx context.Context, s *session, given []string) error {
		id, err := strconv.ParseUint(strings.TrimSpace(given[0]), 10, 31)
		if err != nil {
			return usagef("%q is no node.id: want a number, such as 4", given[0])
		}
		if err := s.admin().UnregisterController(ctx, int32(id)); err != nil {
			return err
		}
		return s.show([]voterJSON{{ID: int32(id), Change: "unregistered"}}, []string{"NODE", "CHANGE"},
			[][]string{{strconv.Itoa(int(id)), "unregistered"}}, nil)
	})
}
