package trouble

import (
	"fmt"
	"time"
)

const (
	// leastRoom is what a log directory must have free: below it records are refused.
	leastRoom = 16 << 20
	// scantRoom is what it must have to take the largest batches, too, and to take any again after
	// it was full.
	scantRoom = 2 * leastRoom
	// nearlyFull is how much of a disk may be used, in hundredths, before somebody should look.
	nearlyFull = 90
)

// Directory is a log directory and what its broker tells of it.
type Directory struct {
	Broker      int32
	Path        string
	Free, Total int64     // bytes; negative: it does not tell
	Failed      string    // why it cannot be used; nothing: it can
	Full        bool      // it refuses records, as its broker knows by itself
	Since       time.Time // when that began; zero: nobody knows
}

// Trouble is what is wrong with a directory; ok is false where nothing is.
func (d *Directory) Trouble() (t Trouble, ok bool) {
	t = Trouble{Urgency: Now, Broker: d.Broker, Key: fmt.Sprint("dir ", d.Broker, d.Path), Next: FullDisk}
	switch {
	case d.Failed != "":
		t.Next = LostDisk
		t.Text = fmt.Sprintf("broker %d cannot use %s: %s", d.Broker, d.Path, d.Failed)
	case d.Free < 0 && !d.Full:
		return t, false
	case d.Free < leastRoom || d.Full && d.Free < scantRoom:
		t.Since = d.Since
		t.Text = fmt.Sprintf("broker %d rejects writes: %s is full, %s", d.Broker, d.Path, d.Room())
	case d.Free < scantRoom:
		t.Text = fmt.Sprintf("broker %d rejects large batches: %s is nearly full, %s", d.Broker, d.Path, d.Room())
	case d.used() >= nearlyFull:
		t.Urgency = Watch
		t.Text = fmt.Sprintf("the disk of broker %d is filling up: in %s, %s", d.Broker, d.Path, d.Room())
	default:
		return t, false
	}
	return t, true
}

// used is how much of a directory's disk is used, in hundredths; -1: nobody says.
func (d *Directory) used() int64 {
	if d.Total <= 0 {
		return -1
	}
	return (d.Total - d.Free) * 100 / d.Total
}

// Room says what is free, for a person.
func (d *Directory) Room() string {
	if d.Free < 0 {
		return "free space is unknown"
	}
	if d.Total <= 0 {
		return size(d.Free) + " are free"
	}
	return fmt.Sprintf("%s of %s are free (%d %% used)", size(d.Free), size(d.Total), d.used())
}

// size writes bytes for a person.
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
