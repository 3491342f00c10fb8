package cli

import (
	"runtime/debug"
	"runtime/metrics"
)

// Bounds for GOGC, the allowed garbage as a percentage of the live heap.
const (
	maxGCPercent = 200
	minGCPercent = 25
	// minHeadroom is the amount of garbage that is always allowed, so that a node does not collect constantly when its
	// load resumes.
	minHeadroom = 16 << 20
	// maxGCShare is the fraction of CPU time that garbage collection may use in order to save memory.
	maxGCShare = 0.01
)

// cpuTimes is the CPU time in seconds since the process started.
type cpuTimes struct{ gcSeconds, totalSeconds float64 }

// tuneGC lowers or raises GOGC.
func (t *tuner) tuneGC() {
	if t.gcPercentFromEnv {
		return
	}
	now := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/cpu/classes/gc/total:cpu-seconds"},
		{Name: "/cpu/classes/total:cpu-seconds"}}
	metrics.Read(now)
	spent := cpuTimes{now[1].Value.Float64(), now[2].Value.Float64()}
	share := 0.0
	if all := spent.totalSeconds - t.lastCPUTimes.totalSeconds; all > 0 {
		share = (spent.gcSeconds - t.lastCPUTimes.gcSeconds) / all
	}
	t.lastCPUTimes = spent
	if percent := gcPercent(now[0].Value.Uint64(), share, t.gcPercent); percent != t.gcPercent {
		t.gcPercent = percent
		debug.SetGCPercent(percent)
	}
}

// gcPercent returns the GOGC value for a live heap of the given size, when collection used the given share of CPU time
// at the current value. Halving GOGC doubles that share.
func gcPercent(live uint64, share float64, current int) int {
	want := maxGCPercent
	if live > 0 {
		want = int(min(max(minHeadroom*100/live, minGCPercent), maxGCPercent))
	}
	if share*float64(current)/float64(want) > maxGCShare {
		return maxGCPercent
	}
	if live > 0 && current != maxGCPercent && want < current+current/8 && want > current-current/8 {
		return current // A small change is not worth a stop-the-world pause.
	}
	return want
}
