package host

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"odradek/core/base/fault"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/internal/services/iceberg/manage"
	"odradek/internal/services/iceberg/table"
	"odradek/internal/services/iceberg/writer"
)

const (
	// shortestPause separates turns without a backlog, however often clients ask for an early commit.
	shortestPause  = 100 * time.Millisecond
	longestBackoff = 10 * time.Second
	// The files of a failed turn remain until a commit succeeds, so each uploaded MiB raises the limit of the backoff.
	backoffPerMiB        = 10 * time.Second
	longestUploadBackoff = 30 * time.Minute
	// slowFailure is the duration of a failed turn from which the table counts as hung.
	slowFailure = 5 * time.Second
	// stalledTurn is the duration from which a running turn is reported. A hung file system never returns an error.
	stalledTurn = 2 * time.Minute

	shortestHoldInterval = 500 * time.Millisecond
	longestHoldInterval  = time.Minute
	// reportedHoldFailures is the number of consecutive failures to read a hold that a broker reports.
	reportedHoldFailures = 3
	// reportedBadRun is the number of consecutive bad records that is a health problem in a table with good ones.
	reportedBadRun = 10
)

// worker does a broker's part for one table.
type worker struct {
	*service
	assignment
	ctx     context.Context
	cancel  context.CancelFunc
	started time.Time
	wake    chan struct{} // starts the next turn early

	// service.mu guards the reports.
	status      manage.Status // its slices are replaced, never modified
	turnEnded   chan struct{} // closed and replaced after each turn
	holdFailure string
	queued      bool  // the writer is waiting for a turn
	badRun      int64 // the rows of the latest commits that had only bad records
}

func (s *service) startWorker(ctx context.Context, a assignment) *worker {
	w := &worker{service: s, assignment: a, started: time.Now(), wake: make(chan struct{}),
		turnEnded: make(chan struct{})}
	w.ctx, w.cancel = context.WithCancel(ctx)
	w.status = manage.Status{Topic: a.topic, Broker: int32(a.leader), Partitions: []manage.Partition{},
		Location: s.lake.Files.Location(table.Name{Namespace: s.cfg.Namespace, Table: a.Name})}
	if a.leader == s.self {
		w.status.State, w.status.Reason = manage.Running, cmp.Or(a.waitsFor, "the writer is starting")
	}
	if w.writes() {
		s.running.Go(w.write)
	}
	if a.waitsFor == "" {
		s.running.Go(w.followHold)
	}
	return w
}

func (w *worker) writes() bool { return w.leader == w.self && w.waitsFor == "" }

func (w *worker) interval() time.Duration {
	return time.Duration(w.cfg.CommitIntervalMs) * time.Millisecond
}

// contain converts a panic into an error, so that a bug in one table does not stop the broker.
func (w *worker) contain(f func() error) (err error) {
	if bug := fault.Catch(func() { err = f() }); bug != nil {
		w.log.Error("iceberg-panic", "topic", w.topic, "reason", bug.Reason, "stack", bug.Where)
		return errors.New("internal error: " + bug.Reason)
	}
	return err
}

// write gives the table turns until the worker is canceled.
func (w *worker) write() {
	session := w.newSession()
	session.largeFrom = limitsFor(w.broker.MemoryBudget().Tables).FileBytes / 4
	var (
		copier  *writer.Writer
		status  writer.Status
		queue   semaphore
		backoff time.Duration
	)
	for {
		var began, checkedAt time.Time
		w.setQueued(true)
		err := session.takeTurn(w.ctx, queue, func() error {
			w.setQueued(false)
			began, checkedAt, session.uploaded = time.Now(), w.broker.ClusterTime(), 0
			defer time.AfterFunc(stalledTurn, w.reportStall).Stop()
			if copier == nil {
				copier = writer.New(session.writingConfig())
			}
			status = copier.Cycle(w.ctx)
			return nil
		})
		if w.ctx.Err() != nil {
			return
		}
		if err != nil { // The state of a writer that has panicked is unknown.
			copier, status.State, status.Reason, backoff = nil, writer.Failing, err.Error(), longestBackoff
		}
		w.publish(&status, checkedAt)
		pause, took := w.interval(), time.Since(began)
		queue = nil
		if status.State == writer.Failing {
			backoff = w.nextBackoff(backoff, session.uploaded)
			pause = backoff
			if took >= slowFailure {
				queue = w.slots.hung
				w.reportQueued(status.Reason)
			}
			w.refreshEnds(w.ctx)
		} else {
			pause, backoff = pause-took, 0
		}
		if status.State != writer.Running || !status.Backlog {
			w.pause(pause)
		}
	}
}

// nextBackoff returns the pause after a failed turn that has uploaded a number of bytes.
func (w *worker) nextBackoff(previous time.Duration, uploaded int64) time.Duration {
	limit := min(max(w.interval(), time.Second), longestBackoff)
	limit = max(limit, min(time.Duration(uploaded>>20)*backoffPerMiB, longestUploadBackoff))
	return min(max(2*previous, shortestPause), limit)
}

func (w *worker) setQueued(queued bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.queued = queued
}

// reportQueued marks the tables that wait behind this hung one as failing, unless turns still succeed. Otherwise, a
// hung store would show in only three more tables after each request timeout.
func (w *worker) reportQueued(cause string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if time.Since(w.lastSuccess) < slowFailure {
		return
	}
	for _, other := range w.workers {
		if s := &other.status; s.State == manage.Running && other.queued {
			s.State, s.Reason = manage.Failing, "the writer is waiting for the table of "+w.topic+": "+cause
		}
	}
}

func (w *worker) reportStall() {
	reason := "a commit has not finished after " + stalledTurn.String() + ": check the store and the catalog"
	w.log.Warn("iceberg-failing", "topic", w.topic, "reason", reason)
	w.reportQueued(reason)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.status.State, w.status.Reason = manage.Failing, reason
}

// pause ends after d, when a client asks for an early turn, or when the worker is canceled.
func (w *worker) pause(d time.Duration) {
	manage.Sleep(w.ctx, min(d, shortestPause))
	select {
	case <-time.After(d - shortestPause):
	case <-w.wake:
	case <-w.ctx.Done():
	}
}

// publish stores the result of a turn, and logs a change of state.
func (w *worker) publish(result *writer.Status, began time.Time) {
	partitions := make([]manage.Partition, len(result.Partitions))
	for i, p := range result.Partitions {
		partitions[i] = manage.Partition(p)
	}
	w.mu.Lock()
	s := &w.status
	changed := s.CheckedAt == 0 || s.State != string(result.State)
	s.State, s.Reason, s.Location = string(result.State), result.Reason, cmp.Or(result.Location, s.Location)
	if rows, bad := result.Rows-s.Rows, result.BadRecords-s.BadRecords; result.Rows == result.BadRecords {
		w.badRun = result.Rows
	} else if rows >= 0 && rows == bad {
		w.badRun += bad
	} else {
		w.badRun = 0
	}
	s.Rows, s.BadRecords, s.Partitions, s.Notes = result.Rows, result.BadRecords, partitions, result.Notes
	s.CheckedAt, s.CompleteThrough = began.UnixMilli(), nil
	if through := result.CompleteThrough; through != 0 {
		s.CompleteThrough = &through
	}
	if result.State == writer.Running {
		w.lastSuccess = time.Now()
	}
	close(w.turnEnded)
	w.turnEnded = make(chan struct{})
	w.mu.Unlock()
	switch {
	case !changed:
	case result.State == writer.Running:
		w.log.Info("iceberg-running", "topic", w.topic, "location", result.Location)
	case result.State == writer.Failing:
		w.log.Warn("iceberg-failing", "topic", w.topic, "reason", result.Reason)
	default:
		w.log.Error("iceberg-stopped", "topic", w.topic, "reason", result.Reason)
	}
}

// hasOnlyBadRecords reports whether all rows of the table, or all its recent ones, are bad. It requires service.mu.
func (w *worker) hasOnlyBadRecords() bool {
	return w.badRun >= reportedBadRun || w.badRun > 0 && w.badRun == w.status.Rows
}

// refreshEnds updates the high watermarks in the status between turns. It keeps the old ones if it fails.
func (w *worker) refreshEnds(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	topic, err := w.newSession().Log.Describe(ctx)
	if err != nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	known, partitions := w.status.Partitions, make([]manage.Partition, len(topic.Partitions))
	for i, p := range topic.Partitions {
		partitions[i] = manage.Partition{Partition: int32(i), Next: p.Start, End: p.End}
		if i < len(known) {
			partitions[i].Next, partitions[i].End = known[i].Next, max(known[i].End, p.End)
		}
	}
	w.status.Partitions = partitions
}

// followHold reports the table's offsets to the core until the worker is canceled.
func (w *worker) followHold() {
	session := w.newSession()
	interval := min(max(w.interval(), shortestHoldInterval), longestHoldInterval)
	for failures := 0; w.ctx.Err() == nil; manage.Sleep(w.ctx, interval) {
		var failure string
		err := w.updateHold(session)
		if failures++; err == nil || w.ctx.Err() != nil {
			failures = 0
		} else if failures >= reportedHoldFailures {
			failure = err.Error()
		}
		if failures == reportedHoldFailures {
			w.log.Warn("iceberg-hold-unknown", "topic", w.topic, "reason", failure)
		}
		w.mu.Lock()
		w.holdFailure = failure
		w.mu.Unlock()
	}
}

// updateHold reads the limits of this broker's replicas from the table. After an error, the core holds everything.
func (w *worker) updateHold(session *session) error {
	var local []int32
	if t, ok := w.broker.Image().TopicByID(w.id); ok {
		for i, p := range t.Partitions {
			if slices.Contains(p.Replicas, w.self) {
				local = append(local, int32(i))
			}
		}
	}
	if len(local) == 0 || !w.slots.holds.acquire(w.ctx) {
		return nil
	}
	defer w.slots.holds.release()
	event := &contract.TableHold{Topic: w.id, Table: w.Name}
	err := w.contain(func() error {
		hold, err := writer.ReadHold(w.ctx, session.config(), local...)
		if err == nil && hold.TopicID == w.id {
			for _, next := range hold.Next {
				event.Next = append(event.Next, record.Offset(next))
			}
		}
		return err
	})
	if w.ctx.Err() == nil {
		w.broker.HoldForTable(event)
	}
	return err
}
