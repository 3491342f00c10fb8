package main

import (
	"context"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"odradek/bench/groups"
)

func groupsCommand() *cobra.Command {
	var dir, kafkaDir string
	p := groups.Plan{}
	cmd := &cobra.Command{
		Use:   "groups",
		Short: "Measure the group coordinator's memory, CPU, recovery time and commit rate",
		Args:  oneOf(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if p.Size.Members < 1 || p.Size.Connections < p.Size.Members {
				return usageError{fmt.Errorf("--members (%d) must be at least 1 and must not exceed --connections (%d)",
					p.Size.Members, p.Size.Connections)}
			}
			return measureGroups(cmd.Context(), dir, kafkaDir, &p, cmd.OutOrStdout())
		},
	}
	f := cmd.PersistentFlags()
	f.StringVar(&dir, "dir", "",
		"directory for broker data, on the disk that you want to measure (default:\na temporary directory)")
	f.StringVar(&kafkaDir, "kafka", "",
		"also benchmark the Apache Kafka installation in this directory (download\nit with scripts/kafka-jars)")
	f = cmd.Flags()
	f.IntVar(&p.Size.Groups, "groups", 10_000, "number of consumer groups")
	f.IntVar(&p.Size.Members, "members", 10, "number of members per group")
	f.IntVar(&p.Size.Connections, "connections", 200, "number of broker connections that the group members share")
	f.DurationVar(&p.Size.Beat, "beat", 15*time.Second, "interval between the heartbeats of each group member")
	f.DurationVar(&p.Rest, "rest", time.Minute,
		"how long to measure the broker's memory and CPU usage after all groups\nhave finished rebalancing")
	f.IntVar(&p.Clients, "clients", 64, "number of clients that commit offsets synchronously")
	f.DurationVar(&p.Length, "length", 20*time.Second, "how long to measure offset commits")
	cmd.AddCommand(largeGroupCommand(&dir, &kafkaDir))
	return cmd
}

// measureGroups measures the brokers sequentially, each with a new data directory.
func measureGroups(ctx context.Context, dir, kafkaDir string, p *groups.Plan, out io.Writer) error {
	factory, cleanup, err := newBrokerFactory(ctx, dir, kafkaDir)
	defer cleanup()
	if err != nil {
		return err
	}
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	measureIdle := func(name string, b groups.Broker) error {
		r, err := groups.MeasureRest(ctx, b, p, out)
		_ = b.Close()
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		fmt.Fprintf(table, "%s\t%d MB\t%d MB\t%.1f %%\t%.0f\t%d\t%.1f s\t%.1f s\t%.1f s\n", name, r.Empty>>20, r.Full>>20, 100*r.CPU, r.Beats, r.Refused,
			r.Filled.Seconds(), r.Started.Seconds(), r.Served.Seconds())
		return nil
	}
	commits := func(name string, b groups.Broker) error {
		r, err := groups.MeasureCommits(ctx, b, p)
		_ = b.Close()
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		fmt.Fprintf(table, "%s\t%.0f\t%.2f ms\t%.2f ms\n", name, r.PerSecond, r.P50.Seconds()*1000, r.P99.Seconds()*1000)
		return nil
	}
	fmt.Fprintf(table, "%d groups of %d\tmemory: no groups\tall groups\tCPU\theartbeats/s\trejected\ttime to "+
		"join\tafter kill -9: first response\tall groups loaded\n", p.Size.Groups, p.Size.Members)
	if err := measureIdle("odradek", factory.node()); err != nil {
		return err
	}
	if factory.classpath != "" {
		if err := measureIdle("Apache Kafka", factory.kafka()); err != nil {
			return err
		}
	}
	if err := table.Flush(); err != nil {
		return err
	}
	fmt.Fprintf(table, "\n%d committing clients\tcommits/s\tp50\tp99\n", p.Clients)
	if err := commits("odradek, fsync", factory.node()); err != nil {
		return err
	}
	if factory.classpath != "" {
		if err := commits("Apache Kafka, fsync", factory.kafka("log.flush.interval.messages=1")); err != nil {
			return err
		}
		if err := commits("Apache Kafka, no fsync (default)", factory.kafka()); err != nil {
			return err
		}
	}
	return table.Flush()
}
