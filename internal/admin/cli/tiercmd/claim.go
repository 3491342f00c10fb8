package tiercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/trouble"
)

type claimJSON struct {
	Store             string           `json:"store"`
	Claimed           bool             `json:"claimed"`
	Partitions        []differenceJSON `json:"partitions"`
	LaterPoints       *rangeJSON       `json:"laterPoints,omitempty"`
	UnknownTopics     []string         `json:"unknownTopics,omitempty"`
	UnknownPartitions []string         `json:"unknownPartitions,omitempty"`
}

// differenceJSON describes a partition whose objects in the store differ from the cluster metadata.
type differenceJSON struct {
	Topic       string      `json:"topic"`
	Partition   int32       `json:"partition"`
	Adopted     *rangeJSON  `json:"adopted,omitempty"`
	Expiring    *rangeJSON  `json:"expiring,omitempty"` // adopted offsets that retention will delete
	KeptObjects int64       `json:"keptObjects"`
	Missing     []rangeJSON `json:"missing"`
}

// Claim returns odradek tier claim.
func Claim() Command {
	cmd := &cobra.Command{
		Use: "claim", Short: "Resume the use of the object store after a restore, a clone or a lost key",
		Long: "Compare the object store with the metadata, print the difference, and declare this cluster the owner " +
			"of its part of the store. Run it after you have restored the metadata or the whole cluster, before you " +
			"start the producers. If a clone uses the store too, first stop the clone for good, and add " +
			"--keep-log-end, so that the original does not adopt the clone's records.\n\n" +
			"Each partition adopts the objects that continue its log, and uploads again what the store lacks. " +
			"Objects that conflict with the log stay in the store. The topic's retention applies to adopted " +
			"records, and --dry-run warns if it would delete some at once.\n\n" +
			"It exits with code 10 if records are neither in the store nor on the leader's disk.",
		Example: "  odradek tier claim --dry-run\n  odradek tier claim\n  odradek tier claim --allow-empty",
		Args:    cobra.NoArgs,

		Annotations: cmdclass.Destructive.Annotations(),
	}
	var o clientlib.ClaimOptions
	cmd.Flags().BoolVar(&o.DryRun, "dry-run", false, "print the difference, and change nothing")
	cmd.Flags().BoolVar(&o.AllowEmpty, "allow-empty", false,
		"accept a store that has no object of this cluster, such as a new location for the backup")
	cmd.Flags().BoolVar(&o.KeepLogEnd, "keep-log-end", false,
		"do not adopt records beyond the ends of the local logs")
	action := func(ctx context.Context, s *Session, _ []string) error {
		report, err := s.Client.Admin().ClaimTierWith(ctx, o, s.progress())
		if errors.Is(err, clientlib.ErrEmptyStore) && !o.AllowEmpty {
			return fmt.Errorf("%w\nIf tier.url names a new, empty location, add --allow-empty. Records that are only "+
				"in the old location then stay unreadable", err)
		} else if err != nil {
			return err
		}
		out, state := s.describeClaim(report, o.DryRun), "claimed"
		if o.DryRun {
			state = "unchanged"
		} else {
			err = s.finishClaim(ctx, report)
		}
		return s.Show(out, []string{"STORE", "STATE"}, [][]string{{report.StoreID, state}}, err)
	}
	return Command{Command: cmd, Arguments: "no arguments", Action: action}
}

// describeClaim prints the differences between the object store and the cluster metadata, and returns them for JSON
// output.
func (s *Session) describeClaim(r *clientlib.ClaimReport, dryRun bool) claimJSON {
	out := claimJSON{Store: r.StoreID, Claimed: !dryRun, Partitions: []differenceJSON{}, UnknownTopics: r.UnknownTopics,
		UnknownPartitions: r.UnknownPartitions}
	adopted, kept := "adopted", "kept"
	if dryRun {
		adopted, kept = "would adopt", "would keep"
	}
	for i := range r.Partitions {
		p := &r.Partitions[i]
		missing, text := missingRanges(p)
		d := differenceJSON{Topic: p.Topic, Partition: p.Partition, KeptObjects: p.UnknownObjects, Missing: missing}
		if p.Adopted.From < p.Adopted.To {
			d.Adopted = &rangeJSON{p.Adopted.From, p.Adopted.To - 1}
			s.Log("%s-%d: %s offsets %d-%d from the store", p.Topic, p.Partition, adopted, p.Adopted.From,
				p.Adopted.To-1)
		}
		if p.Expiring > p.Adopted.From && d.Adopted != nil {
			d.Expiring = &rangeJSON{p.Adopted.From, min(p.Expiring, p.Adopted.To) - 1}
			s.Log("odradek: %s-%d: the topic's retention deletes offsets %d-%d as soon as they are adopted, unless "+
				"it is paused; if the restore has shortened it, raise it before you claim", p.Topic, p.Partition,
				d.Expiring.First, d.Expiring.Last)
		}
		if p.UnknownObjects > 0 && !p.Tiered && p.UnknownFrom < p.LocalStart {
			s.Log("odradek: %s-%d: the store has records below the log start; a claim adopts them if the topic has "+
				"remote.storage.enable=true", p.Topic, p.Partition)
		}
		if p.UnknownObjects > 0 {
			s.Log("%s-%d: %s %s from offset %d on that the log does not use", p.Topic, p.Partition, kept,
				trouble.Plural(int(p.UnknownObjects), "object"), p.UnknownFrom)
		}
		if len(missing) > 0 {
			s.Log("%s-%d: the store lacks offsets %s, and so does the leader's disk", p.Topic, p.Partition, text)
		}
		if d.Adopted != nil || d.KeptObjects > 0 || len(missing) > 0 {
			out.Partitions = append(out.Partitions, d)
		}
	}
	for _, id := range r.UnknownTopics {
		s.Log("%s the objects of the topic with ID %s, which the metadata does not have", kept, id)
	}
	for _, name := range r.UnknownPartitions {
		s.Log("%s: %s its objects; to adopt them, add the partition or enable remote.storage.enable, and claim again",
			name, kept)
	}
	if r.LastLaterPoint > 0 {
		out.LaterPoints = &rangeJSON{r.FirstLaterPoint, r.LastLaterPoint}
		s.Log("%s restore points up to number %d, which are later than the metadata, for backup.retention.ms", kept,
			r.LastLaterPoint)
	}
	if r.Empty {
		s.Log("the store is empty: the brokers would upload what they have on disk")
	} else if len(out.Partitions)+len(out.UnknownTopics)+len(out.UnknownPartitions) == 0 && out.LaterPoints == nil {
		s.Log("the store has nothing that the metadata lacks, and no record is missing")
	}
	return out
}

// finishClaim creates a new restore point if backups are enabled, so that the claimed store has a current one. It
// returns an error if the claim found lost records.
func (s *Session) finishClaim(ctx context.Context, r *clientlib.ClaimReport) error {
	admin := s.Client.Admin()
	brokers, _ := admin.TierStatus(ctx)
	disabled := func(b clientlib.TierStatus) bool { return !b.Backup.Enabled }
	if len(brokers) > 0 && !slices.ContainsFunc(brokers, disabled) {
		if _, err := admin.CreateRestorePoint(ctx, s.progress()); err != nil {
			return fmt.Errorf("the store is claimed, but there is no new restore point yet: %w", err)
		}
	}
	if topics, err := admin.Topics(ctx); err == nil && countOffline(topics) > 0 {
		s.Log("odradek: %s without a leader will be compared with the store after an election",
			trouble.Plural(countOffline(topics), "partition"))
	}
	return lossError(r.Partitions)
}
