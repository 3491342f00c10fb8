package segment

// Data that passes through the journal is written twice, which halves the throughput of a disk that is limited by its
// bandwidth. A log with a large backlog therefore syncs its own file. This file adapts that size to the disk (design
// record 98). Durability does not depend on it.

// segmentSyncMicros is about how much longer the sync of a segment takes on a network volume than a commit.
const segmentSyncMicros = 3000

// bypassSize is the backlog above which a log bypasses the journal: what a commit writes in segmentSyncMicros.
// It stays between journalMaxPerLog and commitMaxPerLog. The zero value is the upper bound.
type bypassSize struct{ reduction int64 }

func (b *bypassSize) bytes() int64 { return commitMaxPerLog - b.reduction }

func (b *bypassSize) set(bytes int64) {
	b.reduction = commitMaxPerLog - min(max(bytes, journalMaxPerLog), commitMaxPerLog)
}

// observe moves a quarter of the way to what one commit suggests. Small commits say nothing about bandwidth.
func (b *bypassSize) observe(written, micros int64) {
	if written >= journalMaxPerLog && micros > 0 {
		suggested := min(written*segmentSyncMicros/micros, commitMaxPerLog)
		b.set(b.bytes() + (suggested-b.bytes())/4)
	}
}

// relax raises the size by an eighth. While all logs bypass the journal, no commit could show that the disk is faster
// again.
func (b *bypassSize) relax() { b.set(b.bytes() + b.bytes()/8) }

// ObserveCommit reports how long Commit.Run took. Call it before EndCommit.
func (d *Dir) ObserveCommit(c *Commit, micros int64) {
	d.bypass.observe(int64(len(c.record))+c.zeros, micros)
}
