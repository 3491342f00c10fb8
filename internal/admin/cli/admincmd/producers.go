package admincmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/cmdclass"
)

// In producerJSON, -1 means none.
type producerJSON struct {
	Topic            string `json:"topic"`
	Partition        int32  `json:"partition"`
	ProducerID       int64  `json:"producerId"`
	ProducerEpoch    int32  `json:"producerEpoch"`
	LastSequence     int32  `json:"lastSequence"`
	LastTimestamp    int64  `json:"lastTimestamp"`
	TransactionStart int64  `json:"transactionStartOffset"`
	CoordinatorEpoch int32  `json:"coordinatorEpoch"`
}

// Producers returns odradek txn producers.
func Producers() subcommand.Command {
	cmd := &cobra.Command{
		Use:   "producers TOPIC[:PARTITION,...]...",
		Short: "List the idempotent and transactional producers of partitions",
		Long: "List the producers whose state the leader of each partition holds, with the sequence number and " +
			"timestamp of their last record, and the first offset of their open transaction.",
		Example: "  odradek txn producers orders\n  odradek txn producers orders:0 -o json",
		Args:    cobra.MinimumNArgs(1),

		Annotations: cmdclass.Routine.Annotations(),
	}
	action := func(ctx context.Context, s *subcommand.Session, selections []string) error {
		partitions, err := s.Partitions(ctx, selections)
		if err != nil {
			return err
		}
		producers, err := s.Admin().Producers(ctx, partitions...)
		list, lines := []producerJSON{}, [][]string{}
		for _, p := range producers {
			list = append(list, producerJSON{p.Topic, p.Partition, p.ID, p.Epoch, p.LastSequence, p.LastTimestamp,
				p.TxnStart, p.CoordinatorEpoch})
			lines = append(lines, []string{p.Topic, fmt.Sprint(p.Partition), fmt.Sprintf("%d/%d", p.ID, p.Epoch),
				subcommand.Number(int64(p.LastSequence)), subcommand.Timestamp(p.LastTimestamp),
				subcommand.Number(p.TxnStart)})
		}
		if len(list) == 0 && err == nil {
			s.Log("no active producers")
		}
		return s.Show(list, []string{"TOPIC", "PARTITION", "PRODUCER/EPOCH", "LAST-SEQUENCE", "LAST-TIMESTAMP",
			"TRANSACTION-START"}, lines, err)
	}
	return subcommand.Command{Command: cmd, Arguments: "one or more topic names", Action: action}
}
