package main

import (
	"fmt"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"odradek/bench/groups"
)

// largeGroupCommand measures one group with many members. dir and kafkaDir point to flags of the parent command.
func largeGroupCommand(dir, kafkaDir *string) *cobra.Command {
	size := groups.Large{}
	cmd := &cobra.Command{
		Use:   "large",
		Short: "Measure rebalance times in one large group that uses the consumer protocol",
		Args:  oneOf(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if size.Members < 2 || size.Partitions < 1 || size.Connections < 1 {
				return usageError{fmt.Errorf("--members must be at least 2, and --partitions and --connections at "+
					"least 1; got %d, %d and %d", size.Members, size.Partitions, size.Connections)}
			}
			factory, cleanup, err := newBrokerFactory(cmd.Context(), *dir, *kafkaDir)
			defer cleanup()
			if err != nil {
				return err
			}
			table := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 8, 2, ' ', 0)
			fmt.Fprintf(table,
				"%d members, %d partitions\tinitial assignment\tCPU\treassignment after a member leaves\tCPU\tmemory\n",
				size.Members, size.Partitions)
			measureBroker := func(name string, b groups.Broker) error {
				r, err := groups.MeasureLarge(cmd.Context(), b, size, cmd.OutOrStdout())
				_ = b.Close()
				if err != nil {
					return fmt.Errorf("%s: %w", name, err)
				}
				fmt.Fprintf(table, "%s\t%.2f s\t%.2f s\t%.2f s\t%.2f s\t%d MB\n", name, r.Joined.Seconds(), r.JoinCPU, r.Again.Seconds(), r.CPU, r.Memory>>20)
				return nil
			}
			if err := measureBroker("odradek", factory.node()); err != nil {
				return err
			}
			if factory.classpath != "" {
				if err := measureBroker("Apache Kafka", factory.kafka()); err != nil {
					return err
				}
			}
			return table.Flush()
		},
	}
	f := cmd.Flags()
	f.IntVar(&size.Members, "members", 1000, "number of group members")
	f.IntVar(&size.Partitions, "partitions", 10_000, "number of partitions in the subscribed topic")
	f.IntVar(&size.Connections, "connections", 50, "number of broker connections that the group members share")
	return cmd
}
