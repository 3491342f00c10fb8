package scenario

import "fmt"

// Tails describes write-behind. Sizes are in bytes.
type Tails struct {
	Budget      int64 // 0: write-behind is disabled
	Page, Block int
	Age         Time  // interval at which old tails are written
	PerLog      int64 // journal space for each log that depends on the journal
}

// drawTails enables write-behind in two of three seeds, mostly with a budget that a few appends exceed.
func drawTails(seed uint64) Tails {
	rng := Source(seed, ForTails)
	if rng.IntN(3) == 0 {
		return Tails{}
	}
	return Tails{Budget: Pick[int64](&rng, 300, 2000, 1<<20, 1<<20), Page: Pick(&rng, 16, 64, 512),
		Block: Pick(&rng, 2048, 16<<10), Age: Pick(&rng, 20*Millisecond, Second, 10*Second),
		PerLog: Pick[int64](&rng, 1, 1000, 1<<20)}
}

// diskLine describes the options of the disks, including write-behind.
func (o *Options) diskLine() string {
	line := fmt.Sprintf("disk delay=%s..%s..%s slow=%d sync-all>%d seal>%d fill=%d journal=%d/%d", o.Disk.Least,
		o.Disk.Usual, o.Disk.Most, o.Disk.Slow, o.SyncAll, o.Seal, o.Fill, o.Journal.Part, o.Journal.Least)
	if t := o.Tails; t.Budget > 0 {
		line += fmt.Sprintf(" tails=%d page=%d block=%d age=%s per-log=%d", t.Budget, t.Page, t.Block, t.Age, t.PerLog)
	}
	return line
}
