// Package remote connects a broker's logs to the object store. It decides what to upload, expire, download and retry,
// and commits the tier pointers. See design record 71.
package remote

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/lifecycle"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
	"odradek/core/tier"
)

// Host is this broker's use of the object store.
type Host struct {
	*env.Env
	logdir    *logdir.Dirs
	lifecycle *lifecycle.Lifecycle
	replica   *replica.Logs

	parts     map[stream.ID]*part
	byNumber  map[uint64]*part // for timers
	queued    []*part          // to be reviewed
	jobs      map[contract.JobID]*running
	started   bool
	reviewing uint64 // tier.Store.Review
	readsAt   int64  // when timerReads fires

	gate      gate
	owner     owner
	outbox    outbox
	reads     reads
	deletions deletions
	scrubs    scrubs
	troubles  troubles
	counters  map[record.UUID]*Counters // by topic

	results Results
}

// Results holds the outcomes that higher-level components must handle. The core collects them after each step.
type Results struct {
	Readable []stream.ID // waiting readers should try again
	Started  []stream.ID // the log start offset of a leader has moved
	Restarts []Restart
	Found    []Found
	Damaged  []Damage
}

// Damage is corruption that a job has found in a local log.
type Damage struct {
	Stream stream.ID
	Lost   contract.OffsetRange
}

// part is the state of one replica that uses the store.
type part struct {
	rep    *replica.Replica
	number uint64
	gone   bool // the replica was removed

	queued, waiting bool           // in Host.queued; in gate.waiting
	unowned         bool           // in gate.unowned
	job             contract.JobID // the job that is running, apart from reads; 0: none
	retry           backoff
	wakeAt          int64  // when its timer fires
	problem         string // for operators
	failures        failures

	epoch   record.Epoch // the leadership that lead belongs to; NoEpoch: the replica does not lead
	lead    leadership
	restart restarting
	reading reading

	confirmation confirmation
	// found is what the latest audits on this broker have found, and foundIn is the claim that they followed. They
	// outlast the leader epoch, which a review may end.
	found   contract.Audit
	foundIn record.UUID
}

// leadership is what a leader knows only within one leader epoch.
type leadership struct {
	proposal  *tier.Pointer // not committed yet; nil: there is none
	accepted  bool          // the controller has committed it, and the image will show it
	wantStart record.Offset // of DeleteRecords

	diverged     bool // the backup has records that this log lacks
	epochsLoaded bool
	expires      bool // retention has yet to be applied to the manifest in this interval
	purges       bool // likewise for pending deletions
	purged       int64
	purgedPoint  int64 // tier.Backup.Oldest at that purge
	unusedSince  int64 // one above tier.Backup.Number when the partition stopped using the store; 0: it uses it
	deleting     backoff
	stamped      [2]bool // it has proposed to clear, and to set, tier.Pointer.Excluded

	auditing
	tidying
	scrub   pass
	moved   int       // responses with OFFSET_MOVED_TO_TIERED_STORAGE
	movedIn tier.Name // since the partition got this manifest

	activeBase  record.Offset // of the active segment
	activeSince int64         // when it was first seen with records; 0: not yet
	restored    record.Offset // the log end before the latest piece of a restore
}

// The IDs of TimerTier. Those of partitions follow.
const (
	timerInterval uint64 = iota
	timerGate
	timerOutbox
	timerOwner
	timerReads
	timerDeletions
	timerScrub
	timerPartitions
)

// New returns a Host on the components below it.
func New(env *env.Env, logdir *logdir.Dirs, lifecycle *lifecycle.Lifecycle, replica *replica.Logs) *Host {
	return &Host{Env: env, logdir: logdir, lifecycle: lifecycle, replica: replica, parts: map[stream.ID]*part{},
		byNumber: map[uint64]*part{}, jobs: map[contract.JobID]*running{}, counters: map[record.UUID]*Counters{},
		troubles: troubles{counts: map[string]int{}, logged: map[string]int64{}, parts: map[stream.ID]*part{}}}
}

// Enabled reports whether this node is a broker with a tier.url.
func (h *Host) Enabled() bool { return h.Config.Broker && h.Config.Tier.URL != "" }

func (h *Host) active() bool { return h.started && h.Stop == env.Serving && !h.Halted }

func (h *Host) after(timer uint64, ms int64) { h.After(env.Key(env.TimerTier, timer), ms) }

// Start begins the periodic work, when the broker is ready.
func (h *Host) Start() {
	if h.started = h.Enabled(); h.started {
		h.after(timerInterval, h.Config.Tier.IntervalMs)
		h.beginTenure()
		h.MetadataChanged()
	}
}

// Due handles a TimerTier.
func (h *Host) Due(timer uint64) {
	switch timer {
	case timerInterval:
		h.intervalDue()
	case timerGate, timerOwner, timerOutbox, timerDeletions, timerScrub:
		h.MetadataChanged() // Work compares the times
	case timerReads:
		h.readsDue()
	default:
		if p := h.byNumber[timer]; p != nil {
			h.queue(p)
		}
	}
}

func (h *Host) intervalDue() {
	h.after(timerInterval, h.Config.Tier.IntervalMs)
	for _, id := range replica.SortedIDs(h.parts) {
		p := h.parts[id]
		p.lead.expires, p.lead.purges = true, true
		h.queue(p)
	}
	for topic := range h.counters { // any order: each by itself
		if _, ok := h.Committed.TopicByID(topic); !ok {
			delete(h.counters, topic)
		}
	}
	h.MetadataChanged()
}

// MetadataChanged is called when the store's state, the tombstones or the brokers may have changed.
func (h *Host) MetadataChanged() {
	h.owner.changed, h.deletions.changed, h.scrubs.changed = true, true, true
	if review := h.Committed.TierStore().Review; review != h.reviewing {
		h.reviewing = review
		for _, id := range replica.SortedIDs(h.parts) {
			p := h.parts[id]
			p.retry = backoff{}
			h.queue(p)
		}
	}
}

func (h *Host) queue(p *part) {
	if !p.queued && !p.gone {
		p.queued, h.queued = true, append(h.queued, p)
	}
}

// HasWork reports whether partitions are left to review.
func (h *Host) HasWork() bool {
	return h.active() && (len(h.queued) > 0 || h.replica.HasStoredChanges() || h.results.any() ||
		len(h.gate.waiting) > 0 && h.gateOpen())
}

// Work reviews up to n partitions, and starts what is due.
func (h *Host) Work(n int) {
	changed := h.replica.TakeStoredChanges()
	if !h.active() {
		return
	}
	for _, id := range changed {
		if p := h.parts[id]; p != nil {
			h.queue(p)
		}
	}
	for ; n > 0 && len(h.gate.waiting) > 0 && h.gateOpen(); n-- {
		p := h.gate.waiting[0]
		h.gate.waiting, p.waiting = h.gate.waiting[1:], false
		h.review(p)
	}
	for ; n > 0 && len(h.queued) > 0; n-- {
		p := h.queued[0]
		h.queued, p.queued = h.queued[1:], false
		h.review(p)
	}
	h.tendDeletions()
	h.tendScrubs()
	h.tendOwner()
	h.sendOutbox()
}

// TakeResults returns what has happened since the last call, or false if that is nothing.
func (h *Host) TakeResults() (r Results, ok bool) {
	if ok = h.results.any(); ok {
		r, h.results = h.results, Results{}
	}
	return r, ok
}

func (r *Results) any() bool {
	return len(r.Readable)+len(r.Started)+len(r.Restarts)+len(r.Found)+len(r.Damaged) > 0
}

// Forget is called when a replica is removed.
func (h *Host) Forget(id stream.ID) {
	p := h.parts[id]
	if p == nil {
		return
	}
	p.gone, p.lead = true, leadership{}
	h.resolveAll(p)
	delete(h.parts, id)
	delete(h.byNumber, p.number)
	h.Timers.Cancel(env.Key(env.TimerTier, p.number))
	h.dropChunks(id)
}

// Coordinator returns the store coordinator, which does the cluster-wide work: the unfenced broker with the lowest ID.
func (h *Host) Coordinator() record.NodeID {
	lowest := record.NoNode
	for b := range h.Committed.Brokers() {
		if !b.Fenced && (lowest == record.NoNode || b.ID < lowest) {
			lowest = b.ID
		}
	}
	return lowest
}
