package shareleader

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/share"
)

const (
	// writeRejectionTimeoutMs is how long the broker retries a write that no coordinator has accepted before it fails
	// the write's acknowledgements.
	writeRejectionTimeoutMs = 10_000
	// idleReadInterval is how often a share partition without sessions reads its state again, to detect that its group
	// was reset or deleted. The share partition stays loaded to preserve its back-offs, dead letters and metrics.
	idleReadInterval = 30_000 * millisecond
)

// storage tracks a queue's reads and writes at its share coordinator. At most one read or write is in flight.
type storage struct {
	partition      int32 // the partition of __share_group_state that stores the queue's state
	partitionCount int   // the partition count of that topic when partition was computed
	stateEpoch     int32
	fence          coordinator.Fence // identifies the state's initialization; zero if the coordinator sent none
	created        int64
	readAt         int64
	wantsRead      bool
	confirmed      bool // the state has been read since the group last had no session on this broker

	resolving     bool // the stored start offset is -1, and share.auto.offset.reset is being applied
	resetJob      contract.JobID
	resetEnd      record.Offset // the start offset to use if resetJob finds no record
	resetFrom     record.Offset // the first local offset when resetJob started
	searchedTo    record.Offset // the object store has no matching record below this offset
	startUnstored bool          // the resolved start offset is not stored yet

	callPending bool // a read or write is waiting to be sent, or for its response
	reading     bool // the pending request is a read
	retry       backoff

	write             *share.Write // the write in progress, or nil
	uncertainAttempts int          // the number of attempts that may have stored write: sent and not clearly rejected
	writing           []pendingAck // the acknowledgements that write includes
	waiting           []pendingAck // the acknowledgements for the next write
}

// isReady reports whether a queue may deliver records.
func (q *queue) isReady() bool {
	return q.records != nil && q.store.confirmed && !q.store.startUnstored
}

// advanceStorage starts the next read or write, and returns when to call it again.
func (h *Host) advanceStorage(q *queue) (due int64) {
	s := &q.store
	if s.callPending || s.resetJob != 0 {
		return share.Never
	}
	if h.now() < s.retry.until {
		return s.retry.until
	}
	if s.resolving {
		if h.resolveStart(q); s.resolving {
			return share.Never
		}
	}
	idle := q.group.sessions == 0
	s.wantsRead = s.wantsRead || idle && h.now() >= s.readAt+idleReadInterval
	// For a loaded queue, a read only checks the state epoch. A write also checks it, so it makes the read unnecessary.
	s.reading = s.write == nil && (q.records == nil || !q.records.Dirty())
	switch {
	case s.reading && !s.wantsRead && idle:
		return s.readAt + idleReadInterval
	case s.reading && !s.wantsRead:
		return share.Never
	case s.reading:
		s.wantsRead = false
	}
	if to, ok := h.coordinatorOf(q); ok {
		s.callPending = true
		h.stateCalls.Add(to, q)
	} else if s.reading {
		h.onRead(q, errcode.CoordinatorNotAvailable, nil)
	} else {
		q.beginWrite()
		h.retryWrite(q)
	}
	return share.Never
}

// beginWrite returns the write to send. It is called as late as possible, so that one write
// carries all acknowledgements that arrived while the previous request was in flight.
func (q *queue) beginWrite() *share.Write {
	s := &q.store
	if s.write == nil {
		w := q.records.BeginWrite()
		s.write, s.uncertainAttempts, s.writing, s.waiting = &w, 0, s.waiting, s.writing
	}
	return s.write
}

// finalError returns the error for clients if a coordinator's error means that the queue is
// obsolete, and None if the request may be retried.
func finalError(code errcode.Code) errcode.Code {
	switch code {
	case errcode.FencedLeaderEpoch, errcode.FencedStateEpoch:
		return errcode.NotLeaderOrFollower
	case errcode.UnknownTopicOrPartition, errcode.GroupIDNotFound:
		return code
	case errcode.InvalidRequest, errcode.ClusterAuthorizationFailed, errcode.UnsupportedVersion:
		return errcode.UnknownServerError // as in Kafka; INVALID_REQUEST means that the state is not initialized
	}
	return errcode.None
}

func (h *Host) onWritten(q *queue, code errcode.Code) {
	s := &q.store
	switch {
	case finalError(code) != errcode.None:
		h.drop(q, finalError(code))
	case code != errcode.None:
		// A coordinator that loses its leadership returns NOT_COORDINATOR even for appended records.
		if code == errcode.CoordinatorLoadInProgress {
			s.uncertainAttempts--
		}
		h.retryWrite(q)
	default:
		for cause, n := range q.records.Committed(&q.group.rules, h.now()) {
			h.stats.Archived[cause] += n
		}
		if h.stats.Writes++; s.startUnstored {
			h.retryParked(q)
		}
		s.write, s.retry, s.startUnstored = nil, backoff{}, false
		h.completeAcks(&s.writing, errcode.None)
		h.wake(q)
	}
}

// retryWrite schedules a retry of a failed write. After a timeout it rolls the write back, but only if the write is
// definitely not stored.
func (h *Host) retryWrite(q *queue) {
	s := &q.store
	h.stats.FailedWrites++
	s.retry.fail(h.now())
	if s.uncertainAttempts == 0 && !s.startUnstored &&
		h.now()-s.retry.since >= int64(h.Config.Limits.Of(writeRejectionTimeoutMs))*millisecond {
		q.records.Refused(&q.group.rules, h.now())
		s.write, s.retry.since = nil, h.now()
		h.completeAcks(&s.writing, errcode.CoordinatorNotAvailable)
	}
	h.wake(q)
}

func (h *Host) onRead(q *queue, code errcode.Code, state *kmsg.ReadShareGroupStateResponseTopicPartition) {
	s, idle := &q.store, q.group.sessions == 0
	switch {
	case finalError(code) != errcode.None:
		h.drop(q, finalError(code))
	case idle && q.records == nil && code != errcode.None,
		// Only a fetch resolves the start offset.
		idle && q.records != nil && code == errcode.None && state.StartOffset < 0:
		h.drop(q, errcode.NotLeaderOrFollower)
	case code != errcode.None:
		s.wantsRead = true
		s.retry.fail(h.now())
	default:
		h.load(q, state)
		s.retry, s.readAt = backoff{}, h.now()
		s.confirmed = s.confirmed || !idle && !s.wantsRead
		h.retryParked(q)
		if idle && q.records != nil && q.oldest() < q.end() && !q.rep.IsLost(q.oldest()) {
			h.batchAt(q, q.oldest()) // Details needs the age of the oldest record
		}
	}
	h.wake(q)
}

// load replaces a queue's state with the stored one, unless they describe the same progress.
func (h *Host) load(q *queue, state *kmsg.ReadShareGroupStateResponseTopicPartition) {
	var stored *share.Partition
	if state.StartOffset >= 0 {
		batches := make([]share.StateBatch, len(state.StateBatches))
		for i, b := range state.StateBatches {
			batches[i] = share.StateBatch{State: share.State(b.DeliveryState), Count: b.DeliveryCount,
				Range: share.Range{First: record.Offset(b.FirstOffset), Next: record.Offset(b.LastOffset + 1)}}
		}
		slices.SortStableFunc(batches, func(a, b share.StateBatch) int { return cmp.Compare(a.First, b.First) })
		stored = share.Load(record.Offset(state.StartOffset), batches, &q.group.rules, h.now())
	}
	s, fence := &q.store, coordinator.FenceOf(&state.UnknownTags)
	if q.records == nil {
		h.stats.Loads++
		h.stats.LoadTime += h.now() - s.created
	} else if stored != nil && s.stateEpoch == state.StateEpoch && stored.Start() == q.records.Start() &&
		stored.Completed() == q.records.Completed() && (fence.IsZero() || fence == s.fence) {
		return
	}
	h.completeAcks(&s.waiting, errcode.NotLeaderOrFollower)
	q.records, s.stateEpoch, s.fence, s.resolving = stored, state.StateEpoch, fence, stored == nil
	q.batches, q.deadLetters.ranges = batchCache{}, nil
}

// resolveStart applies share.auto.offset.reset.
func (h *Host) resolveStart(q *queue) {
	c, rep := &q.group.config, q.rep
	switch {
	case c.Reset == config.ResetEarliest:
		q.startAt(rep.LogStart())
	case !rep.Ready(): // the high watermark may still be below that of the previous leader
	case c.Reset == config.ResetLatest || rep.LogStart() >= rep.ReadEnd():
		q.startAt(max(rep.LogStart(), rep.ReadEnd()))
	case h.findRemoteReset(q, max(h.Now.Wall-record.UnixMillis(c.ResetMs), 0)):
	default:
		q.store.resetFrom, q.store.resetEnd = rep.Start, rep.ReadEnd()
		q.store.resetJob = h.startJob(q, contract.Job{Kind: contract.JobLocate, Locate: []contract.LocatePartition{{
			Stream: q.id, From: rep.Start, Limit: rep.ReadEnd(), ByTime: true,
			Timestamp: max(h.Now.Wall-record.UnixMillis(c.ResetMs), 0)}}})
	}
}

func (h *Host) onResetLocated(q *queue, found *contract.LocatedPartition) {
	switch q.store.resetJob = 0; {
	case found.Err != errcode.None:
		h.drop(q, errcode.KafkaStorageError)
	case found.Offset != record.NoOffset && found.Offset < q.rep.Start && q.rep.LogStart() < q.rep.Start:
		q.startAt(found.Offset)
	case q.rep.Start != q.store.resetFrom && q.rep.LogStart() < q.rep.Start:
		// Local retention has deleted records that the job should have searched, so both searches are repeated.
	case found.Offset == record.NoOffset:
		q.startAt(q.store.resetEnd)
	default:
		q.startAt(found.Offset)
	}
}

// startAt sets the initial start offset. The offset is stored before any record is delivered. Otherwise the next leader
// would resolve "latest" again, and skip the records in between.
func (q *queue) startAt(offset record.Offset) {
	q.records, q.store.resolving, q.store.startUnstored = share.New(offset), false, true
}
