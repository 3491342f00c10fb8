package comparison

import (
	"context"
	"errors"
	"slices"
	"time"

	"odradek/bench/measure"
	"odradek/bench/run"
)

// onDiskRate is the metric for loads that exceed the disk's bandwidth, where the rate of acknowledgements only measures
// the page cache. It divides all records of a run, including its warm-up, by the time until they are on the disk.
const onDiskRate = "on_disk_rate"

// onDiskQuestions returns the questions about onDiskRate, if the batches of a load are that large.
func onDiskQuestions(batch int) []Question {
	if batch < 1<<20 {
		return nil
	}
	return told(onDiskRate, "records/s", false, allPairs...)
}

// timeUntilOnDisk makes a run sync the file system before and after its load, if the cell asks for onDiskRate. The
// returned function adds that metric.
func (a *Arena) timeUntilOnDisk(c *Cell, o *run.Options) (add func(*run.Record, Values) error) {
	if !a.waitsForDisk(c) {
		return func(*run.Record, Values) error { return nil }
	}
	var took time.Duration
	var before, after error
	begin := o.Loading
	o.Loading = func() {
		before = measure.SyncDisk(a.Dir)
		begin()
	}
	o.Loaded = func(start int64) {
		after = measure.SyncDisk(a.Dir)
		took = time.Duration(measure.Now() - start)
	}
	return func(r *run.Record, to Values) error {
		to[onDiskRate] = float64(r.DiskOf) / took.Seconds()
		return errors.Join(before, after)
	}
}

func (a *Arena) waitsForDisk(c *Cell) bool {
	return !a.warming && slices.ContainsFunc(c.Questions, func(q Question) bool { return q.Metric == onDiskRate })
}

// writeBackPause is the time between two syncs of startWriteBack.
const writeBackPause = 10 * time.Millisecond

// startWriteBack starts the clock for onDiskRate, if the cell asks for it, and finish adds that metric. For a broker
// without fsync, it keeps the disk writing meanwhile, as the kernel does under a sustained load. Otherwise the disk
// would be idle until the end of a short load, which would understate that broker's rate.
func (a *Arena) startWriteBack(c *Cell, e Entrant) (finish func(records int64, to Values) error) {
	if !a.waitsForDisk(c) {
		return func(int64, Values) error { return nil }
	}
	dir, start := a.disk(c.team(e)), time.Now()
	loading, stop := context.WithCancel(context.Background())
	var failure error
	wait := beside(func() {
		for !e.Flushed && failure == nil && loading.Err() == nil {
			time.Sleep(writeBackPause)
			failure = measure.SyncDisk(dir)
		}
	})
	return func(records int64, to Values) error {
		stop()
		wait()
		err := errors.Join(failure, measure.SyncDisk(dir))
		to[onDiskRate] = float64(records) / time.Since(start).Seconds()
		return err
	}
}
