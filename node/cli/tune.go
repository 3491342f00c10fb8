package cli

import (
	"context"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"time"

	"odradek/internal/base/membudget"
	"odradek/internal/base/system"
)

// limitsInterval is how often the process rereads its resource limits, because a running container can be resized.
const limitsInterval = 5 * time.Second

// minProcs is 2 because a goroutine in fdatasync occupies a P until the runtime notices.
const minProcs = 2

// tuneProcess configures the Go runtime. It lets the heap grow somewhat between collections, because most memory is
// pooled buffers and there is little garbage. It lowers GOGC when the live heap is large, as with many consumer groups,
// and collection is cheap. Until ctx is done, it follows the limits of the container. GOGC, GOMAXPROCS and GOMEMLIMIT
// in the environment take precedence.
func tuneProcess(ctx context.Context) {
	t := tuner{group: cgroup{files: os.DirFS("/")}, gcPercent: maxGCPercent, gcPercentFromEnv: os.Getenv("GOGC") != ""}
	if !t.gcPercentFromEnv {
		debug.SetGCPercent(t.gcPercent)
	}
	t.tune()
	go func() {
		for tick := time.NewTicker(limitsInterval); ; {
			select {
			case <-ctx.Done():
				tick.Stop()
				return
			case <-tick.C:
				t.tune()
			}
		}
	}()
}

// tuner keeps the Go runtime's limits in line with the process's limits.
type tuner struct {
	group            cgroup
	procsSet         bool // GOMAXPROCS has been set. Otherwise the runtime may lower it to 1 on its own.
	gcPercent        int  // GOGC
	gcPercentFromEnv bool // GOGC is set in the environment.
	lastCPUTimes     cpuTimes
}

// tune applies only the settings that have changed, because each change stops the world briefly.
func (t *tuner) tune() {
	t.tuneGC()
	limit := t.group.limits()
	want := max(minProcs, runtime.GOMAXPROCS(0))
	if available := system.Processors(); available > 0 && os.Getenv("GOMAXPROCS") == "" {
		want = maxProcs(available, limit.cpus)
	}
	if !t.procsSet || want != runtime.GOMAXPROCS(0) {
		runtime.GOMAXPROCS(want)
		t.procsSet = true
	}
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	bytes := int64(math.MaxInt64)
	if limit.memory > 0 {
		bytes = int64(float64(limit.memory) * membudget.HeapFraction)
	}
	if bytes != debug.SetMemoryLimit(-1) {
		debug.SetMemoryLimit(bytes)
	}
}

// maxProcs returns GOMAXPROCS for the number of available CPUs and the cgroup's CPU quota. A quota of 0 means no limit.
func maxProcs(available int, share float64) int {
	if share > 0 {
		available = min(available, int(math.Ceil(share)))
	}
	return max(available, minProcs)
}
