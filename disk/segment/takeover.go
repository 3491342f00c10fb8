package segment

import "slices"

// writerFor returns a fileWriter for the maintenance of a log. l is nil for a log that does not exist yet.
func (d *Dir) writerFor(l *Log) fileWriter {
	ownsName := l != nil && d.folders[l.files.folder] == l
	return fileWriter{dirFiles: &d.dirFiles, ownsName: ownsName}
}

// change lets a fileWriter change the files of a log under the lock. Tasks have their own way, in taskdetach.go.
func (d *Dir) change(l *Log, do func(*fileWriter, *logFiles) error) error {
	w := d.writerFor(l)
	err := do(&w, &l.files)
	d.takeOver(l, &w.changes)
	switch w.changes.sync {
	case needsRound:
		d.wantRound(l, roundQueued)
	case needsDurability:
		d.wantSync(l)
	}
	return err
}

// takeOver applies what a fileWriter has collected for a log, also after an error. It leaves doomed and sync to the
// caller, which knows whether a task or a group commit does that work.
func (d *Dir) takeOver(l *Log, c *fileChanges) {
	d.opened = append(d.opened, c.opened...)
	d.gone = append(d.gone, c.gone...)
	d.beside += c.beside
	d.hasAppended = d.hasAppended || c.appended
	if c.sealed {
		l.since = 0
	}
	if c.leftName != "" && d.folders[c.leftName] == l {
		delete(d.folders, c.leftName)
	}
	if c.removed {
		d.forget(l)
	}
	if c.displaced && !d.foundDisplaced {
		d.restoreOthers(l)
	}
}

// forget takes a log whose files are released out of the Dir.
func (d *Dir) forget(l *Log) {
	closeReplacements(l.takeReplacements())
	l.since = 0 // Its journal entries are obsolete, so they keep no part of the journal in use.
	delete(d.logs, l.ID())
	d.want = slices.DeleteFunc(d.want, func(w *Log) bool { return w == l })
	d.due = slices.DeleteFunc(d.due, func(w *Log) bool { return w == l })
}
