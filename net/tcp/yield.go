package tcp

import "runtime"

const (
	// yieldConnections is the number of connections from which their transfers could crowd Go's run queue.
	yieldConnections = 128
	// yieldsPerProc is the number of transfers that may begin on each core in one pass through the run queue.
	yieldsPerProc = 2
)

// yield precedes each piece of a client's large transfer. Go schedules goroutines in order of arrival, so a heartbeat
// would otherwise wait for thousands of transfers at each goroutine that it passes. The caller holds a token for one
// pass through the run queue, and the other transfers wait outside of it. None holds a token while blocked, so yield
// never leaves a core idle. The caller must hold no lock.
func (c *conn) yield() {
	if !c.s.crowded.Load() || c.origin() == fromNode {
		return
	}
	c.s.yields <- struct{}{}
	runtime.Gosched()
	<-c.s.yields
}
