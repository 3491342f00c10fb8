package clouddisk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"odradek/bench/measure"
)

// Speed is what a disk delivered in its calibration.
type Speed struct {
	DurableWrite time.Duration `json:"durable_write_p50_ns"` // overwrite 4 KiB with O_DSYNC
	DurableGrow  time.Duration `json:"durable_append_p50_ns"`
	WriteMBs     float64       `json:"sequential_write_mb_s"` // through the page cache, until syncfs returns
	CPU          float64       `json:"server_cpus"`           // CPUs that the server used at that rate
}

func (s Speed) String() string {
	return fmt.Sprintf("%.1f ms for a durable overwrite, %.1f ms for a durable append, and %.0f MB/s, at which the "+
		"emulation used %.0f %% of one CPU", s.DurableWrite.Seconds()*1e3, s.DurableGrow.Seconds()*1e3, s.WriteMBs,
		100*s.CPU)
}

// Calibrate measures the disk, which takes about two seconds.
func (d *Disk) Calibrate() (s Speed, err error) {
	path := filepath.Join(d.Dir, "calibration")
	defer func() { err = errors.Join(err, os.Remove(path), measure.SyncDisk(d.Dir)) }()
	for _, median := range []*time.Duration{&s.DurableGrow, &s.DurableWrite} {
		if *median, err = durableWrites(path); err != nil {
			return s, err
		}
	}
	const megabytes = 150
	if err := os.WriteFile(path+".large", make([]byte, megabytes*1e6), 0o600); err != nil {
		return s, err
	}
	before, errBefore := measure.ProcessUsage(d.Process())
	start := time.Now()
	err = measure.SyncDisk(d.Dir)
	seconds := time.Since(start).Seconds()
	after, errAfter := measure.ProcessUsage(d.Process())
	s.WriteMBs, s.CPU = megabytes/seconds, after.Sub(before).CPU.Seconds()/seconds
	return s, errors.Join(err, errBefore, errAfter, os.Remove(path+".large"))
}

// durableWrites returns the median time to write one of a file's first pages.
func durableWrites(path string) (time.Duration, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|unix.O_DSYNC, 0o600)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	times, page := measure.NewHistogram(), make([]byte, 4096)
	for range 100 {
		start := time.Now()
		if _, err := f.Write(page); err != nil {
			return 0, err
		}
		times.Record(int64(time.Since(start)))
	}
	median, _ := times.Percentile(50)
	return time.Duration(median), nil
}
