package tiercmd

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/core/tier"
	"odradek/internal/base/input/cmdclass"
)

type downgradeJSON struct {
	Name string `json:"name"`
	From int16  `json:"from"`
	To   int16  `json:"to"`
}

// Downgrade returns odradek cluster features downgrade.
func Downgrade() Command {
	cmd := &cobra.Command{
		Use: "downgrade NAME=LEVEL", Short: "Downgrade or disable a feature",
		Long: "Lower the level of a feature, and print its old and new level. Level 0 disables the feature. The " +
			"controller rejects a downgrade that would lose metadata.\n\n" +
			"Disable " + tier.Feature + " before you return to Apache Kafka or to a release without tiered storage. " +
			"The error message names each step that remains.",
		Example: "  odradek cluster features downgrade " + tier.Feature + "=0 --dry-run\n" +
			"  odradek cluster features downgrade " + tier.Feature + "=0",
		Args: cobra.ExactArgs(1),

		Annotations: cmdclass.Destructive.Annotations(),
	}
	dryRun := cmd.Flags().Bool("dry-run", false, "validate the change without applying it")
	action := func(ctx context.Context, s *Session, args []string) error {
		name, text, _ := strings.Cut(args[0], "=")
		level, err := strconv.ParseUint(text, 10, 15)
		if name == "" || err != nil {
			return usagef("invalid argument %s: expected NAME=LEVEL, such as %s=0", args[0], tier.Feature)
		}
		features, err := s.Client.Admin().Features(ctx)
		if err != nil {
			return err
		}
		change := downgradeJSON{Name: name, To: int16(level)}
		if i := slices.IndexFunc(features.List, func(f clientlib.Feature) bool { return f.Name == name }); i >= 0 {
			change.From = features.List[i].Level
		}
		if err := s.Client.Admin().LowerFeatures(ctx, *dryRun, map[string]int16{name: change.To}); err != nil {
			return err
		}
		return s.Show([]downgradeJSON{change}, []string{"FEATURE", "FROM", "TO"},
			[][]string{{name, fmt.Sprint(change.From), fmt.Sprint(change.To)}}, nil)
	}
	return Command{Command: cmd, Arguments: "NAME=LEVEL", Action: action}
}
