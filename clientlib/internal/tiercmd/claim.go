package tiercmd

import (
	"context"

	"github.com/spf13/cobra"
)

// Claim returns odradek tier claim.
func Claim() Command {
	cmd := &cobra.Command{
		Use: "claim", Short: "Resume uploads after a conflict with a cloned cluster",
		Long: "Declare this cluster the owner of its part of the object store.\n\n" +
			"A cluster that was cloned from disk images has the store ID of the original. When the brokers detect " +
			"this, both clusters stop uploading and deleting. Stop one cluster for good, then run this command on " +
			"the other, followed by odradek tier verify.",
		Example: "  odradek tier claim", Args: cobra.NoArgs,
	}
	action := func(ctx context.Context, s *Session, _ []string) error {
		if err := s.Client.Admin().ClaimTier(ctx, s.progress()); err != nil {
			return err
		}
		brokers, err := s.Client.Admin().TierStatus(ctx)
		if len(brokers) == 0 {
			return err
		}
		id := brokers[0].StoreID
		return s.Show(map[string]any{"store": id, "claimed": true}, []string{"STORE", "STATE"},
			[][]string{{id, "claimed"}}, nil)
	}
	return Command{Command: cmd, Arguments: "no arguments", Action: action}
}
