package trouble

import (
	"fmt"
	"time"
)

const (
	// minFreeBytes is the free space below which a log directory rejects writes.
	minFreeBytes = 16 << 20
	// lowFreeBytes is the free space that a directory needs to accept the largest batches, and to accept writes again
	// after it was full.
	lowFreeBytes = 2 * minFreeBytes
	// nearlyFullPercent is the disk usage at which an operator should take a look.
	nearlyFullPercent = 90
)

// Directory is the state of a log directory, as its broker reports it.
type Directory struct {
	Broker      int32
	Path        string
	Free, Total int64     // in bytes; negative if unknown
	Failed      string    // why the directory is unusable, or empty
	Full        bool      // the broker reports that it rejects writes
	Since       time.Time // when it became full; zero if unknown
}

// Trouble returns the directory's problem. ok is false if it has none.
func (d *Directory) Trouble() (t Trouble, ok bool) {
	t = Trouble{Urgency: Now, Broker: d.Broker, Key: fmt.Sprint("dir ", d.Broker, d.Path), Next: FullDisk}
	switch {
	case d.Failed != "":
		t.Next = LostDisk
		t.Text = fmt.Sprintf("broker %d cannot use %s: %s", d.Broker, d.Path, d.Failed)
	case d.Free < 0 && !d.Full:
		return t, false
	case d.Free < minFreeBytes || d.Full && d.Free < lowFreeBytes:
		t.Since = d.Since
		t.Text = fmt.Sprintf("broker %d rejects writes: %s is full, %s", d.Broker, d.Path, d.Room())
	case d.Free < lowFreeBytes:
		t.Text = fmt.Sprintf("broker %d rejects large batches: %s is nearly full, %s", d.Broker, d.Path, d.Room())
	case d.used() >= nearlyFullPercent:
		t.Urgency = Watch
		t.Text = fmt.Sprintf("the disk of broker %d is filling up: in %s, %s", d.Broker, d.Path, d.Room())
	default:
		return t, false
	}
	return t, true
}

// used returns the disk usage in percent, or -1 if it is unknown.
func (d *Directory) used() int64 {
	if d.Total <= 0 {
		return -1
	}
	return (d.Total - d.Free) * 100 / d.Total
}

// Room describes the free space for display.
func (d *Directory) Room() string {
	if d.Free < 0 {
		return "free space is unknown"
	}
	if d.Total <= 0 {
		return size(d.Free) + " are free"
	}
	return fmt.Sprintf("%s of %s are free (%d %% used)", size(d.Free), size(d.Total), d.used())
}

// size formats a number of bytes for display.
func size(n int64) string {
	value, unit := float64(n), 0
	units := [...]string{"bytes", "KiB", "MiB", "GiB", "TiB", "PiB"}
	for value >= 1024 && unit < len(units)-1 {
		value, unit = value/1024, unit+1
	}
	if unit > 0 && value < 10 {
		return fmt.Sprintf("%.1f %s", value, units[unit])
	}
	return fmt.Sprintf("%.0f %s", value, units[unit])
}
