package tiercmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/node/runtime/trouble"
)

type verifiedJSON struct {
	Topic          string      `json:"topic"`
	Partition      int32       `json:"partition"`
	DamagedOffsets int64       `json:"damagedOffsets"`
	Missing        []rangeJSON `json:"missing"`
}

// rangeJSON includes both ends.
type rangeJSON struct {
	First int64 `json:"first"`
	Last  int64 `json:"last"`
}

// Verify returns odradek tier verify.
func Verify() Command {
	cmd := &cobra.Command{
		Use: "verify [TOPIC...]", Short: "Check that the object store has all objects of each partition",
		Long: "Run the daily audit now. Each leader compares the object store with its manifest, uploads missing " +
			"objects again if it still has their records, and deletes unused objects.\n\n" +
			"The command lists each partition with the offsets that are lost, and exits with code 10 if there are " +
			"any. --timeout limits each request, but not the audit.",
		Example: "  odradek tier verify\n  odradek tier verify orders -o json", Args: cobra.ArbitraryArgs,
	}
	return Command{Command: cmd, Action: func(ctx context.Context, s *Session, names []string) error {
		topics, err := s.Client.Admin().Topics(ctx, names...)
		if err != nil {
			return err
		}
		partitions, err := s.Client.Admin().VerifyTier(ctx, s.progress(), names...)
		if err != nil {
			return err
		}
		list, lines := []verifiedJSON{}, [][]string{}
		var losses []string
		for _, p := range partitions {
			ranges, text := missingOf(&p)
			list = append(list, verifiedJSON{p.Topic, p.Partition, p.DamagedOffsets, ranges})
			state := "ok"
			if p.DamagedOffsets > 0 {
				state = "damaged"
				losses = append(losses, fmt.Sprintf("topic %s, partition %d: offsets %s", p.Topic, p.Partition, text))
			}
			lines = append(lines, []string{p.Topic, fmt.Sprint(p.Partition), state, text})
		}
		if len(losses) > 0 {
			err = exitError{fmt.Errorf("objects are missing or corrupt; restore them in the store and verify again, "+
				"or accept the loss by deleting these records:\n%s", strings.Join(losses, "\n")), exitDamaged}
		} else if n := offline(topics); n > 0 {
			err = fmt.Errorf("%s without a leader could not be verified: see odradek cluster health",
				trouble.Plural(n, "partition"))
		} else {
			s.explainAbsent(names, partitions)
		}
		return s.Show(list, []string{"TOPIC", "PARTITION", "STATE", "MISSING"}, lines, err)
	}}
}

func missingOf(p *clientlib.TierPartition) (ranges []rangeJSON, text string) {
	ranges = []rangeJSON{}
	var parts []string
	for _, m := range p.Missing {
		ranges, parts = append(ranges, rangeJSON{m.From, m.To - 1}), append(parts, fmt.Sprintf("%d-%d", m.From, m.To-1))
	}
	if len(parts) == 0 {
		return ranges, "-"
	}
	return ranges, strings.Join(parts, ",")
}
