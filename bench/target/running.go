package target

import (
	"strings"
	"time"

	"odradek/bench/measure"
	"odradek/internal/testkit/testcluster"
)

// running is a broker process that this program starts and stops.
type running struct{ *testcluster.Broker }

// Process returns the process ID, or 0 if the broker is not running.
func (r *running) Process() int { return r.PID() }

// Usage reads the process's resource usage from /proc.
func (r *running) Usage() (measure.Usage, error) {
	if err := r.Signal(0); err != nil {
		return measure.Usage{Fsyncs: -1}, err
	}
	return measure.ProcessUsage(r.PID())
}

// Logged returns the number of lines that the broker has logged.
func (r *running) Logged() int { return strings.Count(r.Said(), "\n") }

const stopTimeout = 20 * time.Second

// Close stops the process, even a suspended one, and ignores its exit status. The caller must remove its directory.
func (r *running) Close() error {
	_ = r.Stop(stopTimeout)
	return nil
}
