package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/quantity"
	"odradek/internal/services/mirroring/host"
)

// hangingAfter is how long a transaction must be idle to count as hanging: the default of transaction.max.timeout.ms
// plus five minutes.
const hangingAfter = 20 * time.Minute

type hangingJSON struct {
	Topic       string  `json:"topic"`
	Partition   int32   `json:"partition"`
	ProducerID  int64   `json:"producerId"`
	Epoch       int32   `json:"producerEpoch"`
	StartOffset int64   `json:"startOffset"`
	IdleSeconds float64 `json:"idleSeconds"`
	Abort       string  `json:"abort"` // the command that aborts it
}

func txnFindHanging() *cobra.Command {
	var topics []string
	var after time.Duration
	var minutes int
	cmd := onCluster(&cobra.Command{
		Use: "find-hanging", Short: "Find hanging transactions",
		Long: "Find transactions that are open in a partition but unknown to every coordinator. Such a transaction " +
			"blocks read_committed consumers of the partition. The output includes the command that aborts each " +
			"transaction.",
		Example: `  odradek txn find-hanging
  odradek txn find-hanging --topic orders --topic payments:0,1 --older-than 1h`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		if minutes > 0 {
			after = time.Duration(minutes) * time.Minute
		}
		if after < 0 {
			return usagef("invalid --older-than %v: the duration must not be negative", after)
		}
		parts, err := s.topicPartitions(ctx, topics)
		if err == nil && len(topics) == 0 {
			parts, err = s.partitions(ctx, nil, nil)
		}
		if err == nil {
			err = s.requireVisibleTopics(ctx, len(parts))
		}
		if err != nil {
			return err
		}
		hanging, err := s.admin().HangingTransactions(ctx, after, parts...)
		hanging = s.withoutMirrored(ctx, hanging)
		list, lines := []hangingJSON{}, [][]string(nil)
		for _, p := range hanging {
			idle := time.Since(time.UnixMilli(p.LastTimestamp))
			abort := fmt.Sprintf("odradek txn abort --topic %s --partition %d --start-offset %d", p.Topic, p.Partition, p.TxnStart)
			list = append(list, hangingJSON{p.Topic, p.Partition, p.ID, p.Epoch, p.TxnStart, idle.Seconds(), abort})
			lines = append(lines, []string{p.Topic, fmt.Sprint(p.Partition), fmt.Sprintf("%d/%d", p.ID, p.Epoch), fmt.Sprint(p.TxnStart), idle.Round(time.Second).String(), abort})
		}
		return s.show(list, []string{"TOPIC", "PARTITION", "PRODUCER/EPOCH", "START-OFFSET", "IDLE", "ABORT COMMAND"},
			lines, err)
	})
	cmd.Flags().StringArrayVar(&topics, "topic", nil, "search only TOPIC or TOPIC:PARTITION,... (repeatable)")
	cmd.Flags().Var(quantity.DurationFlag(&after, hangingAfter), "older-than",
		"report only transactions that have been idle for at least this long")
	cmd.Flags().IntVar(&minutes, "max-transaction-timeout", 0,
		"same as --older-than, but in minutes; provided for compatibility with Kafka's tools")
	_ = cmd.Flags().MarkHidden("max-transaction-timeout")
	return cmd
}

// withoutMirrored removes the transactions of read-only mirrored topics, whose coordinators are in the source cluster.
// It removes nothing if the cluster has no mirrors, or if the user may not describe them.
func (s *session) withoutMirrored(ctx context.Context, all []clientlib.ActiveProducer) []clientlib.ActiveProducer {
	if len(all) == 0 {
		return all
	}
	mirrors, _ := host.Describe(ctx, s.client, "", 0)
	readOnly := map[string]bool{}
	for _, m := range mirrors {
		for _, t := range m.Topics {
			readOnly[t.Name] = t.ReadOnly
		}
	}
	return slices.DeleteFunc(all, func(p clientlib.ActiveProducer) bool { return readOnly[p.Topic] })
}

func txnAbort() *cobra.Command {
	var topic string
	var partition int32
	var start int64
	cmd := txnFlag(onCluster(&cobra.Command{
		Use: "abort [TRANSACTIONAL-ID...]", Short: "Abort transactions",
		Long: "Abort the open transactions of the given transactional IDs. Their producers are fenced and must be " +
			"recreated.\n\n" +
			"To abort a hanging transaction, specify the topic, partition and start offset that odradek txn " +
			"find-hanging prints.",
		Example: `  odradek txn abort billing-1
  odradek txn abort --topic orders --partition 0 --start-offset 4711`,
		Args: args(cobra.ArbitraryArgs, "one or more transactional IDs"),

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(ctx context.Context, s *session, given []string) error {
		ids, err := txnArgs(s.cmd, given)
		if err != nil {
			return err
		}
		switch {
		case topic == "" && len(ids) == 0:
			return usagef("specify transactional IDs (see odradek txn list), or --topic, --partition and " +
				"--start-offset (see odradek txn find-hanging)")
		case topic != "" && len(ids) > 0:
			return usagef("specify transactional IDs or --topic, not both")
		case topic == "" && (partition >= 0 || start >= 0):
			return usagef("a transactional ID is aborted in all its partitions: omit --partition and --start-offset")
		case topic != "" && (partition < 0 || start < 0):
			return usagef("--topic also requires --partition and --start-offset: run odradek txn find-hanging " +
				"to get them")
		case topic != "":
			return s.abortHanging(ctx, clientlib.TopicPartition{Topic: topic, Partition: partition}, start)
		}
		return s.abortKnown(ctx, ids)
	}))
	cmd.Flags().StringVar(&topic, "topic", "", "topic of the hanging transaction")
	cmd.Flags().Int32Var(&partition, "partition", -1, "partition of the hanging transaction")
	cmd.Flags().Int64Var(&start, "start-offset", -1, "offset of the hanging transaction's first record")
	return cmdclass.WithDryRun(cmd)
}

// abortKnown aborts transactions through their coordinators. It skips IDs without an open transaction, so that their
// producers are not fenced needlessly.
func (s *session) abortKnown(ctx context.Context, ids []string) error {
	details, err := s.admin().DescribeTransactions(ctx, ids...)
	if err != nil {
		return err
	}
	aborted, lines := []string{}, [][]string(nil)
	for i := range details {
		if t := &details[i]; t.State != "Ongoing" {
			err = cmp.Or(err, fmt.Errorf("transactional ID %s has no transaction that can be aborted: the "+
				"transaction state is %s", t.ID, t.State))
			continue
		}
		if s.isDryRun() {
			s.would("abort the transaction of %s and fence its producer", details[i].ID)
		} else if failed := s.admin().FenceProducer(ctx, details[i].ID); failed != nil {
			err = cmp.Or(err, failed)
			continue
		}
		aborted, lines = append(aborted, details[i].ID), append(lines, []string{details[i].ID})
	}
	return s.show(aborted, []string{"TRANSACTIONAL-ID"}, lines, err)
}

func (s *session) abortHanging(ctx context.Context, at clientlib.TopicPartition, start int64) error {
	if _, err := s.partitions(ctx, []string{at.Topic}, []int32{at.Partition}); err != nil {
		return err
	}
	producers, err := s.admin().Producers(ctx, at)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(producers, func(p clientlib.ActiveProducer) bool { return p.TxnStart == start })
	if i < 0 {
		return coded{fmt.Errorf("no open transaction starts at offset %d of %s-%d: run odradek txn find-hanging to "+
			"get the start offsets", start, at.Topic, at.Partition), exitNotFound}
	}
	known, err := s.admin().HangingTransactions(ctx, 0, at)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(known, func(p clientlib.ActiveProducer) bool { return p.TxnStart == start }) {
		return fmt.Errorf("the transaction at offset %d of %s-%d is not hanging, because a coordinator tracks the "+
			"transaction: "+
			"find its ID with odradek txn list and pass that to odradek txn abort", start, at.Topic, at.Partition)
	}
	if s.isDryRun() {
		s.would("abort the transaction at offset %d of %s-%d", start, at.Topic, at.Partition)
	} else if err := s.admin().AbortTransaction(ctx, producers[i]); err != nil {
		return err
	}
	line := []string{at.Topic, fmt.Sprint(at.Partition), fmt.Sprint(start)}
	return s.show(groupAssignedJSON{at.Topic, at.Partition}, []string{"TOPIC", "PARTITION", "START-OFFSET"}, [][]string{line}, nil)
}
