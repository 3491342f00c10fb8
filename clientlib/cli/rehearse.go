package cli

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"odradek/clientlib"
)

// Rehearser tries a raise of levels somewhere else than in the cluster. What it returns is shown,
// also beside an error.
type Rehearser func(context.Context, Rehearsal) (*Rehearsed, error)

// Rehearsal is what cluster features upgrade --rehearse asks for.
type Rehearsal struct {
	Admin  *clientlib.Admin
	Levels map[string]int16 // empty: the highest
	Seeds  string           // A-B
	Save   string           // a file for what the cluster is like; empty: none is asked for
	Log    io.Writer        // for people
}

// Rehearsed is what came of it.
type Rehearsed struct {
	Levels   []Raised `json:"levels"`
	Release  string   `json:"release"` // that nodes began with; empty: this one
	Seeds    int      `json:"seeds"`
	Raised   int      `json:"raised"`    // seeds in which the levels were
	WentBack int      `json:"went_back"` // seeds in which a node did
	Failed   []uint64 `json:"failed"`
	LeftOut  []string `json:"left_out"` // keys and features that the cluster has and no world
}

// Rehearsing gives features upgrade, below the command cluster, the flag --rehearse.
func Rehearsing(cluster *cobra.Command, by Rehearser) {
	upgrade, _, err := cluster.Find([]string{"features", "upgrade"})
	if err != nil {
		panic("invariant: " + err.Error())
	}
	features := upgrade.Parent()
	features.RemoveCommand(upgrade)
	features.AddCommand(featuresUpgrade(by))
}

// rehearsing are the flags of a rehearsal.
type rehearsing struct {
	by          Rehearser
	on          bool
	seeds, save string
}

func (r *rehearsing) flags(cmd *cobra.Command) {
	if r.by == nil {
		return
	}
	cmd.Long += "\n\n--rehearse does not change the cluster. It runs simulations with this cluster's nodes, feature " +
		"levels, topics and settings. Each simulation performs a rolling restart under faults and then upgrades the " +
		"features. If a seed fails, the command exits with the same code as odradek sim and writes rehearsal.json, " +
		"with which you can reproduce the failure."
	cmd.Example += "\n  odradek cluster features upgrade --rehearse          # test the upgrade in the simulator"
	cmd.Flags().BoolVar(&r.on, "rehearse", false,
		"test the upgrade in simulations of this cluster, without changing the cluster")
	cmd.Flags().StringVar(&r.seeds, "seeds", "0-99",
		"with --rehearse, the range of random seeds to simulate, one run per seed, such as 0-999")
	cmd.Flags().StringVar(&r.save, "save", "",
		"with --rehearse, save the cluster description to this file for odradek sim --rehearsal")
}

// check refuses flags that do not go together. Who forgets --rehearse must not raise anything.
func (r *rehearsing) check(cmd *cobra.Command, dry bool) error {
	switch {
	case r.on && dry:
		return usagef("--dry-run and --rehearse cannot be combined: --dry-run validates against the cluster, and " +
			"--rehearse runs the simulator")
	case !r.on && (cmd.Flags().Changed("seeds") || cmd.Flags().Changed("save")):
		return usagef("--seeds and --save require --rehearse; no feature was upgraded")
	}
	return nil
}

func (r *rehearsing) run(ctx context.Context, s *session, levels map[string]int16) error {
	told, err := r.by(ctx, Rehearsal{s.admin(), levels, r.seeds, r.save, s.cmd.ErrOrStderr()})
	if told == nil {
		return err
	}
	if writing := s.show(told, raisedHeadings, raisedLines(told.Levels), nil); writing != nil {
		return writing
	}
	s.say("%d simulations, %d failed; features were upgraded in %d runs, and a node was rolled back in %d", told.Seeds,
		len(told.Failed),
		told.Raised, told.WentBack)
	return err
}
