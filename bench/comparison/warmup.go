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
	"odradek/bench/target"
)

// Warmup describes how the brokers of one product were warmed up. A resumed comparison warms them up again.
type Warmup struct {
	Side     Side          `json:"side"`
	Nodes    int           `json:"nodes"`
	Cloud    bool          `json:"cloud_disk,omitempty"`
	Took     time.Duration `json:"took_ns"`
	Stable   bool          `json:"stable"`
	Reason   string        `json:"reason,omitempty"` // why they were not stable at the time limit
	Samples  []Sample      `json:"samples"`
	Recorder bool          `json:"flight_recorder,omitempty"` // every broker had written a flight recording
}

const (
	// probeLength is how long the probe, which is the reference workload, runs in each window.
	probeLength = 400 * time.Millisecond
	// loadsPerWindow limits the other loads in each of Kafka's windows. The JVM compiles only the code that runs.
	loadsPerWindow  = 6
	otherLoadLength = 750 * time.Millisecond
	// warmPasses is how often Kafka must have run each load. A new load can invalidate code compiled for earlier ones.
	warmPasses = 2
	// warmRereadBytes limits the topic that a warm-up fills for consumers.
	warmRereadBytes = 64e6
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
	others  []turn // the loads that run between probes, in rotation
	ran     int    // how many of those have run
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
	if which.side == Kafka { // a compiler that competes with many busy threads would lag behind for minutes
		defer measure.ReadJITThreads([]int{b.Process()}).Prioritize()()
	}
	fmt.Fprintf(a.Says, "warming up %d × %s until it is stable, for at most %v\n", which.nodes, which.side, limit)
	result := &Warmup{Side: which.side, Nodes: which.nodes, Cloud: which.cloud, Reason: Instability(nil)}
	const toleratedFailures = 3 // in a row
	failures := 0
	for result.Reason != "" && time.Now().Before(w.until) {
		sample, err := w.window(ctx)
		if err != nil {
			// Cold brokers can miss a deadline. Starting again would discard the compiled code.
			failures++
			if failures > toleratedFailures || ctx.Err() != nil || a.teams[which] == nil {
				return nil, err
			}
			fmt.Fprintln(a.Says, err)
			continue
		}
		result.Samples, failures = append(result.Samples, sample), 0
		result.Reason = Instability(result.Samples)
		if required := warmPasses * len(w.others); result.Reason == "" && w.ran < required {
			result.Reason = fmt.Sprintf("only %d of %d workloads had run", w.ran, required)
		}
		if n := len(result.Samples); result.Reason != "" && n > StableWindows && n%StableWindows == 0 {
			fmt.Fprintf(a.Says, "after %v, %s\n", time.Since(start).Round(time.Second), result.Reason)
		}
	}
	result.Took, result.Stable, result.Recorder = time.Since(start), result.Reason == "", hasRecordings(b)
	fmt.Fprintf(a.Says, "%s after %v\n", result.Outcome(), result.Took.Round(time.Second))
	if a.unstable == nil {
		a.unstable = map[team]bool{}
	}
	a.unstable[which] = !result.Stable
	return result, a.cleanUp(which, b)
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
	loads := slices.DeleteFunc(w.cellsOf(w.team), func(c *Cell) bool {
		repeatable := c.Load != nil || c.Client != nil || c.Rereads || c.Spread > 0 && c.Spread < manyPartitions
		return !repeatable || c.Pinned || w.able(c) != nil
	})
	standard := cell.Default()
	if w.team.cloud {
		standard.Batch = 0 // stays below the disk's bandwidth
	}
	w.probe = &Cell{Name: "probe", Nodes: w.team.nodes, Cloud: w.team.cloud, Load: &standard}
	if i := slices.IndexFunc(loads, func(c *Cell) bool { return c.Load != nil && !c.Load.Open() }); i >= 0 {
		w.probe = loads[i]
	}
	if w.team.side != Kafka {
		return
	}
	// The first fsync takes a new branch in Kafka's append path, which can make the JVM compile that path again.
	if slices.ContainsFunc(w.cellsOf(w.team), func(c *Cell) bool { return slices.Contains(c.Entrants, KafkaFlushed) }) {
		w.others = []turn{{cell: w.probe, entrant: KafkaFlushed}}
	}
	for _, c := range loads {
		covers := func(t turn) bool { return t.entrant == KafkaDefault && c.runsSameCode(t.cell) }
		if !slices.ContainsFunc(w.others, covers) {
			w.others = append(w.others, turn{cell: c, entrant: KafkaDefault})
		}
	}
	if len(w.others) == 0 {
		w.others = []turn{{cell: w.probe, entrant: KafkaDefault}}
	}
}

// runsSameCode reports whether two loads of the generator differ only in batch size, and are both small or both large.
func (c *Cell) runsSameCode(other *Cell) bool {
	if c.Load == nil || other.Load == nil {
		return false
	}
	a, b := *c.Load, *other.Load
	a.Batch, b.Batch = min(a.Batch>>16, 1), min(b.Batch>>16, 1)
	return a == b
}

// window runs the other loads, if there are any, and then the probe.
func (w *warmer) window(ctx context.Context) (Sample, error) {
	start := time.Now()
	cpuBefore, jitBefore, err := w.usage()
	end := w.ran + min(loadsPerWindow, len(w.others))
	for ; err == nil && w.ran < end && time.Now().Before(w.until); w.ran++ {
		next := w.others[w.ran%len(w.others)]
		_, err = w.rehearse(ctx, next.cell, next.entrant, otherLoadLength)
	}
	if err != nil {
		return Sample{}, err
	}
	values, err := w.rehearse(ctx, w.probe, Entrant{w.team.side, w.team.side != Kafka}, probeLength)
	if err != nil {
		return Sample{}, err
	}
	cpu, jit, err := w.usage()
	return Sample{Rate: speed(values), CPU: cpu - cpuBefore, JIT: jit.Since(jitBefore), Took: time.Since(start)}, err
}

// rehearse runs a cell briefly, as part of a warm-up.
func (a *Arena) rehearse(ctx context.Context, c *Cell, e Entrant, length time.Duration) (Values, error) {
	plan, profiles, warming := a.Plan, a.Profiles, a.warming
	defer func() { a.Plan, a.Profiles, a.warming = plan, profiles, warming }()
	a.Plan.Quick, a.Plan.Warmup, a.Plan.Length, a.Profiles, a.warming = true, 0, length, "", true
	a.Plan.Reread = min(plan.Reread, warmRereadBytes)
	values, err := a.measure(ctx, c, e)
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return nil, fmt.Errorf("the warm-up with workload %s failed: %w", c.Name, err)
	}
	return values, nil
}

// usage returns the CPU time of Kafka's brokers and of their JIT compilers. It is zero for other sides.
func (w *warmer) usage() (time.Duration, measure.JITThreads, error) {
	if w.team.side != Kafka {
		return 0, nil, nil
	}
	pids := []int{w.brokers.Process()}
	used, err := w.brokers.Usage()
	jit := measure.ReadJITThreads(pids)
	if err == nil && len(jit) == 0 {
		err = fmt.Errorf("cannot find the JIT compiler threads of Kafka (processes %v): use a HotSpot JVM", pids)
	}
	return used.CPU, jit, err
}

// members returns the individual brokers of a target.
func members(b target.Target) (brokers []target.Target) {
	if host, ok := b.(*target.KafkaHost); ok {
		for _, one := range host.Brokers() {
			brokers = append(brokers, one)
		}
		return brokers
	}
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
