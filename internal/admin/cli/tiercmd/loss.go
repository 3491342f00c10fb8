package tiercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/poll"
	"odradek/internal/base/trouble"
)

// lossCommand gives up one kind of data in the object store.
type lossCommand struct {
	use, short, long, example string
	args                      cobra.PositionalArgs
	arguments                 string
	loss                      clientlib.TierLoss
	// find describes the data that the command would give up.
	find func(brokers []clientlib.TierStatus, topics []string) []string
	// whyLeft is the usual reason for data that the brokers still report afterwards.
	whyLeft string
}

var lossCommands = []lossCommand{{
	use: "delete-kept [TOPIC...]", short: "Delete the objects that conflict with a topic's log",
	long: "Delete the objects that odradek tier claim has kept, and other segment objects that no manifest lists. " +
		"They may have the only copy of records from before a restore. Without TOPIC, " +
		"the command applies to all topics.",
	example: "delete-kept orders", args: cobra.ArbitraryArgs, loss: clientlib.KeptObjects, find: keptObjects,
	whyLeft: "restore points may need these objects, so run the command again after backup.retention.ms",
}, {
	use: "release-point TOPIC", short: "Let a restore point expire that has the last copy of records",
	long: "Release the restore point that odradek cluster health names, for this topic only. First restore the topic " +
		"from that point if you need its records.",
	example: "release-point orders", args: cobra.ExactArgs(1), arguments: "one topic", loss: clientlib.LastCopyPoint,
	find: lastCopyPoint, whyLeft: "the brokers may not have checked the point again yet",
}, {
	use: "release-lost-key", short: "Let the restore points expire whose encryption key is lost",
	long: "Release all restore points that do not expire because their encryption key is not configured. Finding " +
		"the key later does not bring them back.",
	example: "release-lost-key", args: cobra.NoArgs, arguments: "no arguments", loss: clientlib.LostKeyPoints,
	find: lostKeyPoints, whyLeft: "the brokers may not have checked the points again yet",
}, {
	use: "accept-corruption TOPIC", short: "Back up a compacted topic without its corrupt records",
	long: "Omit the offsets that are corrupt in the only replica of a compacted topic from new restore points, and " +
		"let the earlier points expire. A restored key can then have its previous value. " +
		"The broker's log is unchanged.",
	example: "accept-corruption accounts", args: cobra.ExactArgs(1), arguments: "one topic",
	loss: clientlib.CorruptRecords, find: corruptRecords,
	whyLeft: "the command applies only to offsets that are corrupt in a partition's only replica",
}}

// LossCommands returns the subcommands of odradek tier that give up data.
func LossCommands() (list []subcommand.Command) {
	for _, c := range lossCommands {
		cmd := &cobra.Command{Use: c.use, Short: c.short, Long: c.long, Args: c.args,
			Example: fmt.Sprintf("  odradek tier %s --dry-run\n  odradek tier %[1]s --yes", c.example),

			Annotations: cmdclass.Destructive.Annotations()}
		guard := new(subcommand.Guard)
		guard.AddFlags(cmd)
		list = append(list, subcommand.Command{Command: cmd, Arguments: c.arguments,
			Action: func(ctx context.Context, s *subcommand.Session, topics []string) error {
				return c.run(ctx, s, guard, topics)
			}})
	}
	return list
}

type lossJSON struct {
	Data    []string `json:"data"`
	Applied bool     `json:"applied"`
}

func (c *lossCommand) run(ctx context.Context, s *subcommand.Session, guard *subcommand.Guard, topics []string) error {
	if err := c.checkTopics(ctx, s.Admin(), topics); err != nil {
		return err
	}
	brokers, err := s.Admin().TierStatus(ctx, topics...)
	if err != nil {
		return err
	}
	data := c.find(brokers, topics)
	if len(data) == 0 {
		s.Log("nothing to do: the brokers report no such data; odradek tier verify updates their findings")
		return s.ShowInFull(lossJSON{Data: []string{}}, nil, nil)
	}
	allowed, err := guard.Allows(ctx, s, "this gives up "+strings.Join(data, "; "))
	state := "unchanged"
	if allowed {
		state, err = "released", c.apply(ctx, s, topics, data)
	}
	if err != nil {
		return err
	}
	var lines [][]string
	for _, d := range data {
		lines = append(lines, []string{state, d})
	}
	return s.ShowInFull(lossJSON{data, allowed}, []string{"STATE", "DATA"}, lines)
}

func (c *lossCommand) checkTopics(ctx context.Context, admin *clientlib.Admin, names []string) error {
	topics, err := admin.Topics(ctx, names...)
	if n := countOffline(topics); n > 0 {
		return fmt.Errorf("cannot list the data of %s without a leader: run odradek cluster diagnose",
			trouble.Plural(n, "partition"))
	}
	if err != nil || c.loss != clientlib.CorruptRecords {
		return err
	}
	compacted, err := IsCompacted(ctx, admin, names[0])
	if err == nil && !compacted {
		return usagef("topic %s is not compacted: accept a loss with odradek topic delete-records instead", names[0])
	}
	return err
}

// IsCompacted reports whether the cleanup.policy of a topic includes compact.
func IsCompacted(ctx context.Context, admin *clientlib.Admin, topic string) (bool, error) {
	configs, err := admin.Configs(ctx, clientlib.TopicResource(topic), "cleanup.policy")
	return slices.ContainsFunc(configs, func(c clientlib.ConfigEntry) bool {
		return c.Value != nil && strings.Contains(*c.Value, "compact")
	}), err
}

// apply gives up the data, and waits until the brokers no longer report it.
func (c *lossCommand) apply(ctx context.Context, s *subcommand.Session, topics, data []string) error {
	progress := (&Session{Log: s.Log}).progress()
	if _, err := s.Admin().AcceptTierLoss(ctx, c.loss, progress, topics...); err != nil {
		return err
	}
	requested, deadline := time.Now(), time.Now().Add(s.StallTimeout)
	return poll.Until(ctx, progress, func() (string, error) {
		brokers, err := s.Admin().TierStatus(ctx, topics...)
		left := c.find(brokers, topics)
		if c.loss == clientlib.LastCopyPoint && !slices.Equal(left, data) {
			left = nil // a later point needs a decision of its own
		}
		if err != nil || len(left) == 0 {
			return "", err
		}
		status := "the brokers still report " + strings.Join(left, "; ")
		if time.Now().After(deadline) {
			return "", errors.New(status + ": " + c.whyLeft + " (brokers of earlier releases ignore this command, " +
				"and need odradek tier verify --delete-unknown)")
		}
		// A leader drops the request while a restore point may need the objects. Each attempt lists the store.
		if c.loss == clientlib.KeptObjects && slices.Equal(left, data) && time.Since(requested) > laterReport {
			_, err = s.Admin().AcceptTierLoss(ctx, c.loss, progress, topics...)
			requested = time.Now()
		}
		return status, err
	})
}

func keptObjects(brokers []clientlib.TierStatus, _ []string) (data []string) {
	for _, p := range clientlib.TierPartitions(brokers) {
		if p.UnknownObjects > 0 {
			data = append(data, fmt.Sprintf("%s of %s-%d", trouble.Plural(int(p.UnknownObjects), "object"), p.Topic,
				p.Partition))
		}
	}
	return data
}

func lastCopyPoint(brokers []clientlib.TierStatus, topics []string) []string {
	if held := HeldPointOf(brokers); held.Topic == topics[0] {
		return []string{fmt.Sprintf("restore point %s, which may have the last copy of %s", held.Number, held.Offsets)}
	}
	return nil
}

func lostKeyPoints(brokers []clientlib.TierStatus, _ []string) []string {
	if held := HeldPointOf(brokers); held.Number != "" && held.Topic == "" {
		return []string{fmt.Sprintf("restore point %s and the later points whose key is not configured", held.Number)}
	}
	return nil
}

func corruptRecords(brokers []clientlib.TierStatus, _ []string) (data []string) {
	for _, p := range clientlib.TierPartitions(brokers) {
		if p.DamagedOffsets > 0 {
			data = append(data, fmt.Sprintf("%s of %s-%d", trouble.Plural(int(p.DamagedOffsets), "corrupt offset"),
				p.Topic, p.Partition))
		}
	}
	return data
}
