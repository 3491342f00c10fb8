package main

import (
	"context"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"odradek/bench/compaction"
	"odradek/bench/target"
	"odradek/internal/testkit/testcluster"
)

type compactFlags struct {
	dir, kafkaDir string
	mapBytes      int64
	timeline      bool
	plan          compaction.Plan
}

func compactCommand() *cobra.Command {
	f := compactFlags{}
	cmd := &cobra.Command{
		Use:   "compact",
		Short: "Measure log compaction and its effect on produce latency",
		Args:  oneOf(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if p := &f.plan; p.Records < 1 || p.Keys < 1 || p.Size < 32 || p.Every <= 0 {
				return usageError{fmt.Errorf("--records and --keys must be at least 1, --size at least 32 and "+
					"--every positive; got %d, %d, %d and %v", p.Records, p.Keys, p.Size, p.Every)}
			}
			return compareCompactions(cmd.Context(), &f, cmd.OutOrStdout())
		},
	}
	s := cmd.Flags()
	s.StringVar(&f.dir, "dir", "",
		"directory for broker data, on the disk that you want to measure (default: a\ntemporary directory)")
	s.StringVar(&f.kafkaDir, "kafka", "",
		"also benchmark the Apache Kafka installation in this directory (download it\nwith scripts/kafka-jars)")
	s.IntVar(&f.plan.Records, "records", 5_000_000, "number of records in the log to compact")
	s.IntVar(&f.plan.Keys, "keys", 1_000_000, "number of distinct keys")
	s.IntVar(&f.plan.Size, "size", 200, "size of each record (key plus value), in bytes")
	s.IntVar(&f.plan.Segment, "segment", 128<<20, "segment size in bytes")
	s.Int64Var(&f.mapBytes, "map", 128<<20, "log.cleaner.dedupe.buffer.size of both brokers")
	s.DurationVar(&f.plan.Quiet, "quiet", 10*time.Second,
		"how long to measure produce latency before and after\ncompaction")
	s.DurationVar(&f.plan.Every, "every", time.Millisecond, "interval between produce requests")
	s.BoolVar(&f.timeline, "timeline", false, "print produce latency and file operations for each second")
	return cmd
}

// compareCompactions measures the brokers sequentially, each with an identical log.
func compareCompactions(ctx context.Context, f *compactFlags, out io.Writer) error {
	factory, cleanup, err := newBrokerFactory(ctx, f.dir, f.kafkaDir)
	defer cleanup()
	if err != nil {
		return err
	}
	f.plan.Begun = time.Now()
	settings := compaction.Settings(f.mapBytes)
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintf(table, "%d records, %d keys\ttime\tCPU\tpeak memory\tmemory before\twritten\tlog before\tlog "+
		"after\tproduce during compaction: p50\tp99\tp99.9\totherwise: p50\tp99\tp99.9\tp99.9 ratio\n",
		f.plan.Records, f.plan.Keys)
	measureBroker := func(name string, b compaction.Broker) error {
		r, err := compaction.Measure(ctx, b, &f.plan)
		_ = b.Close()
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		ms := func(d time.Duration) string { return fmt.Sprintf("%.2f ms", d.Seconds()*1000) }
		fmt.Fprintf(table, "%s\t%.1f s\t%.1f s\t%d MB\t%d MB\t%d MB\t%d MB\t%d MB\t%s\t%s\t%s\t%s\t%s\t%s\t%.1f\n", name, r.Took.Seconds(), r.CPU.Seconds(), r.Peak>>20, r.Resident>>20, r.Written>>20, r.Before>>20, r.Left>>20,
			ms(r.Busy.Percentile(.5)), ms(r.Busy.Percentile(.99)), ms(r.Busy.Percentile(.999)), ms(r.Quiet.Percentile(.5)), ms(r.Quiet.Percentile(.99)), ms(r.Quiet.Percentile(.999)),
			r.Busy.Percentile(.999).Seconds()/r.Quiet.Percentile(.999).Seconds())
		if f.timeline {
			return r.Timeline(out)
		}
		return nil
	}
	if err := measureBroker("odradek", target.NewNode(factory.binary, factory.next(), settings)); err != nil {
		return err
	}
	if factory.classpath != "" {
		kafka := target.NewKafka(factory.classpath, factory.next(), settings, testcluster.Place{}, nil)
		if err := measureBroker("Apache Kafka", kafka); err != nil {
			return err
		}
	}
	return table.Flush()
}
