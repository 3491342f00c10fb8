package target

import (
	"strings"
	"time"

	"odradek/bench/measure"
	"odradek/internal/testcluster"
)

// running is a broker that this program starts and ends.
type running struct{ *testcluster.Broker }

// Process is its number; 0 where it does not run.
func (r *running) Process() int { return r.PID() }

// Usage reads /proc.
func (r *running) Usage() (measure.Usage, error) {
	if err := r.Signal(0); err != nil {
		return measure.Usage{Fsyncs: -1}, err
	}
	return measure.ProcessUsage(r.PID())
}

// Logged is how many lines it has written.
func (r *running) Logged() int { return strings.Count(r.Said(), "\n") }

const stopMax = 20 * time.Second

// Close ends the process, also one that is held, however it takes it; its directory is the
// caller's.
func (r *running) Close() error {
	_ = r.Stop(stopMax)
	return nil
}
