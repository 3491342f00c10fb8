package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/core/image"
	"odradek/internal/admin/cli/tiercmd"
	"odradek/internal/base/input/cmdclass"
)

type featuresJSON struct {
	Epoch    int64         `json:"epoch"` // the epoch of the finalized levels
	Features []featureJSON `json:"features"`
}

type featureJSON struct {
	Name  string `json:"name"`
	Level int16  `json:"level"` // the finalized level; 0 if there is none
	Min   int16  `json:"min"`   // the range that every broker supports
	Max   int16  `json:"max"`
}

func clusterFeatures() *cobra.Command {
	cmd := onCluster(&cobra.Command{
		Use: "features", Short: "List, upgrade or downgrade cluster feature levels, such as metadata.version",
		Long: "List each cluster feature with its finalized level (the level in effect on all nodes), the range of " +
			"levels that all brokers support, and the epoch of the finalized levels.",
		Example: `  odradek cluster features
  odradek cluster features -o json
  odradek cluster features upgrade --dry-run`,
		Args: args(cobra.NoArgs, "no arguments, or upgrade or downgrade"),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		features, err := s.admin().Features(ctx)
		if err != nil {
			return err
		}
		view := featuresJSON{features.Epoch, []featureJSON{}}
		var lines [][]string
		for _, f := range features.List {
			view.Features = append(view.Features, featureJSON(f))
			lines = append(lines, []string{f.Name, formatLevel(f.Level), fmt.Sprintf("%d-%d", f.Min, f.Max),
				strconv.FormatInt(features.Epoch, 10)})
		}
		return s.show(view, []string{"FEATURE", "LEVEL", "SUPPORTED", "EPOCH"}, lines, nil)
	})
	cmd.AddCommand(featuresUpgrade(nil), storeCommand(tiercmd.Downgrade()))
	return cmd
}

func formatLevel(n int16) string { return strconv.Itoa(int(n)) }

// Raised describes the upgrade of one feature level.
type Raised struct {
	Name string `json:"name"`
	From int16  `json:"from"`
	To   int16  `json:"to"`
}

var raisedHeadings = []string{"FEATURE", "FROM", "TO"}

func raisedLines(list []Raised) (lines [][]string) {
	for _, r := range list {
		lines = append(lines, []string{r.Name, formatLevel(r.From), formatLevel(r.To)})
	}
	return lines
}

func featuresUpgrade(by Rehearser) *cobra.Command {
	var wanted []string
	var dry bool
	rehearsal := rehearsalFlags{rehearser: by}
	cmd := onCluster(&cobra.Command{
		Use: "upgrade [NAME=LEVEL...]", Short: "Upgrade feature levels",
		Long: "Upgrade the named features atomically and print their old and new levels. Without arguments, upgrade " +
			"every feature except kraft.version to the highest level that all brokers support.\n\n" +
			"Upgrade features only after all nodes run the new release and you no longer plan to roll back. An older " +
			"release cannot read a metadata log with a level that it does not support, and many levels cannot be " +
			"downgraded.",
		Example: `  odradek cluster features upgrade --dry-run           # validate and print the upgrade
  odradek cluster features upgrade
  odradek cluster features upgrade --feature metadata.version=30
  odradek cluster features upgrade kraft.version=1     # enable the dynamic quorum (irreversible)`,
		Args: cobra.ArbitraryArgs,

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(ctx context.Context, s *session, named []string) error {
		if i := slices.IndexFunc(named, func(w string) bool { return !strings.Contains(w, "=") }); i >= 0 {
			return usagef("invalid argument %s: expected NAME=LEVEL, such as kraft.version=1", named[i])
		}
		levels, err := featureLevels(slices.Concat(wanted, named))
		if err != nil {
			return err
		}
		if err := rehearsal.check(s.cmd, dry); err != nil {
			return err
		}
		if rehearsal.enabled {
			return rehearsal.run(ctx, s, levels)
		}
		features, err := s.admin().Features(ctx)
		if err != nil {
			return err
		}
		list := []Raised{}
		for _, r := range featureUpgrades(features.List, levels) {
			if r.To < r.From {
				return fmt.Errorf("feature %s is already at level %d, and this command cannot downgrade: use odradek "+
					"cluster features downgrade, which works only if the metadata format is the same at both levels",
					r.Name, r.From)
			}
			levels[r.Name] = r.To
			list = append(list, r)
		}
		if len(levels) == 0 {
			s.say("all features are already at the highest level that all brokers support")
		} else if err := s.admin().RaiseFeatures(ctx, dry, levels); err != nil {
			return err
		}
		return s.show(list, raisedHeadings, raisedLines(list), nil)
	})
	cmd.Flags().StringArrayVar(&wanted, "feature", nil, "feature to upgrade, as NAME=LEVEL (repeatable)")
	cmd.Flags().BoolVar(&dry, "dry-run", false, "validate the change without applying it")
	rehearsal.flags(cmd)
	return cmd
}

// featureLevels parses the NAME=LEVEL arguments.
func featureLevels(wanted []string) (map[string]int16, error) {
	levels := map[string]int16{}
	for _, w := range wanted {
		name, text, _ := strings.Cut(w, "=")
		n, err := strconv.ParseInt(text, 10, 16)
		if name == "" || err != nil || n < 1 {
			return nil, usagef("invalid --feature %s: expected NAME=LEVEL with a level of 1 or more, such as "+
				"metadata.version=30", w)
		}
		if _, again := levels[name]; again {
			return nil, usagef("invalid --feature %s: %s is specified twice", w, name)
		}
		levels[name] = int16(n)
	}
	if _, named := levels[image.KRaftFeature]; named && len(levels) > 1 {
		return nil, usagef("upgrade %s in a separate command, because that upgrade is irreversible", image.KRaftFeature)
	}
	return levels, nil
}

// featureUpgrades returns the level changes for the wanted levels. If none are given, it upgrades every feature except
// kraft.version to the highest supported level.
func featureUpgrades(features []clientlib.Feature, wanted map[string]int16) (out []Raised) {
	find := func(name string) (f clientlib.Feature) {
		if i := slices.IndexFunc(features, func(f clientlib.Feature) bool { return f.Name == name }); i >= 0 {
			f = features[i]
		}
		return f
	}
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		if f := find(name); f.Level != wanted[name] {
			out = append(out, Raised{name, f.Level, wanted[name]})
		}
	}
	for _, f := range features {
		if len(wanted) == 0 && f.Max > f.Level && f.Name != image.KRaftFeature {
			out = append(out, Raised{f.Name, f.Level, f.Max})
		}
	}
	return out
}
