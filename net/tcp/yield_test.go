package tcp

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
)

// A goroutine that passes through the run queue meets only a few of the transfers that are ready.
func TestTransfersDoNotCrowdTheRunQueue(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	b, _ := start(t, Config{}, 0)
	for range yieldConnections {
		dial(t, b.server)
	}
	eventually(t, "connections", b.server.crowded.Load)
	const transfers = 2000
	var done atomic.Int64
	var all sync.WaitGroup
	begin := make(chan struct{})
	for range transfers {
		all.Go(func() {
			<-begin
			(&conn{s: b.server}).yield()
			done.Add(1)
		})
	}
	close(begin)
	passes := 0
	for ; done.Load() < transfers; passes++ {
		runtime.Gosched()
	}
	all.Wait()
	if passes < transfers/20 {
		t.Errorf("%d transfers ran in %d passes", transfers, passes)
	}
}
