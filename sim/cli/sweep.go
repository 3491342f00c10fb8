package cli

import (
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"time"

	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"
	"golang.org/x/term"

	"odradek/linearizability"
	"odradek/sim"
	"odradek/sim/cli/shrink"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// twiceEvery is how often a seed of a sweep is run a second time, to see that it is the same run.
const twiceEvery = 10

// sums are what a sweep has seen. Guarded by mu while it runs.
type sums struct {
	mu            sync.Mutex
	out           io.Writer
	lines         []string // of failures, as they were told
	failures      []failure
	seeds, failed int
	twice         int
	events        int64
	acked, read   int64
	virtual       sim.Time
	faults        []int64
	least         int       // faults of the seed that had fewest
	pairs         [][]int64 // seeds in which both kinds struck
	combinations  combinations
	marks         []int                           // seeds that reached each
	allowed       map[linearizability.Anomaly]int // found by the judges of histories where a client's settings allow it
	judged        int64                           // operations that they judged
	worst         sim.Outcome
	digest        cluster.Digest // of all seeds, in whatever order they were run
	next, last    uint64
	done          bool
	interrupted   bool
}

// sweep runs every seed from first to last, and sums them up.
func sweep(ctx context.Context, out, errOut io.Writer, f *flags, first, last uint64) error {
	start := time.Now()
	s := runSeeds(ctx, out, errOut, f, first, last)
	if f.coverage || !terminal(out) { // programs read it
		s.coverage(out)
	}
	summarize(out, f, s.failures)
	s.report(out, time.Since(start))
	return s.verdict()
}

// idleHeap is memory that a sweep holds and never touches. Worlds are small and short: without it
// the collector begins several times in each, which takes up to a fifth of the time.
const idleHeap = 96 << 20

// runSeeds runs several seeds at once. Failing ones are told as they are found, with the command
// that runs each again.
func runSeeds(ctx context.Context, out, errOut io.Writer, f *flags, first, last uint64) *sums {
	if ctx == nil {
		ctx = context.Background()
	}
	ctx, cancel := signal.NotifyContext(ctx, os.Interrupt)
	defer cancel()
	s := &sums{out: out, next: first, last: last, faults: make([]int64, len(scenario.FaultNames())), least: math.MaxInt,
		marks:   make([]int, len(mark.Names)),
		allowed: map[linearizability.Anomaly]int{}, combinations: combinations{}}
	for range s.faults {
		s.pairs = append(s.pairs, make([]int64, len(s.faults)))
	}
	progress, bar := newBar(errOut, int64(last-first)+1)
	if progress != nil {
		s.out = progress // above the bar
	}
	if os.Getenv("GOGC") == "" {
		defer debug.SetGCPercent(debug.SetGCPercent(400))
		defer runtime.KeepAlive(make([]byte, idleHeap))
	}
	if os.Getenv("GOMAXPROCS") == "" && f.jobs < runtime.GOMAXPROCS(0) {
		runtime.GOMAXPROCS(f.jobs) // the collector uses more CPU time when it runs on otherwise idle cores
		defer runtime.SetDefaultGOMAXPROCS()
	}
	var workers sync.WaitGroup
	for range f.jobs {
		workers.Go(func() {
			shared := cluster.NewCodec()
			for seed, ok := s.take(ctx); ok; seed, ok = s.take(ctx) {
				s.run(seed, f, shared)
				if bar != nil {
					bar.Increment()
				}
			}
		})
	}
	workers.Wait()
	if progress != nil {
		bar.Abort(false)
		progress.Wait()
		for _, line := range s.lines { // what stood above the bar went to the terminal alone
			fmt.Fprint(out, line)
		}
	}
	s.interrupted = ctx.Err() != nil
	return s
}

// verdict is what a sweep ends with.
func (s *sums) verdict() error {
	if s.failed > 0 {
		return Failure{s.worst, fmt.Sprintf("%d of %d seeds failed", s.failed, s.seeds)}
	}
	if s.interrupted {
		return fmt.Errorf("interrupted after %d seeds", s.seeds)
	}
	return nil
}

// terminal reports whether a person reads what is written.
func terminal(out io.Writer) bool {
	file, ok := out.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// newBar returns a progress bar where errOut is a terminal, else nothing.
func newBar(errOut io.Writer, total int64) (*mpb.Progress, *mpb.Bar) {
	if !terminal(errOut) {
		return nil, nil
	}
	progress := mpb.New(mpb.WithOutput(errOut), mpb.WithWidth(48))
	bar := progress.AddBar(total,
		mpb.PrependDecorators(decor.Name("seeds "), decor.CountersNoUnit("%d / %d")),
		mpb.AppendDecorators(decor.Percentage(), decor.Name("  "), decor.AverageSpeed(0, "%.0f/s"), decor.Name("  "), decor.AverageETA(decor.ET_STYLE_GO)))
	return progress, bar
}

// take hands out the next seed.
func (s *sums) take(ctx context.Context) (uint64, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.done || ctx.Err() != nil {
		return 0, false
	}
	seed := s.next
	s.next++
	s.done = seed == s.last
	return seed, true
}

// run runs one seed and adds it up.
func (s *sums) run(seed uint64, f *flags, shared *cluster.Codec) {
	cfg := sim.Config{Options: scenario.Draw(seed, f.drawn.Of(seed)), Codec: shared, BlackBox: f.blackBox,
		JudgesOnly: f.judges,
		Shadow:     f.shadow}
	r := sim.Run(cfg)
	twice := seed%twiceEvery == 0
	if twice {
		cfg.Options, cfg.Shadow = scenario.Draw(seed, f.drawn.Of(seed)), false
		if again := sim.Run(cfg); again.Digest != r.Digest && r.Outcome == sim.OK {
			r.Outcome, r.Oracle = sim.Crash, "determinism"
			r.Found = fmt.Sprintf("the run is not deterministic: the first run had digest %s and the second had %s",
				r.Digest, again.Digest)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.seeds++
	s.events += int64(r.Events)
	s.acked += int64(r.Acked)
	s.read += int64(r.Read)
	s.virtual += r.Virtual
	s.judged += int64(r.Judged)
	for a, n := range r.Allowed { // any order: sums
		s.allowed[a] += n
	}
	s.count(&r)
	s.combinations.add(&cfg.Options, r.Faults[:])
	if twice {
		s.twice++
	}
	for _, k := range r.Known {
		fmt.Fprintf(s.out, "known anomaly of transaction.version 1: seed %d: %s: %s\n", seed, k.Anomaly, k.Text)
	}
	if r.Outcome == sim.OK {
		return
	}
	s.failed++
	s.worst = max(s.worst, r.Outcome)
	line := fmt.Sprintf("FAILED seed %d: %s: oracle %s: %s\n    %s\n", seed, r.Outcome, r.Oracle, shrink.Named(r.Found), f.again(seed))
	s.lines = append(s.lines, line)
	s.failures = append(s.failures, failure{seed, r.Outcome, r.Oracle, r.Found})
	fmt.Fprint(s.out, line)
}

// count adds a run's faults and marks up.
func (s *sums) count(r *sim.Result) {
	s.digest[0], s.digest[1] = s.digest[0]^r.Digest[0], s.digest[1]^r.Digest[1]
	s.least = min(s.least, r.FaultCount())
	for k, n := range r.Faults {
		s.faults[k] += int64(n)
		for other := range k {
			if n > 0 && r.Faults[other] > 0 {
				s.pairs[k][other]++
			}
		}
	}
	for m, reached := range r.Marks {
		if reached {
			s.marks[m]++
		}
	}
}

// coverage prints how often each kind of fault struck, in how many seeds each pair did, and how
// many reached each mark.
func (s *sums) coverage(out io.Writer) {
	names := scenario.FaultNames()
	var missing int64
	rarest := []string{"none"}
	least := int64(math.MaxInt64)
	fmt.Fprintln(out,
		"injected faults, one row per kind (columns: index, name, times injected, then the number of seeds in which "+
			"the fault occurred together with fault 0, fault 1, and so on):")
	for k, name := range names {
		fmt.Fprintf(out, "%2d %-26s %8d ", k, name, s.faults[k])
		for other, n := range s.pairs[k][:k] {
			fmt.Fprintf(out, " %d", n)
			if n < least {
				least, rarest = n, []string{name, names[other]}
			}
			if n == 0 {
				missing++
			}
		}
		fmt.Fprintln(out)
	}
	fmt.Fprintf(out,
		"pairs of fault kinds that never occurred together: %d; the rarest pair occurred in %d seeds: %s\n",
		missing, least, strings.Join(rarest, " and "))
	s.combinations.print(out)
	for m, seeds := range s.marks {
		if seeds > 0 {
			fmt.Fprintf(out, "reached by %d seeds: %s\n", seeds, mark.Names[m])
		}
	}
	for m, seeds := range s.marks {
		if seeds == 0 {
			fmt.Fprintf(out, "never reached: %s\n", mark.Names[m])
		}
	}
}

// report prints what was done, at last all in one line.
func (s *sums) report(out io.Writer, wall time.Duration) {
	var faults int64
	for _, n := range s.faults {
		faults += n
	}
	fmt.Fprintf(out, "digest of all seeds: %v\n", s.digest)
	fmt.Fprintf(out, "histories: %d operations checked; anomalies that the clients' settings allow:", s.judged)
	for _, a := range linearizability.Anomalies {
		if n := s.allowed[a]; n > 0 {
			fmt.Fprintf(out, " %d %s", n, a)
		}
	}
	fmt.Fprintln(out)
	parts := []string{
		fmt.Sprintf("%d seeds", s.seeds), fmt.Sprintf("%d failed", s.failed), fmt.Sprintf("%d run twice", s.twice), fmt.Sprintf("%d events", s.events),
		fmt.Sprintf("%d faults, %d or more a seed", faults, s.least),
		fmt.Sprintf("%d power losses", s.powerLosses()), fmt.Sprintf("%d records acknowledged", s.acked),
		fmt.Sprintf("%d records read", s.read), fmt.Sprintf("%.0fs virtual in %.1fs",
			seconds(s.virtual), wall.Seconds()),
		fmt.Sprintf("%.0f seeds/s", float64(s.seeds)/max(wall.Seconds(), 1e-9)),
	}
	fmt.Fprintln(out, strings.Join(parts, ", "))
}

// powerLosses counts those of all kinds, the last one of each seed not included.
func (s *sums) powerLosses() int64 {
	var n int64
	for k, name := range scenario.FaultNames() {
		if strings.HasPrefix(name, "power loss") {
			n += s.faults[k]
		}
	}
	return n
}
