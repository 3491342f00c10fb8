package store

import (
	"runtime"
	"sync"
	"sync/atomic"
)

const (
	// spreadShare is how many small writes are worth waking a thread for.
	spreadShare = 64
	// spreadMost bounds the goroutines of one directory's writes.
	spreadMost = 8
)

// spread makes n writes with a goroutine for each processor. The caller is one of them, and does all
// if no other gets to run.
func spread(n int, do func(i int)) {
	var next atomic.Int64
	work := func() {
		for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
			do(i)
		}
	}
	var wg sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), n/spreadShare, spreadMost) - 1 {
		wg.Go(work)
	}
	work()
	wg.Wait()
}
