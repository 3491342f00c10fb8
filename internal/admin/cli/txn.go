package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/health"
	"odradek/internal/admin/cli/admincmd"
	"odradek/internal/base/input/cmdclass"
)

func txnCommand() *cobra.Command {
	return also(group("txn", "List, describe and abort transactions",
		txnList(), txnDescribe(), txnAbort(), txnFindHanging(), wrapTopicSubcommand(admincmd.Producers())),
		"transactions")
}

type txnJSON struct {
	ID            string              `json:"transactionalId"`
	State         string              `json:"state"`
	ProducerID    int64               `json:"producerId"`
	ProducerEpoch int16               `json:"producerEpoch"`  // -1 if no transaction is open
	AgeSeconds    *float64            `json:"ageSeconds"`     // null if no transaction is open
	Timeout       float64             `json:"timeoutSeconds"` // the transaction timeout; 0 if it was not queried
	Partitions    []groupAssignedJSON `json:"partitions"`
	Coordinator   string              `json:"coordinator"` // host:port, or the broker ID in txn list
	Advice        string              `json:"advice"`      // empty if there is no problem
}

func txnList() *cobra.Command {
	var states []string
	cmd := onCluster(&cobra.Command{
		Use: "list", Short: "List transactional IDs and their open transactions",
		Long: "List each transactional ID with its state and producer ID. For an open transaction, also print its " +
			"age and partitions. If a transaction has exceeded its timeout, print the likely cause and the next step.",
		Example: `  odradek txn list
  odradek txn list --state Ongoing -o json`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		if err := checkChoices("state", states, transactionStates); err != nil {
			return err
		}
		listed, failed := s.admin().Transactions(ctx)
		if failed == nil {
			failed = s.admin().CheckCoordinators(ctx, clientlib.TransactionsTopic)
		}
		if failed == nil && len(listed) == 0 {
			s.noteHiddenResources(ctx, kmsg.ACLResourceTypeTransactionalId)
		}
		listed = slices.DeleteFunc(listed,
			func(t clientlib.ListedTransaction) bool { return !matchesAny(states, t.State) })
		var open []string
		for i := range listed {
			if listed[i].Open() {
				open = append(open, listed[i].ID)
			}
		}
		details, err := s.admin().DescribeTransactions(ctx, open...)
		list := []txnJSON{}
		for _, t := range listed {
			i, described := slices.BinarySearchFunc(details, t.ID,
				func(d clientlib.DescribedTransaction, id string) int { return strings.Compare(d.ID, id) })
			entry := txnJSON{ID: t.ID, State: t.State, ProducerID: t.ProducerID, ProducerEpoch: -1,
				Partitions: []groupAssignedJSON{}}
			if described {
				entry = txnToJSON(&details[i])
			}
			entry.Coordinator = fmt.Sprint(t.Coordinator)
			list = append(list, entry)
		}
		return s.showTransactions(list, errors.Join(failed, err))
	})
	cmd.Flags().StringSliceVar(&states, "state", nil,
		"list only transactions in these states, such as Ongoing or PrepareCommit")
	return cmd
}

func txnDescribe() *cobra.Command {
	return txnFlag(onCluster(&cobra.Command{
		Use: "describe TRANSACTIONAL-ID...", Short: "Describe the transactions of transactional IDs",
		Long: "Print the state, producer ID, age, timeout and partitions of each transactional ID.",
		Example: `  odradek txn describe billing-1
  odradek txn describe --transactional-id billing-1 -o json`,
		Args: args(cobra.ArbitraryArgs, "one or more transactional IDs"),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, given []string) error {
		ids, err := txnArgs(s.cmd, given)
		if err != nil {
			return err
		}
		if len(ids) == 0 {
			return usagef("expected a transactional ID: run odradek txn list to list them")
		}
		details, err := s.admin().DescribeTransactions(ctx, ids...)
		list := []txnJSON{}
		for i := range details {
			list = append(list, txnToJSON(&details[i]))
		}
		return s.showTransactions(list, err)
	}))
}

// txnFlag adds the hidden flag --transactional-id, for compatibility with Kafka's tool.
func txnFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringArray("transactional-id", nil, "transactional ID, for compatibility with Kafka's tools")
	_ = cmd.Flags().MarkHidden("transactional-id")
	return cmd
}

func txnArgs(cmd *cobra.Command, given []string) ([]string, error) {
	flagged, err := cmd.Flags().GetStringArray("transactional-id")
	return append(slices.Clone(given), flagged...), err
}

func txnToJSON(t *clientlib.DescribedTransaction) txnJSON {
	out := txnJSON{ID: t.ID, State: t.State, ProducerID: t.ProducerID, ProducerEpoch: t.ProducerEpoch, Timeout: t.Timeout.Seconds(),
		Partitions: []groupAssignedJSON{}, Coordinator: t.Coordinator}
	for _, tp := range t.Partitions {
		out.Partitions = append(out.Partitions, groupAssignedJSON{tp.Topic, tp.Partition})
	}
	listed := clientlib.ListedTransaction{State: t.State}
	if t.Begun.IsZero() || !listed.Open() {
		return out
	}
	age := max(time.Since(t.Begun), 0)
	seconds := age.Seconds()
	out.AgeSeconds, out.Advice = &seconds, health.Advice(t, age)
	return out
}

func (s *session) showTransactions(list []txnJSON, err error) error {
	var lines [][]string
	for i := range list {
		t := &list[i]
		age := "-"
		if t.AgeSeconds != nil {
			age = time.Duration(*t.AgeSeconds * float64(time.Second)).Round(time.Second).String()
		}
		producer := fmt.Sprint(t.ProducerID)
		if t.ProducerEpoch >= 0 {
			producer += fmt.Sprintf("/%d", t.ProducerEpoch)
		}
		lines = append(lines, []string{t.ID, t.State, producer, age, dashIfEmpty(formatAssignment(t.Partitions)),
			t.Coordinator, dashIfEmpty(t.Advice)})
	}
	return s.show(list, []string{"TRANSACTIONAL-ID", "STATE", "PRODUCER/EPOCH", "AGE", "PARTITIONS", "COORDINATOR", "ADVICE"}, lines, err)
}
