package clouddisk

import "time"

const (
	// BytesPerSecond is the bandwidth that reads and writes share.
	BytesPerSecond = 125e6
	// FlushDelay is added to each cache flush. A durable overwrite needs one flush, and an fsync that commits ext4's
	// journal needs two. With the emulation's own overhead, they take about 1 and 2 ms.
	FlushDelay = 750 * time.Microsecond
	// burst is how much unused bandwidth the disk saves, so that flushes and late wake-ups do not lower its rate.
	burst = 20 * time.Millisecond
)

// throttle is a token bucket for the disk's bandwidth.
type throttle struct{ busyUntil time.Time }

// delay returns how long a transfer has to wait.
func (t *throttle) delay(now time.Time, bytes int) time.Duration {
	if earliest := now.Add(-burst); t.busyUntil.Before(earliest) {
		t.busyUntil = earliest
	}
	t.busyUntil = t.busyUntil.Add(time.Duration(bytes) * time.Second / BytesPerSecond)
	return max(0, t.busyUntil.Sub(now))
}
