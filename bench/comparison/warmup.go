package comparison

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"odradek/bench/cell"
	"odradek/bench/measure"
	"odradek/bench/run"
	"odradek/bench/target"
)

// Warmup describes how the brokers of one product were warmed up. A resumed comparison warms them up again.
type Warmup struct {
	Side     Side          `json:"side"`
	Nodes    int           `json:"nodes"`
	Took     time.Duration `json:"took_ns"`
	Stable   bool          `json:"stable"`
	Reason   string        `json:"reason,omitempty"` // why they were not stable at the time limit
	Samples  []Sample      `json:"samples"`
	Recorder bool          `json:"flight_recorder,omitempty"` // every broker had written a flight recording
}

const (
	// probeLength is how long the probe, which is the reference workload, runs in each window.
	probeLength = 2 * time.Second
	// kafkaWindow is the length of a window for Kafka, whose rate can rise slowly for minutes. The
	// other loads fill the window, because the JVM compiles only the code that runs.
	kafkaWindow     = 10 * time.Second
	otherLoadLength = 750 * time.Millisecond
	// nativeWarmLimit is the time limit for brokers without a JIT compiler, which run only the probe.
	nativeWarmLimit = 45 * time.Second
)

// warm returns the time limit for the warm-up of a side.
func (p *Plan) warm(side Side) time.Duration {
	if side == Kafka {
		return p.Warm
	}
	return min(p.Warm, nativeWarmLimit)
}

// warmer warms up the brokers of one cluster.
type warmer struct {
	*Arena
	team    team
	brokers target.Target
	probe   *Cell
	others  []*Cell // the loads that run between probes, in rotation
	ran     int     // how many of those have run
	until   time.Time
}

// warm puts load on a cluster until its throughput is stable or the time limit has passed.
func (a *Arena) warm(ctx context.Context, which team, b target.Target) (*Warmup, error) {
	start, limit := time.Now(), a.Plan.warm(which.side)
	if which.side != Kafka && a.NativeWarm > 0 {
		limit = min(limit, a.NativeWarm)
	}
	w := &warmer{Arena: a, team: which, brokers: b, until: start.Add(limit)}
	w.chooseLoads()
	fmt.Fprintf(a.Says, "warming up %s until it is stable, for at most %v\n", b.Name(), limit)
	result := &Warmup{Side: which.side, Nodes: which.nodes, Reason: Instability(nil)}
	for result.Reason != "" && time.Now().Before(w.until) {
		sample, err := w.window(ctx)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		result.Samples = append(result.Samples, sample)
		if result.Reason = Instability(result.Samples); result.Reason == "" && w.ran < len(w.others) {
			result.Reason = fmt.Sprintf("only %d of %d workloads had run", w.ran, len(w.others))
		}
	}
	result.Took, result.Stable, result.Recorder = time.Since(start), result.Reason == "", hasRecordings(b)
	fmt.Fprintf(a.Says, "%s after %v\n", result.Outcome(), result.Took.Round(time.Second))
	a.settle(b)
	return result, nil
}

// Outcome states whether the brokers became stable.
func (w *Warmup) Outcome() string {
	if w.Stable {
		return "stable"
	}
	return "not stable (" + w.Reason + ")"
}

// chooseLoads selects the warm-up workloads from the benchmark cases that the cluster will run. The probe is the first
// workload without a fixed rate, because only such a workload measures the broker's throughput.
func (w *warmer) chooseLoads() {
	loads := slices.DeleteFunc(slices.Clone(w.Cells), func(c *Cell) bool {
		return c.Load == nil || c.Nodes != w.team.nodes
	})
	standard := cell.Default()
	w.probe = &Cell{Name: "probe", Load: &standard}
	if i := slices.IndexFunc(loads, func(c *Cell) bool { return !c.Load.Open() }); i >= 0 {
		w.probe = loads[i]
	}
	if w.team.side != Kafka {
		return
	}
	if w.others = loads; len(loads) == 0 {
		w.others = []*Cell{w.probe}
	}
}

// window runs the other loads, if there are any, and then the probe.
func (w *warmer) window(ctx context.Context) (Sample, error) {
	probeAt := time.Now().Add(kafkaWindow - probeLength - overheadPerRun)
	cpuBefore, jitBefore, err := w.usage()
	for ; err == nil && len(w.others) > 0 && time.Now().Before(probeAt) && time.Now().Before(w.until); w.ran++ {
		_, err = w.run(ctx, w.others[w.ran%len(w.others)], otherLoadLength)
	}
	if err != nil {
		return Sample{}, err
	}
	rate, err := w.run(ctx, w.probe, probeLength)
	if err != nil {
		return Sample{}, err
	}
	cpu, jit, err := w.usage()
	return Sample{Rate: rate, CPU: cpu - cpuBefore, JIT: jit.Since(jitBefore)}, err
}

// run returns the records per second of one load without fsync.
func (w *warmer) run(ctx context.Context, c *Cell, length time.Duration) (float64, error) {
	r := run.One(ctx, &run.Options{Target: w.brokers, Plan: w.loadPlan(w.team.nodes, 0, length), Scratch: w.Dir,
		Configs: Entrant{w.team.side, false}.Configs()}, *c.Load, 0)
	if r.Error != "" {
		return 0, fmt.Errorf("the warm-up with workload %s failed: %s", c.Name, r.Error)
	}
	return float64(r.Records) / r.Seconds, nil
}

// usage returns the CPU time of Kafka's brokers and of their JIT compilers. It is zero for other sides.
func (w *warmer) usage() (time.Duration, measure.JITThreads, error) {
	if w.team.side != Kafka {
		return 0, nil, nil
	}
	var pids []int
	for _, b := range members(w.brokers) {
		pids = append(pids, b.Process())
	}
	used, err := w.brokers.Usage()
	jit := measure.ReadJITThreads(pids)
	if err == nil && len(jit) == 0 {
		err = fmt.Errorf("cannot find the JIT compiler threads of Kafka (processes %v): use a HotSpot JVM", pids)
	}
	return used.CPU, jit, err
}

// members returns the individual brokers of a target.
func members(b target.Target) (brokers []target.Target) {
	several, ok := b.(*target.Several)
	if !ok {
		return []target.Target{b}
	}
	for _, one := range several.Brokers {
		brokers = append(brokers, one)
	}
	return brokers
}

// hasRecordings reports whether every broker has files in the flight recorder's default directory.
func hasRecordings(b target.Target) bool {
	return !slices.ContainsFunc(members(b), func(member target.Target) bool {
		node, ok := member.(*target.Node)
		if !ok {
			return true
		}
		files, _ := os.ReadDir(node.Data() + ".recording")
		return len(files) == 0
	})
}
