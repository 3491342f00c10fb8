package scaling

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"text/tabwriter"
	"time"

	"odradek/bench/profile"
	"odradek/bench/target"
	"odradek/internal/testkit/testcluster"
)

// inlineProcs is a GOMAXPROCS value at which a node does all work inline, without worker goroutines.
const inlineProcs = 2

// sample is one measurement of one cluster.
type sample struct {
	shares
	rate float64 // batches per second
	cpu  float64 // CPU microseconds of the profiled node per batch
}

// Serial profiles real nodes with and without worker goroutines, in alternating rounds, and prints the CPU share of
// each serial section. It keeps the profiles in the directory profiles.
func Serial(ctx context.Context, o *Options, profiles string, out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(table, "load\tGOMAXPROCS\tturn, %\tCore.Step, %\tdirectory lock, %\tsync stage, %\twrite-back, %\t"+
		"largest section, µs per batch\tall CPU, µs per batch\tbatches/s\tcommit stage, %")
	for _, l := range o.Loads {
		samples, err := l.compare(ctx, o, profiles)
		if err != nil {
			return fmt.Errorf("load %s: %w", l.Name, err)
		}
		for i, procs := range []int{inlineProcs, o.Procs} {
			fmt.Fprintf(table, "%s\t%d", l.Name, procs)
			printSamples(table, samples[i])
		}
	}
	return table.Flush()
}

func printSamples(out io.Writer, samples []sample) {
	var columns [8][]float64
	var commits []float64
	for _, s := range samples {
		commits = append(commits, s.commit)
		largest := s.largest() / 100 * s.cpu
		for i, v := range []float64{s.coreLoop, s.step, s.locked, s.sync, s.writeback, largest, s.cpu, s.rate} {
			columns[i] = append(columns[i], v)
		}
	}
	for _, values := range columns[:len(columns)-1] {
		fmt.Fprint(out, "\t", interval("%.1f", values))
	}
	fmt.Fprint(out, "\t", interval("%.0f", columns[len(columns)-1]), "\t", interval("%.1f", commits), "\n")
}

// compare returns the samples of the inline path and those of the parallel path.
func (l *Load) compare(ctx context.Context, o *Options, profiles string) (samples [2][]sample, err error) {
	for round := range o.Rounds {
		for turn := range 2 {
			path := (round + turn) % 2
			procs := []int{inlineProcs, o.Procs}[path]
			file := filepath.Join(profiles, fmt.Sprintf("%s-procs%d-round%d.pprof", l.Name, procs, round+1))
			s, err := l.profile(ctx, o, procs, file)
			if err != nil {
				return samples, err
			}
			samples[path] = append(samples[path], s)
		}
	}
	return samples, nil
}

// profile starts a cluster, and writes the CPU profile of its first node under the load to a file.
func (l *Load) profile(ctx context.Context, o *Options, procs int, file string) (s sample, err error) {
	dir, err := os.MkdirTemp(o.Dir, "nodes-")
	if err != nil {
		return s, err
	}
	defer os.RemoveAll(dir)
	cluster, first, err := l.cluster(o.Binary, dir, procs)
	if err != nil {
		return s, err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	addresses, err := cluster.Bootstrap(ctx)
	if err != nil {
		return s, err
	}
	length := max(o.Length.Truncate(time.Second), time.Second) // the node profiles whole seconds
	s.rate, err = l.run(addresses, length, func() error {
		text, err := first.Profile(length)
		return errors.Join(err, os.WriteFile(file, []byte(text), 0o644))
	})
	if err != nil {
		return s, err
	}
	summary, err := profile.Read(ctx, file)
	if err != nil {
		return s, err
	}
	s.cpu = float64(summary.Total.Microseconds()) / (s.rate * length.Seconds())
	s.shares, err = sharesOf(summary)
	return s, err
}

func (l *Load) cluster(binary, dir string, procs int) (*target.Several, *target.Node, error) {
	places, err := testcluster.Places(l.Nodes)
	if err != nil {
		return nil, nil, err
	}
	voters := places
	if l.Nodes == 1 {
		voters = nil
	}
	cluster := new(target.Several)
	var node *target.Node
	for i := len(places) - 1; i >= 0; i-- {
		node = target.NewMember(binary, filepath.Join(dir, fmt.Sprint(i)), nil, places[i], voters)
		node.SetProcs(procs)
		cluster.Brokers = append(cluster.Brokers, node)
	}
	return cluster, node, nil
}
