package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"golang.org/x/term"

	"odradek/internal/base/seedrange"
	"odradek/linearizability"
	"odradek/sim"
	"odradek/sim/cli/shrink"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// sums are the totals of a sweep.
type sums struct {
	progress      *seedrange.Progress
	exempted      int // seeds that used an exemption
	warned        int // seeds that passed with a warning
	anomalous     int // seeds with a known anomaly
	failures      []failure
	rules         ruleWarnings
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
	incomplete    error          // why the sweep has abandoned runs, or nil
}

// sweep runs the seeds of a plan, and prints a summary.
func sweep(ctx context.Context, out, errOut io.Writer, f *flags, p plan) error {
	start := time.Now()
	s := runSeeds(ctx, out, errOut, f, p)
	saveErr := p.save() // before the summary, because a write to a closed pipe ends the process
	var summary bytes.Buffer
	if f.coverage {
		s.coverage(&summary)
	}
	summarize(&summary, f, s.failures)
	s.rules.print(&summary, f, s.seeds)
	s.printClasses(&summary)
	s.briefCoverage(&summary)
	s.report(&summary, time.Since(start))
	_, err := summary.WriteTo(out)
	if err != nil {
		summarize(errOut, f, s.failures)
		err = fmt.Errorf("cannot write the summary: %w", err)
	}
	return errors.Join(s.verdict(), saveErr, err)
}

func newSums(out, errOut io.Writer) *sums {
	s := &sums{progress: seedrange.NewProgress(out, errOut), faults: make([]int64, len(scenario.FaultNames())),
		marks: make([]int, len(mark.Names)), allowed: map[linearizability.Anomaly]int{}, combinations: combinations{},
		rules: ruleWarnings{}}
	for range s.faults {
		s.pairs = append(s.pairs, make([]int64, len(s.faults)))
	}
	return s
}

// idleHeap is memory that a sweep holds and never touches. Worlds are small and short: without it
// the collector begins several times in each, which takes up to a fifth of the time.
const idleHeap = 96 << 20

// untilSignal returns a context that ends when the user or the system asks the process to stop.
func untilSignal(ctx context.Context) (context.Context, context.CancelFunc) {
	if ctx == nil {
		ctx = context.Background()
	}
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, cancel := signal.NotifyContext(ctx, signals...)
	context.AfterFunc(ctx, cancel) // a second signal ends the process
	return ctx, cancel
}

// runSeeds runs several seeds at once. Failing ones are told as they are found, with the command
// that runs each again.
func runSeeds(ctx context.Context, out, errOut io.Writer, f *flags, p plan) *sums {
	ctx, cancel := untilSignal(ctx)
	defer cancel()
	if os.Getenv("GOGC") == "" {
		defer debug.SetGCPercent(debug.SetGCPercent(400))
		defer runtime.KeepAlive(make([]byte, idleHeap))
	}
	if os.Getenv("GOMAXPROCS") == "" && f.jobs < runtime.GOMAXPROCS(0) {
		runtime.GOMAXPROCS(f.jobs) // the collector uses more CPU time when it runs on otherwise idle cores
		defer runtime.SetDefaultGOMAXPROCS()
	}
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	s := scheduler{flags: f, plan: p, sums: newSums(out, errOut), simulate: sim.Run, ticks: ticker.C}
	s.run(ctx, min(f.jobs, runtime.GOMAXPROCS(0))) // more runs would only take memory, and overrun --for
	s.sums.progress.End()
	return s.sums
}

// verdict is what a sweep ends with.
func (s *sums) verdict() error {
	repeated := s.rules.verdict(s.seeds)
	if s.failed > 0 {
		return errors.Join(Failure{max(s.worst, repeated.Outcome), fmt.Sprintf("%d of %d seeds failed", s.failed,
			s.seeds)}, s.incomplete)
	}
	if repeated.Outcome != sim.OK {
		return errors.Join(repeated, s.incomplete)
	}
	return s.incomplete
}

// terminal reports whether a person reads what is written.
func terminal(out io.Writer) bool {
	file, ok := out.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// add counts a finished run, and prints its failure.
func (s *sums) add(j *job, f *flags) {
	seed, r := j.seed, &j.result
	s.seeds++
	s.events += int64(r.Events)
	s.acked += int64(r.Acked)
	s.read += int64(r.Read)
	s.virtual += r.Virtual
	s.judged += int64(r.Judged)
	for a, n := range r.Allowed { // any order: sums
		s.allowed[a] += n
	}
	s.count(r)
	s.combinations.add(&j.options, r.Faults[:])
	if seed%twiceEvery == 0 {
		s.twice++
	}
	s.anomalous += min(len(r.Known), 1)
	for _, k := range r.Known {
		if f.coverage {
			fmt.Fprintf(s.progress, "known anomaly of transaction.version 1: seed %d: %s: %s\n",
				seed, k.Anomaly, k.Text)
		}
	}
	j.warned.print(s.progress, seed)
	s.rules.add(seed, j.warned)
	if r.Outcome == sim.OK {
		s.warned += min(len(j.warned), 1)
		return
	}
	s.failed++
	s.worst = max(s.worst, r.Outcome)
	failed := failure{seed, r.Outcome, r.Oracle, r.Found}
	s.failures = append(s.failures, failed)
	fmt.Fprintf(s.progress, "FAILED seed %d: %s: oracle %s: %s\n    %s\n", seed, r.Outcome, r.Oracle,
		shrink.Brief(r.Found), f.reproduce(failed))
}

// count adds a run's faults and marks up.
func (s *sums) count(r *sim.Result) {
	s.digest[0], s.digest[1] = s.digest[0]^r.Digest[0], s.digest[1]^r.Digest[1]
	if s.seeds == 1 || r.FaultCount() < s.least {
		s.least = r.FaultCount()
	}
	for k, n := range r.Faults {
		s.faults[k] += int64(n)
		for other := range k {
			if n > 0 && r.Faults[other] > 0 {
				s.pairs[k][other]++
			}
		}
	}
	exempted := false
	for m, reached := range r.Marks {
		if reached {
			s.marks[m]++
			exempted = exempted || isExemption(m)
		}
	}
	if exempted {
		s.exempted++
	}
}

func isExemption(m int) bool { return strings.HasPrefix(mark.Names[m], "exemption") }

// briefCoverage sums up in one line what --coverage lists.
func (s *sums) briefCoverage(out io.Writer) {
	var faults, reached, states int
	for _, n := range s.faults {
		faults += int(min(n, 1))
	}
	for m, seeds := range s.marks {
		if !isExemption(m) {
			reached, states = reached+min(seeds, 1), states+1
		}
	}
	fmt.Fprintf(out, "coverage: %d of %d kinds of faults, %d of %d rare states; seeds with an exemption: %d", faults,
		len(s.faults), reached, states, s.exempted)
	if s.anomalous > 0 {
		fmt.Fprintf(out, ", with an anomaly that transaction.version 1 allows: %d", s.anomalous)
	}
	fmt.Fprintln(out, " (see --coverage)")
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
	if len(s.allowed) == 0 {
		fmt.Fprint(out, " none")
	}
	fmt.Fprintln(out)
	parts := []string{
		fmt.Sprintf("%d seeds", s.seeds), fmt.Sprintf("%d failed", s.failed), fmt.Sprintf("%d run twice", s.twice), fmt.Sprintf("%d events", s.events),
		fmt.Sprintf("%d faults, %d or more a seed", faults, s.least),
		fmt.Sprintf("%d power losses", s.powerLosses()), fmt.Sprintf("%d records acknowledged", s.acked),
		fmt.Sprintf("%d records read", s.read), fmt.Sprintf("%.0fs virtual in %.1fs",
			seconds(s.virtual), wall.Seconds()),
		fmt.Sprintf("%.1f seeds/s", float64(s.seeds)/max(wall.Seconds(), 1e-9)),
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
