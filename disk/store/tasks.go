package store

import (
	"odradek/core/stream"
	"odradek/disk/segment"
)

// beginTasks starts a goroutine for each maintenance task that can begin. The segment.Dir limits their number. The
// caller holds dirMu.
func (l *lane) beginTasks() {
	for {
		t := l.dir.BeginTask()
		if t == nil {
			return
		}
		if r := t.Round(); r != nil {
			l.countSyncs(r.Steps())
		}
		l.tasks++
		l.store.lanesWG.Go(func() { l.runTask(t) })
	}
}

func (l *lane) runTask(t *segment.Task) {
	t.Run()
	l.dirMu.Lock()
	done, events := l.dir.EndTask(t, nil)
	l.publish([]stream.ID{t.Stream()})
	l.unlockAndReport(done, events)
	l.dirMu.Lock()
	l.unlockAndReport(l.dir.Resume(t, nil))
	l.dirMu.Lock()
	defer l.dirMu.Unlock()
	l.tasks--
	l.taskEnded.Signal()
}

// awaitTasks blocks until all maintenance is complete. The caller holds dirMu.
func (l *lane) awaitTasks() {
	for l.begin(); l.tasks > 0 || l.dir.Busy(); {
		l.taskEnded.Wait()
	}
}
