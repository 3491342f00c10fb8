package store

import (
	"odradek/core/stream"
	"odradek/disk/segment"
)

// beginTasks passes each maintenance task that can begin to a worker. The segment.Dir limits their number. The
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
		select {
		case l.idleWorkers <- t:
		default:
			l.store.lanesWG.Go(func() { l.work(t) })
		}
	}
}

// work runs tasks until it receives nil. Growing the stack of a new goroutine would cost a tenth of a task.
func (l *lane) work(t *segment.Task) {
	for ; t != nil; t = <-l.idleWorkers {
		l.runTask(t)
	}
}

// retireWorker ends one idle worker, if there is any.
func (l *lane) retireWorker() {
	select {
	case l.idleWorkers <- nil:
	default:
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

// awaitTasks blocks until all maintenance is complete, and ends the workers. The caller holds dirMu.
func (l *lane) awaitTasks() {
	for l.begin(); l.tasks > 0 || l.dir.Busy(); {
		l.taskEnded.Wait()
	}
	close(l.idleWorkers)
}
