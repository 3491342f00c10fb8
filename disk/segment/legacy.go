package segment

import (
	"fmt"

	"odradek/core/record"
	"odradek/disk/segment/batchscan"
)

// checkLegacyContinuity checks that a message of format 0 or 1 continues the log, like goesOn for format 2. Such a
// message has no leader epoch, and the offsets inside a compressed wrapper look like a gap, so only the offset of the
// next batch can show that its offset is corrupt.
func (r *recovery) checkLegacyContinuity(sc *batchscan.Scanner, b *record.Batch, next record.Offset) error {
	if b.BaseOffset == r.log.next {
		return nil
	}
	following, err := r.ahead(sc, int64(r.log.last().size)+int64(b.Size), 0, next)
	found, err := there(err)
	if found && following.BaseOffset < b.NextOffset() && following.BaseOffset >= r.log.next {
		return batchscan.Flaw(fmt.Sprintf("message offset %d is inconsistent with the next batch's offset %d",
			b.BaseOffset, following.BaseOffset))
	}
	return err
}

// prepareLegacy lets compaction treat a message of format 0 or 1 like a batch. The message is
// copied unchanged if all its records stay, and is otherwise rewritten in format 2.
func (c *Cleaning) prepareLegacy(b *record.Batch) error {
	b.LeaderEpoch = c.epoch // epochs must not decrease in the output
	if err := b.Resolve(c.filter.Codec); err != nil {
		return batchscan.Flaw(err.Error())
	}
	return nil
}
