package segment

import (
	"odradek/core/contract"
	"odradek/disk/segment/prewrite"
)

// GatherRuns collects the appends in ops that will not go to tails. It needs no exclusive access to the Dir.
func (d *Dir) GatherRuns(set *prewrite.Set, ops []contract.DiskOp) {
	if d.hasTailSpace() {
		set.GatherExcept(ops, IsBufferable)
	} else {
		set.Gather(ops)
	}
}

// Reserve assigns each run a position at the end of its log's active segment. It skips a log that has no segment, a
// backlog, or prewritten batches.
func (d *Dir) Reserve(runs []prewrite.Run) {
	for i := range runs {
		r := &runs[i]
		if d.HasBacklog(r.Stream) {
			continue
		}
		if l := d.logs[r.Stream]; d.fenced == nil && l != nil && l.files.last() != nil && l.files.placed == 0 {
			s := l.files.last()
			l.files.placed = int64(s.size) + r.Size // from now on, Reclaim does not truncate the file
			r.File, r.From, r.Room = s.file, int64(s.size), s.roomFor(l.files.placed)
		}
	}
}

// Confirm records the results of writing the reserved runs. Call it before Write. A failed write takes the log
// directory offline.
func (d *Dir) Confirm(runs []prewrite.Run, events []contract.Event) []contract.Event {
	for i := 0; i < len(runs) && d.fenced == nil; i++ {
		if r := &runs[i]; r.Err != nil {
			events = d.fence(r.Stream, r.Err, events)
		} else if r.Room > 0 {
			d.logs[r.Stream].files.last().gotRoom(r.Room, r.GotRoom)
		}
	}
	return events
}
