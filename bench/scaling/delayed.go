package scaling

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"text/tabwriter"
	"time"

	"odradek/disk/vfs"
	"odradek/internal/testkit/testcluster"
	"odradek/node/runtime"
)

const (
	// manyWorkers is the number of workers that a node uses with GOMAXPROCS=16.
	manyWorkers = 8
	// delayedConcurrency is the number of partitions and of connections. It is enough to keep all workers busy.
	delayedConcurrency = 128
)

// Delayed measures in-process nodes whose file and socket writes block for a fixed time. The delay simulates work on
// other CPU cores. Delayed prints the throughput of eight workers relative to one worker, and relative to a node that
// does all work inline, without workers.
func Delayed(ctx context.Context, o *Options, out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintf(table, "load, %v per write\t8 workers, batches/s\t8 workers ÷ 1 worker\t8 workers ÷ inline\n", o.Delay)
	for _, l := range o.Loads {
		if l.Nodes > 1 || l.Consumed || l.Cell.Codec != "none" {
			continue
		}
		l.Cell.Partitions, l.Cell.Producers, l.Cell.InFlight = delayedConcurrency, delayedConcurrency, 1
		var rates, overOne, overInline []float64
		for round := range o.Rounds {
			rate := map[int]float64{}
			kinds := []int{manyWorkers, 1, runtime.Inline}
			for i := range kinds {
				workers := kinds[(round+i)%len(kinds)]
				var err error
				if rate[workers], err = l.delayed(ctx, o, workers); err != nil {
					return fmt.Errorf("load %s with delayed writes: %w", l.Name, err)
				}
			}
			many := rate[manyWorkers]
			rates, overOne = append(rates, many), append(overOne, many/rate[1])
			overInline = append(overInline, many/rate[runtime.Inline])
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", l.Name, interval("%.0f", rates), interval("%.1f", overOne),
			interval("%.1f", overInline))
	}
	return table.Flush()
}

func (l *Load) delayed(ctx context.Context, o *Options, workers int) (rate float64, err error) {
	dir, err := os.MkdirTemp(o.Dir, "delayed-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	wait := func() { time.Sleep(o.Delay) }
	config := testcluster.Config{Dir: dir, Path: testcluster.ByCores}
	nodes, err := testcluster.StartInProcess(ctx, config, func(_ int, ro *runtime.Options) {
		ro.Workers, ro.Surroundings.BeforeSocketWrite, ro.FS[0] = workers, wait, delayedFS{ro.FS[0], wait}
	})
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, nodes[0].Stop()) }()
	return l.run([]string{nodes[0].Address()}, o.Length, nil)
}

// delayedFS delays each write to a file that it has created. Its files offer no direct I/O, so journal commits do not
// overlap. With fsync, appends reach a file only through commits and writes of tails.
type delayedFS struct {
	vfs.FS
	wait func()
}

type delayedFile struct {
	vfs.File
	wait func()
}

func (d delayedFS) Create(path string) (vfs.File, error) {
	file, err := d.FS.Create(path)
	if err != nil {
		return nil, err
	}
	return &delayedFile{file, d.wait}, nil
}

func (f *delayedFile) WriteAt(bufs [][]byte, off int64) (int64, error) {
	f.wait()
	return f.File.WriteAt(bufs, off)
}
