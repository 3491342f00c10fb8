package segment

import "slices"

// One request can carry a record for each of a thousand partitions. Sequential system calls then take half of its time
// while other CPU cores are idle. The batches of many logs are therefore written to their files in parallel, and their
// appends only update the logs' state, as in catchup.go.

// Spread calls do once for each i below n, in any order or concurrently, and returns when all calls have returned.
type Spread func(n int, do func(i int))

// SpreadWrites makes the Dir use spread when it appends to at least the given number of logs at once.
func (d *Dir) SpreadWrites(minLogs int, spread Spread) { d.spreadLeast, d.spread = minLogs, spread }

// writeTouched writes the buffered batches of the touched logs in parallel. It returns one error for each entry of
// d.touched, or nil if there are too few logs to do so.
func (d *Dir) writeTouched() []error {
	if d.spread == nil || len(d.touched) < d.spreadLeast || !slices.ContainsFunc(d.touched, (*Log).writesFile) {
		return nil
	}
	errs := make([]error, len(d.touched))
	d.spread(len(d.touched), func(i int) { errs[i] = d.touched[i].writePending() })
	return errs
}

func (l *Log) writesFile() bool { return len(l.files.pending) > 0 && !l.buffers }

// writePending writes the buffered batches to the active segment, if there is one. It touches neither other logs nor
// the Dir.
func (l *Log) writePending() error {
	s := l.files.last()
	if s == nil || !l.writesFile() || l.files.placed > 0 {
		return nil
	}
	l.files.markDirty(s.file) // Mark first, because a failed write may also have modified the file.
	size := l.files.gathered
	if err := l.files.writeBuffered(s, size); err != nil {
		return err
	}
	l.files.placed = int64(s.size) + size
	return nil
}
