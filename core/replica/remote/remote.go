// Package remote connects a broker's logs to the object store. It decides what to upload, expire, download and retry.
// It also commits each partition's tier pointer, the metadata record that identifies the partition's current manifest
// in the store. See design record 71.
package remote

import (
	"odradek/core/cluster/lifecycle"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
	"odradek/core/tier"
)

// Host manages all of this broker's access to the object store.
type Host struct {
	*env.Env
	logdir    *logdir.Dirs
	lifecycle *lifecycle.Lifecycle
	replica   *replica.Logs

	parts     map[stream.ID]*partitionState
	removed   map[stream.ID]*partitionState // the removed replicas whose logs are still on disk
	byNumber  map[uint64]*partitionState    // for timers
	queued    []*partitionState             // to be reviewed
	jobs      map[contract.JobID]*runningJob
	started   bool
	storeID   record.UUID // tier.Store.ID
	reviewing uint64      // tier.Store.Review
	readsAt   int64       // when timerReads fires

	gate      jobLimiter
	owner     ownership
	outbox    outbox
	reads     reads
	deletions deletions
	scrubs    scrubState
	troubles  storeFailures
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

// partitionState is the tiered storage and backup state of one replica.
type partitionState struct {
	rep    *replica.Replica
	number uint64
	gone   bool // the replica was removed

	queued, waiting    bool           // whether it is in Host.queued and in jobLimiter.waiting
	awaitingOwnerCheck bool           // in jobLimiter.awaitingOwnerCheck
	job                contract.JobID // the running job other than a read, or 0
	retry              backoff
	wakeAt             int64  // when its timer fires
	problem            string // the latest error, for status output
	failures           failures
	uploadedFrom       int64 // the Sequence of the pointer that the latest upload extended, or 0

	epoch   record.Epoch // the leader epoch of lead, or NoEpoch if the replica is not the leader
	lead    leadership
	restart restartState
	removal removal
	recopy  recopyStage
	discard discardCheck
	reading partitionReads

	confirmation confirmation
	// findings holds the findings of the latest audits on this broker, and findingsClaim is the claim that preceded
	// these audits. Both are kept across leader epochs, because a review can cause a new epoch.
	findings      contract.Audit
	findingsClaim record.UUID
}

// leadership is the state of a partition's leader. It is reset in each leader epoch.
type leadership struct {
	proposal       *tier.Pointer // the proposed, uncommitted pointer, or nil
	accepted       bool          // the controller has committed it, and the metadata image will show it
	requestedStart record.Offset // the log start that DeleteRecords has requested

	diverged         bool // the backup has records that this log lacks
	epochsLoaded     bool
	retentionPending bool // retention has yet to be applied to the manifest in this interval
	purgePending     bool // pending deletions have yet to be purged in this interval
	purged           int64
	purgedPoint      int64 // tier.Backup.Oldest at that purge
	unusedSince      int64 // tier.Backup.Number+1 when the partition stopped using the store, or 0
	deleting         backoff
	stamped          [2]bool // whether clearing and setting tier.Pointer.Excluded were proposed

	auditState
	rewriteState
	scrub          scrubPass
	movedResponses int       // responses with OFFSET_MOVED_TO_TIERED_STORAGE
	movedManifest  tier.Name // the manifest for which movedResponses is counted

	activeBase  record.Offset // the base offset of the active segment
	activeSince int64         // when that segment was first seen with records, or 0
	restored    record.Offset // the log end before the latest piece of a restore
}

// These are the IDs of TimerTier. The IDs of partition timers start at timerPartitions.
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

// New returns a Host that uses the given components.
func New(env *env.Env, logdir *logdir.Dirs, lifecycle *lifecycle.Lifecycle, replica *replica.Logs) *Host {
	return &Host{Env: env, logdir: logdir, lifecycle: lifecycle, replica: replica,
		parts:    map[stream.ID]*partitionState{},
		byNumber: map[uint64]*partitionState{}, jobs: map[contract.JobID]*runningJob{},
		counters: map[record.UUID]*Counters{},
		troubles: storeFailures{counts: map[string]int{}, logged: map[string]int64{},
			parts: map[stream.ID]*partitionState{}}}
}

// Enabled reports whether this node is a broker with a tier.url.
func (h *Host) Enabled() bool { return h.Config.Broker && h.Config.Tier.URL != "" }

func (h *Host) active() bool { return h.started && h.Stop == env.Serving && !h.Halted }

func (h *Host) after(timer uint64, ms int64) { h.After(env.Key(env.TimerTier, timer), ms) }

// Start begins the periodic work, when the broker is ready.
func (h *Host) Start() {
	if h.started = h.Enabled(); h.started {
		h.after(timerInterval, h.Config.Tier.IntervalMs)
		h.beginOwnershipWait()
		h.MetadataChanged()
	}
}

// Due handles a TimerTier.
func (h *Host) Due(timer uint64) {
	switch timer {
	case timerInterval:
		h.intervalDue()
	case timerGate, timerOwner, timerOutbox, timerDeletions, timerScrub:
		h.MetadataChanged() // Work checks which deadlines have passed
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
		p.lead.retentionPending, p.lead.purgePending = true, true
		h.queue(p)
	}
	for topic := range h.counters { // any order: the entries are independent
		if _, ok := h.Committed.TopicByID(topic); !ok {
			delete(h.counters, topic)
		}
	}
	h.MetadataChanged()
}

// MetadataChanged is called when the store's state, the tombstones or the brokers may have changed.
func (h *Host) MetadataChanged() {
	h.followStoreID()
	h.owner.wake()
	h.deletions.changed, h.scrubs.changed = true, true
	if review := h.Committed.TierStore().Review; review != h.reviewing {
		h.reviewing = review
		for _, id := range replica.SortedIDs(h.parts) {
			p := h.parts[id]
			p.retry = backoff{}
			h.queue(p)
		}
	}
}

func (h *Host) queue(p *partitionState) {
	if !p.queued && !p.gone {
		p.queued, h.queued = true, append(h.queued, p)
	}
}

// HasWork reports whether partitions are left to review.
func (h *Host) HasWork() bool {
	return h.active() && (len(h.queued) > 0 || h.replica.HasStoredChanges() || h.results.any() ||
		len(h.gate.waiting) > 0 && h.canStartJob())
}

// Work reviews up to n partitions and starts the jobs that are due.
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
	for ; n > 0 && len(h.gate.waiting) > 0 && h.canStartJob(); n-- {
		p := h.gate.waiting[0]
		h.gate.waiting, p.waiting = h.gate.waiting[1:], false
		h.review(p)
	}
	for ; n > 0 && len(h.queued) > 0; n-- {
		p := h.queued[0]
		h.queued, p.queued = h.queued[1:], false
		h.review(p)
	}
	h.runDeletions()
	h.runScrubs()
	h.checkOwnership()
	h.sendOutbox()
}

// TakeResults returns the results since the last call, or false if there are none.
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
	if s := p.rep.Pointer.Sequence; s > 0 && (p.lead.proposal != nil || p.uploadedFrom == s) {
		h.cleanUpIfDeleted(id.Topic)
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
