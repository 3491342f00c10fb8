package runtime

import goruntime "runtime"

// Inline is a value of Options.Workers that disables the worker goroutines. The goroutine that runs the core then also
// writes the responses, and the appends that need no fsync.
const Inline = -1

const (
	// minProcsForWorkers is the smallest GOMAXPROCS at which workers save more time than it costs to wake them.
	minProcsForWorkers = 4
	// maxWorkers limits the number of workers. The core cannot keep this many busy.
	maxWorkers = 16
)

// workersFor returns the number of worker goroutines for a value of Options.Workers. The node has that many workers for
// responses, and that many for each log directory. The result 0 means that there are no workers; see Inline.
func workersFor(configured, procs int) int {
	switch {
	case configured != 0:
		return max(configured, 0)
	case procs < minProcsForWorkers:
		return 0
	}
	return min(procs/2, maxWorkers)
}

func (o *Options) workers() int { return workersFor(o.Workers, goruntime.GOMAXPROCS(0)) }
