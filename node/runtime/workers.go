package runtime

import goruntime "runtime"

// Inline is the value of Options.Workers with which the goroutine that runs the core also writes the responses, and
// the appends that need no fsync.
const Inline = -1

const (
	// parallelFrom is the smallest GOMAXPROCS at which workers gain more than their wake-ups cost.
	parallelFrom = 4
	// workersMax is more than the core can keep busy.
	workersMax = 16
)

// workersFor returns the number of goroutines that write responses, and of those that write to each log directory,
// for a value of Options.Workers. The result 0 selects the inline path.
func workersFor(asked, procs int) int {
	switch {
	case asked != 0:
		return max(asked, 0)
	case procs < parallelFrom:
		return 0
	}
	return min(procs/2, workersMax)
}

func (o *Options) workers() int { return workersFor(o.Workers, goruntime.GOMAXPROCS(0)) }
