package tiercmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/internal/admin/restore"
	"odradek/internal/admin/restore/plan"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/quantity"
	"odradek/internal/base/trouble"
	"odradek/internal/base/units"
)

const restoreHelp = "Restore topics from a restore point into a running cluster, and wait until all their partitions " +
	"serve clients. Record offsets are preserved.\n\n" +
	"Without --topic, the command restores all topics with their configurations and committed offsets, and the " +
	"users, ACLs, quotas, group configurations and cluster-wide broker defaults. With --topic, it restores only " +
	"those topics, and their committed offsets only with --offsets.\n\n" +
	"A restore never overwrites: if a topic exists, the command exits with code 6 before it changes anything. To " +
	"continue an interrupted restore, run the same command again. --from must be in the bucket of the cluster's " +
	"tier.url. --timeout limits each request, and --stall-timeout ends a restore that makes no progress.\n\n" +
	"If objects of the restore point are missing, corrupt or encrypted with an unknown key, the command fails. With " +
	"--allow-loss it restores the rest, and lists the lost offsets."

const restoreExamples = `  odradek restore --from 's3://logs/prod?region=eu-central-1' --dry-run
  odradek restore --from 's3://logs/prod?region=eu-central-1'
  odradek restore --from file:///mnt/backup --topic orders=orders-old --at 2026-01-31T12:00:00Z
  odradek restore --from file:///mnt/backup --dry-run --read-data`

type restoreFlags struct {
	restore.Options
	at              string
	topics, configs []string
}

// Restore returns odradek restore.
func Restore() Command {
	cmd := &cobra.Command{Use: "restore --from URL", Short: "Restore topics or a whole cluster from a backup",
		Long: restoreHelp, Example: restoreExamples, Args: cobra.NoArgs,

		Annotations: cmdclass.Destructive.Annotations()}
	f, flags := &restoreFlags{}, cmd.Flags()
	sourceFlags(cmd, &f.From)
	flags.Int64Var(&f.Point, "point", 0, "number of the restore point (default: the newest)")
	flags.StringVar(&f.at, "at", "",
		"use the newest restore point that is not after this time, such as 2026-01-31T12:00Z or -1h")
	flags.StringArrayVar(&f.topics, "topic", nil, "topic to restore, as NAME or NAME=NEW to rename it (repeatable)")
	flags.BoolVar(&f.Offsets, "offsets", false, "with --topic, also restore the committed offsets of those topics")
	flags.Int16VarP(&f.ReplicationFactor, "replicas", "r", 0,
		"replication factor (default: that of the source, but at most the number of brokers)")
	flags.StringArrayVarP(&f.configs, "config", "c", nil,
		"topic config as key=value that overrides the source's (repeatable), or a client properties file")
	flags.BoolVar(&f.AllowPartial, "allow-partial", false,
		"accept a restore point during which a partition was offline, which may split transactions")
	flags.BoolVar(&f.DryRun, "dry-run", false, "verify the restore point and print the topics without restoring them")
	flags.BoolVar(&f.ReadData, "read-data", false, "before restoring, download all records and verify their checksums")
	flags.BoolVar(&f.AllowLoss, "allow-loss", false,
		"restore what is left of a damaged restore point, and list the lost offsets (reads all records first)")
	flags.BoolVar(&f.SecurityOnly, "security-only", false, "restore only the SCRAM users, ACLs and quotas")
	flags.Var(quantity.DurationFlag(&f.StallTimeout, restore.DefaultStallTimeout), "stall-timeout",
		"fail after this long without progress if the cluster reports a problem, or else after ten times as long")
	action := func(ctx context.Context, s *Session, _ []string) error {
		o, err := f.options(cmd)
		if err != nil {
			return err
		}
		o.Note, o.Progress = func(text string) { s.Log("odradek: %s", text) }, s.progress()
		result, err := restore.Run(ctx, s.Client, o)
		if err != nil {
			return withExitCode(err)
		}
		return s.showRestore(result, o.DryRun)
	}
	return Command{Command: cmd, Arguments: "no arguments (select topics with --topic)", Action: action}
}

func (f *restoreFlags) options(cmd *cobra.Command) (o restore.Options, err error) {
	o = f.Options
	given := cmd.Flags().Changed
	switch err = checkSource(cmd); {
	case err != nil:
		return o, err
	case given("point") && given("at"):
		return o, usagef("--point and --at exclude each other: use one of them")
	case given("point") && o.Point < 1:
		return o, usagef("invalid --point %d: odradek backup list shows the numbers, which start at 1", o.Point)
	case o.StallTimeout <= 0:
		return o, usagef("invalid --stall-timeout %v: expected a positive duration, such as 5m", o.StallTimeout)
	case o.SecurityOnly && (slices.ContainsFunc([]string{"topic", "offsets", "replicas"}, given) || len(f.configs) > 0):
		return o, usagef("--security-only restores no topics: remove --topic, --offsets, --replicas and -c")
	case given("replicas") && o.ReplicationFactor < 1:
		return o, usagef("invalid --replicas %d: expected at least 1", o.ReplicationFactor)
	}
	if given("at") {
		if o.At, _, err = quantity.ParseTime(f.at, time.Now(), nil); err != nil {
			return o, usagef("invalid --at %q: %w", f.at, err)
		} else if o.At.Unix() < 0 {
			return o, usagef("invalid --at %q: expected a time after 1970", f.at)
		}
	}
	for _, text := range f.topics {
		from, to, renamed := strings.Cut(text, "=")
		if from == "" || renamed && to == "" {
			return o, usagef("invalid --topic %s: expected NAME or NAME=NEW", text)
		}
		o.Topics = append(o.Topics, plan.Selection{From: from, To: to})
	}
	o.Configs, err = topicConfigs(f.configs)
	return o, err
}

// topicConfigs parses the -c flags. If a key is repeated, its last value applies.
func topicConfigs(given []string) (entries []config.Entry, err error) {
	for _, text := range given {
		key, value, ok := strings.Cut(text, "=")
		if key = strings.ToLower(strings.TrimSpace(key)); !ok || key == "" {
			return nil, usagef("invalid -c %s: expected key=value, or an existing client properties file", text)
		}
		k, known := config.Find(config.TopicKeys, key)
		if !known {
			return nil, usagef("invalid -c %s: %s is not a topic property; see odradek config explain", text, key)
		}
		if err := units.Check(key, value); err != nil {
			return nil, usagef("invalid -c %s: %w", text, err)
		}
		value = units.Read(key, strings.TrimSpace(value))
		if err := k.Check(value); err != nil {
			return nil, usagef("invalid -c %s: %w", text, err)
		}
		entries = slices.DeleteFunc(entries, func(e config.Entry) bool { return e.Key == key })
		entries = append(entries, config.Entry{Key: key, Value: value})
	}
	return entries, nil
}

type restoredJSON struct {
	clientlib.RestorePoint
	Source   string              `json:"source"` // the store ID
	DryRun   bool                `json:"dryRun"`
	Topics   []restoredTopicJSON `json:"topics"`
	Groups   []string            `json:"groups"`
	Settings int                 `json:"settings"`
	Lost     []lostJSON          `json:"lost"`
	Warnings []string            `json:"warnings"`
}

type lostJSON struct {
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	FirstOffset int64  `json:"firstOffset"`
	LastOffset  int64  `json:"lastOffset"`
	Cause       string `json:"cause"`
}

type restoredTopicJSON struct {
	Topic             string `json:"topic"`
	From              string `json:"from"`
	Partitions        int    `json:"partitions"`
	ReplicationFactor int16  `json:"replicationFactor"`
	Bytes             int64  `json:"bytes"`
	BorrowedBytes     int64  `json:"borrowedBytes"`
}

func (s *Session) showRestore(r *restore.Result, dry bool) error {
	out := restoredJSON{r.Point, r.StoreID, dry, []restoredTopicJSON{}, []string{}, len(r.Plan.Settings),
		[]lostJSON{}, append([]string{}, r.Plan.Warnings...)}
	for _, l := range r.Plan.Lost {
		out.Lost = append(out.Lost, lostJSON{l.Topic, l.Partition, int64(l.From), int64(l.To) - 1, l.Cause})
	}
	var lines [][]string
	var borrowed int64
	for _, t := range r.Plan.Topics {
		n := len(t.Restore.Partitions)
		out.Topics = append(out.Topics, restoredTopicJSON{t.Name, t.From, n, t.ReplicationFactor, t.Bytes, t.Borrowed})
		lines = append(lines, []string{t.Name, t.From, fmt.Sprint(n), fmt.Sprint(t.ReplicationFactor), s.Bytes(t.Bytes),
			s.Bytes(t.Borrowed)})
		borrowed += t.Borrowed
	}
	for _, g := range r.Plan.Groups {
		out.Groups = append(out.Groups, g.ID)
	}
	err := s.Show(out, []string{"TOPIC", "FROM", "PARTITIONS", "REPLICAS", "SIZE", "BORROWED"}, lines, nil)
	verb := "restored"
	if dry {
		verb = "dry run: would restore"
	}
	s.Log("%s %s, the offsets of %s, and %s from point %d (%s)", verb, trouble.Plural(len(out.Topics), "topic"),
		trouble.Plural(len(out.Groups), "group"), trouble.Plural(out.Settings, "setting"), r.Point.Number,
		r.Point.Time.Format(time.RFC3339Nano))
	s.logLosses(r.Plan.Lost)
	if borrowed > 0 && !dry {
		s.Log("keep the source until odradek tier status shows no borrowed bytes: the brokers are copying %s from it",
			units.Size(borrowed))
	}
	return err
}

func (s *Session) logLosses(losses []plan.Loss) {
	total := 0
	for _, l := range losses {
		total += int(l.To - l.From)
	}
	if total > 0 {
		s.Log("lost %s, which consumers skip:", trouble.Plural(total, "offset"))
	}
	for _, l := range losses {
		s.Log("  %s", restore.DescribeLoss(l))
	}
}
