package cli

import (
	"context"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"time"

	"odradek/node/system"
)

// limitsEvery is how often the process asks what it may use: somebody may give its container more or less while it runs.
const limitsEvery = 5 * time.Second

// processorsLeast are two: a goroutine inside fdatasync holds a processor of Go's until the runtime notices.
const processorsLeast = 2

// memoryShare is how much of a memory limit Go may fill. The rest is for what the kernel keeps for the process: mappings, sockets, pages of files that are being written.
const memoryShare = 0.8

// tuneProcess lets the heap grow a little before it is collected, since most memory is pooled buffers and garbage is little; less where much is kept, as of many consumer groups, and
// collecting costs next to nothing. Until ctx ends the process follows the limits of its container. What GOGC, GOMAXPROCS and GOMEMLIMIT say counts before all of it.
func tuneProcess(ctx context.Context) {
	t := tuner{group: cgroup{files: os.DirFS("/")}, percent: garbageMost, fixed: os.Getenv("GOGC") != ""}
	if !t.fixed {
		debug.SetGCPercent(t.percent)
	}
	t.tune()
	go func() {
		for tick := time.NewTicker(limitsEvery); ; {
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

// tuner keeps what Go may use in line with what the process may.
type tuner struct {
	group   cgroup
	said    bool // how many processors: else the runtime goes down to one by itself
	percent int  // GOGC
	fixed   bool // somebody else has set it
	spent   cpuSpent
}

// tune sets what is something else by now: it stops all goroutines for a moment.
func (t *tuner) tune() {
	t.tuneGarbage()
	limit := t.group.limits()
	want := max(processorsLeast, runtime.GOMAXPROCS(0))
	if may := system.Processors(); may > 0 && os.Getenv("GOMAXPROCS") == "" {
		want = processors(may, limit.processors)
	}
	if !t.said || want != runtime.GOMAXPROCS(0) {
		runtime.GOMAXPROCS(want)
		t.said = true
	}
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	bytes := int64(math.MaxInt64)
	if limit.memory > 0 {
		bytes = int64(float64(limit.memory) * memoryShare)
	}
	if bytes != debug.SetMemoryLimit(-1) {
		debug.SetMemoryLimit(bytes)
	}
}

// processors is how many Go uses of those that the process may run on, where its group has so much of their time; 0: all of it.
func processors(may int, share float64) int {
	if share > 0 {
		may = min(may, int(math.Ceil(share)))
	}
	return max(may, processorsLeast)
}
