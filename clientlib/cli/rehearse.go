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
	cmd.Long += "\n--rehearse changes nothing: the simulator makes worlds with this cluster's nodes, levels, " +
		"topics and settings, restarts them one by one under faults, and raises the levels there. If a seed fails " +
		"the exit code is that of odradek sim, and rehearsal.json has what runs it again."
	cmd.Example += "\n  odradek cluster features upgrade --rehearse                      # in the simulator"
	cmd.Flags().BoolVar(&r.on, "rehearse", false, "do it in simulated worlds that are like the cluster, and only there")
	cmd.Flags().StringVar(&r.seeds, "seeds", "0-99", "with --rehearse: the seeds of the worlds, as A-B")
	cmd.Flags().StringVar(&r.save, "save", "", "with --rehearse: write what the cluster is like to this file, "+
		"for odradek sim --rehearsal")
}

// check refuses flags that do not go together. Who forgets --rehearse must not raise anything.
func (r *rehearsing) check(cmd *cobra.Command, dry bool) error {
	switch {
	case r.on && dry:
		return usagef("--dry-run asks the cluster, --rehearse the simulator: give one of them")
	case !r.on && (cmd.Flags().Changed("seeds") || cmd.Flags().Changed("save")):
		return usagef("--seeds and --save go with --rehearse; nothing was raised")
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
	s.say("%d seeds, %d failed; levels were raised in %d, a node went back in %d", told.Seeds, len(told.Failed),
		told.Raised, told.WentBack)
	return err
}
