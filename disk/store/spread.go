package store

import (
	"runtime"
	"sync"
	"sync/atomic"
)

const (
	// writesPerGoroutine is the number of small writes that justifies waking another thread.
	writesPerGoroutine = 64
	// maxWriteGoroutines limits the goroutines that write to one log directory.
	maxWriteGoroutines = 8
)

// spread performs n writes with up to one goroutine per CPU core. The caller takes part, and does all the work if no
// other goroutine gets to run.
func spread(n int, do func(i int)) {
	var next atomic.Int64
	work := func() {
		for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
			do(i)
		}
	}
	var wg sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), n/writesPerGoroutine, maxWriteGoroutines) - 1 {
		wg.Go(work)
	}
	work()
	wg.Wait()
}
