package tiercmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/trouble"
)

type verifiedJSON struct {
	Topic          string      `json:"topic"`
	Partition      int32       `json:"partition"`
	DamagedOffsets int64       `json:"damagedOffsets"`
	Missing        []rangeJSON `json:"missing"`
	UnknownObjects int64       `json:"unknownObjects"`
}

// rangeJSON is a range of offsets or restore point numbers that includes both First and Last.
type rangeJSON struct {
	First int64 `json:"first"`
	Last  int64 `json:"last"`
}

// Verify returns odradek tier verify.
func Verify() Command {
	cmd := &cobra.Command{
		Use: "verify [TOPIC...]", Short: "Check that the object store has all objects of each partition",
		Long: "Run the daily audit now. Each leader compares the object store with its manifest, and uploads missing " +
			"objects again if it still has their records. The command also checks the newest restore point, and " +
			"creates a new one if that lacked an object.\n\n" +
			"The command lists each partition with the offsets that are lost, and exits with code 10 if there are " +
			"any. It fails if the audit makes no progress for --timeout because of an error.",
		Example: "  odradek tier verify\n  odradek tier verify orders --read-data -o json", Args: cobra.ArbitraryArgs,

		Annotations: cmdclass.Routine.Annotations(),
	}
	var o clientlib.VerifyOptions
	cmd.Flags().BoolVar(&o.ReadData, "read-data", false, "also download all objects, and verify their content")
	cmd.Flags().BoolVar(&o.DeleteUnknown, "delete-unknown", false,
		"combine tier delete-kept, release-point, release-lost-key (without TOPIC) and accept-corruption (with "+
			"TOPIC), without a confirmation; prefer those commands")
	cmdclass.Destructive.MarkFlags(cmdclass.WithDryRun(cmd), "delete-unknown")
	return Command{Command: cmd, Action: func(ctx context.Context, s *Session, names []string) error {
		topics, err := s.Client.Admin().Topics(ctx, names...)
		if err != nil {
			return err
		}
		if cmdclass.IsDryRun(cmd) {
			return s.previewVerification(ctx, names, o.DeleteUnknown)
		}
		if o.Topics = names; o.DeleteUnknown {
			s.logRelease(ctx, names)
		}
		report, err := s.Client.Admin().VerifyTierWith(ctx, o, s.progress())
		if err != nil {
			return err
		}
		list, lines := s.describeVerified(report.Partitions, o.DeleteUnknown)
		point := report.Replacement
		if point.Number != 0 && !point.Damaged {
			s.Log("the newest restore point lacked objects, so point %d has replaced it; earlier points may be "+
				"incomplete", point.Number)
		}
		switch err = lossError(report.Partitions); {
		case err != nil:
		case point.Damaged:
			err = damagedPoint(point)
		case countOffline(topics) > 0:
			err = fmt.Errorf("%s without a leader could not be verified: see odradek cluster health",
				trouble.Plural(countOffline(topics), "partition"))
		default:
			s.explainAbsent(names, report.Partitions)
		}
		return s.Show(list, []string{"TOPIC", "PARTITION", "STATE", "MISSING"}, lines, err)
	}}
}

// previewVerification uses the findings of the last audit, because an audit uploads objects.
func (s *Session) previewVerification(ctx context.Context, topics []string, deleteUnknown bool) error {
	brokers, err := s.Client.Admin().TierStatus(ctx, topics...)
	if err != nil {
		return err
	}
	s.Log("dry run: would audit %s", trouble.Plural(len(clientlib.TierPartitions(brokers)), "partition"))
	if !deleteUnknown {
		return nil
	}
	data := keptObjects(brokers, topics)
	if held := HeldPointOf(brokers); held.Topic != "" && (len(topics) == 0 || slices.Contains(topics, held.Topic)) {
		data = append(data, lastCopyPoint(brokers, []string{held.Topic})...)
	}
	if len(topics) == 0 {
		data = append(data, lostKeyPoints(brokers, topics)...)
	} else {
		data = append(data, corruptRecords(brokers, topics)...)
	}
	s.Log("dry run: would give up %s", strings.Join(append(data, "any unknown objects that the audit finds"), "; "))
	return nil
}

func (s *Session) describeVerified(partitions []clientlib.TierPartition, deleted bool) ([]verifiedJSON, [][]string) {
	list, lines := []verifiedJSON{}, [][]string{}
	for _, p := range partitions {
		ranges, text := missingRanges(&p)
		list = append(list, verifiedJSON{p.Topic, p.Partition, p.DamagedOffsets, ranges, p.UnknownObjects})
		state := "ok"
		if p.DamagedOffsets > 0 {
			state = "damaged"
		} else if p.Restoring { // The leader has not audited it.
			state = "restoring"
		}
		lines = append(lines, []string{p.Topic, fmt.Sprint(p.Partition), state, text})
		if objects := trouble.Plural(int(p.UnknownObjects), "unknown object"); deleted && p.UnknownObjects > 0 {
			s.Log("odradek: %s-%d keeps %s, which restore points may need: run the command again after "+
				"backup.retention.ms", p.Topic, p.Partition, objects)
		} else if p.Kept {
			s.Log("%s-%d keeps %s from offset %d on; odradek tier delete-kept deletes them", p.Topic, p.Partition,
				objects, p.UnknownFrom)
		}
	}
	return list, lines
}

// lossError returns an error that lists the partitions with missing or corrupt objects, or nil if there are none.
func lossError(partitions []clientlib.TierPartition) error {
	var losses []string
	for _, p := range partitions {
		if _, text := missingRanges(&p); p.DamagedOffsets > 0 {
			losses = append(losses, fmt.Sprintf("topic %s, partition %d: offsets %s", p.Topic, p.Partition, text))
		}
	}
	if len(losses) == 0 {
		return nil
	}
	return exitError{fmt.Errorf("objects are missing or corrupt, or the only replica was corrupt before the upload; "+
		"restore lost objects in the store and run odradek tier verify, or restore the topic from a point before the "+
		"upload, or look for *.rescued files on the replicas, or else accept the loss by deleting these records (in "+
		"a compacted topic, with odradek tier accept-corruption TOPIC):\n%s", strings.Join(losses, "\n")),
		exitDamaged}
}

func damagedPoint(p clientlib.RestorePoint) error {
	return exitError{fmt.Errorf("restore point %d lacks records that were lost in the store or corrupt on a broker: "+
		"odradek tier verify lists them", p.Number), exitDamaged}
}

func missingRanges(p *clientlib.TierPartition) (ranges []rangeJSON, text string) {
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
