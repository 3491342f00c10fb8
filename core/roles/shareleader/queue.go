package shareleader

import (
	"cmp"
	"slices"

	"odradek/core/config"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/share"
	"odradek/core/stream"
)

// group is a share group that has sessions or share partitions on this broker.
type group struct {
	name     string
	sessions int
	fetches  map[string]*request // each member's pending ShareFetch
	queues   []*queue            // sorted by partition
	turns    uint64              // the number of turns that the queues have taken; see takeTurn

	config     config.ShareGroup
	rules      share.Rules
	configured record.Offset // the metadata offset at which config was read

	deadLetterBatches int    // the number of queues that are building or producing dead letters
	creating          bool   // the controller is creating the dead-letter topic
	createError       string // the error of the last attempt to create that topic
}

// queue is a share partition. It holds the delivery state of one partition for one group, during one leader epoch.
type queue struct {
	number uint64
	group  *group
	id     stream.ID
	rep    *replica.Replica
	epoch  record.Epoch

	records     *share.Partition // nil until the state is loaded
	store       storage
	batches     batchCache
	deadLetters deadLetterState

	parked  []*request // the fetches that wait for records, oldest first
	timer   int64      // when the timer fires, or share.Never
	woken   bool
	dropped bool

	lastTurn uint64 // the value of group.turns when a fetch last started with this queue

	lockTimeouts int64
}

// groupNamed returns the group with the given name, or a new one. A new group is not registered until it has a session.
func (h *Host) groupNamed(name string) *group {
	g := h.groups[name]
	if g == nil {
		g = &group{name: name, fetches: map[string]*request{}, configured: record.NoOffset}
	}
	h.configure(g)
	return g
}

func (h *Host) forgetIfUnused(g *group) {
	if g.sessions == 0 && len(g.queues) == 0 && h.groups[g.name] == g {
		delete(h.groups, g.name)
	}
}

// configure updates a group's settings after a metadata change.
func (h *Host) configure(g *group) {
	if g.configured == h.Committed.Offset() {
		return
	}
	old, c := g.config, config.ShareGroupOf(h.NodeConfig(), h.Committed, g.name)
	if g.config, g.configured = c, h.Committed.Offset(); c == old {
		return
	}
	g.rules = share.Rules{Lock: int64(c.LockMs) * millisecond, DeliveryLimit: c.DeliveryLimit,
		Window: int64(c.MaxLocks), Unfinished: c.WindowUnfinished, Renew: c.Renew, DeadLetters: c.DeadLetterTopic != "",
		Backoff: int64(c.BackoffMs) * millisecond, BackoffMax: int64(c.BackoffMaxMs) * millisecond,
		Limits: h.Config.Limits}
	for _, q := range g.queues {
		if c.ReadCommitted != old.ReadCommitted {
			q.batches = batchCache{}
		}
		if q.records != nil {
			q.records.ShortenDelays(&g.rules, h.now())
		}
		h.wake(q)
	}
}

func (g *group) find(id stream.ID) (int, bool) {
	return slices.BinarySearchFunc(g.queues, id, func(q *queue, id stream.ID) int { return q.id.Compare(id) })
}

func (h *Host) findNumber(number uint64) (int, bool) {
	return slices.BinarySearchFunc(h.queues, number, func(q *queue, n uint64) int { return cmp.Compare(q.number, n) })
}

// lookUp returns the share partition with the given ID for a request. If this broker leads the partition but has not
// loaded it for the group, the queue is nil.
func (h *Host) lookUp(r *request, id stream.ID) (*queue, *replica.Replica, errcode.Code) {
	if i, ok := r.group.find(id); ok {
		if q := r.group.queues[i]; h.checkLeadership(q) && h.mayRead(&r.Subject, q.rep.Topic) {
			if h.Withdrawn { // the metadata may never show the new leader
				if _, code := h.replica.ReplicaFor(q.rep.Topic, id.Topic, id.Partition); code != errcode.None {
					return nil, nil, code
				}
			}
			return q, q.rep, errcode.None
		}
	}
	t, ok := h.Committed.TopicByID(id.Topic)
	if !ok {
		return nil, nil, errcode.UnknownTopicID
	}
	if !h.mayRead(&r.Subject, t.Name) {
		return nil, nil, errcode.TopicAuthorizationFailed
	}
	rep, code := h.replica.ReplicaFor(t.Name, id.Topic, id.Partition)
	if code == errcode.None && (!rep.Leading() || rep.Restoring) {
		code = cmp.Or(rep.Failed(), errcode.NotLeaderOrFollower)
	}
	return nil, rep, code
}

// newQueue begins to load a share partition.
func (h *Host) newQueue(g *group, rep *replica.Replica) *queue {
	q := &queue{number: h.NewID(), group: g, id: rep.ID, rep: rep, epoch: rep.Assigned().LeaderEpoch,
		timer: share.Never, store: storage{wantsRead: true, created: h.now()}}
	i, _ := g.find(q.id)
	g.queues = slices.Insert(g.queues, i, q)
	h.queues, h.byStream[q.id] = append(h.queues, q), append(h.byStream[q.id], q)
	rep.Share(true)
	h.advance(q)
	return q
}

// checkLeadership drops a queue whose leadership has ended, and reports whether the queue is still in use.
func (h *Host) checkLeadership(q *queue) bool {
	if !q.dropped && (!q.rep.Leading() || q.rep.Assigned().LeaderEpoch != q.epoch) {
		h.drop(q, cmp.Or(q.rep.Failed(), errcode.NotLeaderOrFollower))
	}
	return !q.dropped
}

// drop unloads a share partition, and fails the requests that wait for it.
func (h *Host) drop(q *queue, code errcode.Code) {
	q.dropped, q.batches = true, batchCache{}
	h.Timers.Cancel(env.Key(env.TimerSharePartition, q.number))
	q.releaseDeadLetterSlot()
	if i, ok := q.group.find(q.id); ok {
		q.group.queues = slices.Delete(q.group.queues, i, i+1)
	}
	if i, ok := h.findNumber(q.number); ok {
		h.queues = slices.Delete(h.queues, i, i+1)
	}
	if h.byStream[q.id] = without(h.byStream[q.id], q); len(h.byStream[q.id]) == 0 {
		delete(h.byStream, q.id)
		q.rep.Share(false)
	}
	h.completeAcks(&q.store.writing, code)
	h.completeAcks(&q.store.waiting, code)
	h.failParked(q, code)
	h.forgetIfUnused(q.group)
}

func without[T comparable](list []T, x T) []T {
	if i := slices.Index(list, x); i >= 0 {
		return slices.Delete(list, i, i+1)
	}
	return list
}

// wake schedules a queue, so that Work advances it and serves its waiting fetches.
func (h *Host) wake(q *queue) {
	if !q.woken {
		q.woken, h.woken = true, append(h.woken, q)
	}
}

// PartitionDue handles the timer of a share partition.
func (h *Host) PartitionDue(number uint64) {
	if i, ok := h.findNumber(number); ok {
		h.queues[i].timer = share.Never
		h.wake(h.queues[i])
	}
}

// expire ends the locks and delays that are due.
func (h *Host) expire(q *queue) {
	if q.records != nil && q.records.Deadline() <= h.now() {
		n := q.records.Expire(&q.group.rules, h.now())
		q.lockTimeouts, h.stats.LockTimeouts = q.lockTimeouts+n, h.stats.LockTimeouts+n
		h.wake(q)
	}
}

// advance starts the requests and jobs that a queue needs, and sets its timer.
func (h *Host) advance(q *queue) {
	due := min(h.advanceDeadLetters(q), h.advanceStorage(q))
	if q.records != nil {
		due = min(due, q.records.Deadline())
	}
	if due < q.timer && !q.dropped { // letting a timer fire early is cheaper than rescheduling it each time
		q.timer = due
		h.Timers.Set(env.Key(env.TimerSharePartition, q.number), due)
	}
}

// end returns the first offset that the group cannot read yet.
func (q *queue) end() record.Offset {
	if q.group.config.ReadCommitted {
		return q.rep.LastStable()
	}
	return q.rep.ReadEnd()
}

// backoff computes the exponential delay between the attempts of an operation. The zero value means that no attempt has
// failed.
type backoff struct {
	since, until int64 // the time of the first failure, and the end of the current delay
	pause        int64
}

func (b *backoff) fail(now int64) {
	const first, longest = 10 * millisecond, 500 * millisecond
	if b.pause == 0 {
		b.since = now
	}
	b.pause = min(max(2*b.pause, first), longest)
	b.until = now + b.pause
}
