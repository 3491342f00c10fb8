package cli

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"odradek/clientlib"
)

// Rehearser simulates a feature upgrade without changing the cluster. The command prints a non-nil result even if there
// is also an error.
type Rehearser func(context.Context, Rehearsal) (*Rehearsed, error)

// Rehearsal is the request of cluster features upgrade --rehearse.
type Rehearsal struct {
	Admin  *clientlib.Admin
	Levels map[string]int16 // empty means the highest supported levels
	Seeds  string           // a range, such as 0-99
	Save   string           // optional file for the cluster description
	Log    io.Writer        // receives progress messages
}

// Rehearsed is the result of a rehearsal.
type Rehearsed struct {
	Levels   []Raised `json:"levels"`
	Release  string   `json:"release"` // the release that nodes started with; empty for this one
	Seeds    int      `json:"seeds"`
	Raised   int      `json:"raised"`    // seeds in which the levels were upgraded
	WentBack int      `json:"went_back"` // seeds in which a node was rolled back
	Failed   []uint64 `json:"failed"`
	LeftOut  []string `json:"left_out"` // config keys and features that are not simulated
}

// Rehearsing adds the flag --rehearse to the features upgrade subcommand of cluster.
func Rehearsing(cluster *cobra.Command, by Rehearser) {
	upgrade, _, err := cluster.Find([]string{"features", "upgrade"})
	if err != nil {
		panic("invariant: " + err.Error())
	}
	features := upgrade.Parent()
	features.RemoveCommand(upgrade)
	features.AddCommand(featuresUpgrade(by))
}

// rehearsalFlags holds the flags of a rehearsal.
type rehearsalFlags struct {
	rehearser   Rehearser
	enabled     bool
	seeds, save string
}

func (r *rehearsalFlags) flags(cmd *cobra.Command) {
	if r.rehearser == nil {
		return
	}
	cmd.Long += "\n\n--rehearse does not change the cluster. It runs simulations with this cluster's nodes, feature " +
		"levels, topics and settings. Each simulation performs a rolling restart under faults and then upgrades the " +
		"features. If a seed fails, the command exits with the same code as odradek sim and writes rehearsal.json, " +
		"with which you can reproduce the failure."
	cmd.Example += "\n  odradek cluster features upgrade --rehearse          # test the upgrade in the simulator"
	cmd.Flags().BoolVar(&r.enabled, "rehearse", false,
		"test the upgrade in simulations of this cluster, without changing the cluster")
	cmd.Flags().StringVar(&r.seeds, "seeds", "0-99",
		"with --rehearse, the range of random seeds to simulate, one run per seed, such as 0-999")
	cmd.Flags().StringVar(&r.save, "save", "",
		"with --rehearse, save the cluster description to this file for odradek sim --rehearsal")
}

// check rejects invalid flag combinations. A user who forgets --rehearse must not trigger a real upgrade.
func (r *rehearsalFlags) check(cmd *cobra.Command, dry bool) error {
	switch {
	case r.enabled && dry:
		return usagef("--dry-run and --rehearse cannot be combined: --dry-run validates against the cluster, and " +
			"--rehearse runs the simulator")
	case !r.enabled && (cmd.Flags().Changed("seeds") || cmd.Flags().Changed("save")):
		return usagef("--seeds and --save require --rehearse; no feature was upgraded")
	}
	return nil
}

func (r *rehearsalFlags) run(ctx context.Context, s *session, levels map[string]int16) error {
	result, err := r.rehearser(ctx, Rehearsal{s.admin(), levels, r.seeds, r.save, s.cmd.ErrOrStderr()})
	if result == nil {
		return err
	}
	if writeErr := s.show(result, raisedHeadings, raisedLines(result.Levels), nil); writeErr != nil {
		return writeErr
	}
	s.say("%d simulations, %d failed; features were upgraded in %d runs, and a node was rolled back in %d",
		result.Seeds,
		len(result.Failed),
		result.Raised, result.WentBack)
	return err
}
