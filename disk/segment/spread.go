package segment

// A request may bring a record for each of a thousand partitions. One system call after the other
// then takes half of its time, while other processors are idle. So the batches of many logs are put
// into their files beside one another, and their appends only enter them, as those of a copy do.

// Spread calls do once for each i below n, in any order or beside one another, and returns when all
// have.
type Spread func(n int, do func(i int))

// SpreadWrites has the appends to so many logs, or more, written by spread.
func (d *Dir) SpreadWrites(least int, spread Spread) { d.spreadLeast, d.spread = least, spread }

// placeTouched writes what is gathered for many logs. It returns the error of each, by its place in
// touched; nil: they are too few.
func (d *Dir) placeTouched() []error {
	if d.spread == nil || len(d.touched) < d.spreadLeast {
		return nil
	}
	errs := make([]error, len(d.touched))
	d.spread(len(d.touched), func(i int) { errs[i] = d.touched[i].place() })
	return errs
}

// place puts what is gathered into the last segment, if there is one. It touches no other log, and
// nothing of the Dir.
func (l *Log) place() error {
	s := l.last()
	if s == nil || len(l.pending) == 0 || l.placed > 0 {
		return nil
	}
	l.markDirty(s.file) // before the write: a failed one may have written too
	size := l.gathered()
	if err := l.put(s, size); err != nil {
		return err
	}
	l.placed = int64(s.size) + size
	return nil
}
