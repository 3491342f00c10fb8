package measure

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"

	"golang.org/x/sys/unix"
)

// StepTimer measures the CPU time of short, consecutive steps on one goroutine. The results exclude
// other programs and the garbage collector, which runs only between steps while the timer is open.
type StepTimer struct {
	began     int64 // start of the current step
	sampled   int64 // time at which cpu was read
	cpu       int64
	heap      [1]metrics.Sample
	collectAt uint64
	gcPercent int
}

// sampleNanos is how long a reading of the thread's CPU time is reused, because each reading takes a system call.
const sampleNanos = 200_000

// NewStepTimer locks the goroutine to its thread and disables automatic garbage collection until Close.
func NewStepTimer() *StepTimer {
	runtime.LockOSThread()
	return &StepTimer{gcPercent: debug.SetGCPercent(-1),
		heap: [1]metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}}
}

// Close restores automatic garbage collection.
func (t *StepTimer) Close() {
	debug.SetGCPercent(t.gcPercent)
	runtime.UnlockOSThread()
}

// Start begins a step.
func (t *StepTimer) Start() {
	if t.began = Now(); t.began-t.sampled < sampleNanos {
		return
	}
	if t.heapBytes() > t.collectAt {
		runtime.GC()
		live := t.heapBytes()
		t.collectAt = live + min(max(live, 256<<20), 2<<30)
	}
	t.cpu = threadCPU()
	t.began = Now()
	t.sampled = t.began
}

// Stop returns the nanoseconds since Start. For a long step, it returns the thread's CPU time if that is less.
func (t *StepTimer) Stop() int64 {
	elapsed := Now() - t.began
	if elapsed < sampleNanos {
		return elapsed
	}
	return min(elapsed, threadCPU()-t.cpu)
}

func (t *StepTimer) heapBytes() uint64 {
	metrics.Read(t.heap[:])
	return t.heap[0].Value.Uint64()
}

func threadCPU() int64 {
	var used unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &used) // it fails only for an unknown clock
	return used.Nano()
}
