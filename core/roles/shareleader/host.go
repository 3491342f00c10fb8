// Package shareleader implements the partition leader's part of share groups (KIP-932). It serves ShareFetch and
// ShareAcknowledge, stores the delivery state at the share coordinators, and writes records to dead-letter topics.
// Package share tracks the state of individual records.
package shareleader

import (
	"slices"

	"odradek/core/base/fault"
	"odradek/core/cluster/lifecycle"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/replica"
	"odradek/core/replica/remote"
	"odradek/core/roles/leader"
	"odradek/core/share"
	"odradek/core/stream"
)

const millisecond = 1_000_000 // in nanoseconds

// Host serves the share partitions that this broker leads.
type Host struct {
	*env.Env
	lifecycle *lifecycle.Lifecycle
	replica   *replica.Logs
	remote    *remote.Host

	sessions share.Sessions
	groups   map[string]*group
	queues   []*queue // the share partitions, sorted by number
	byStream map[stream.ID][]*queue
	jobs     map[contract.JobID]*queue

	downloading map[stream.ID]bool // the partitions whose queues wait for a download from the object store

	requests        map[uint64]*request // the requests that have no response yet, by number
	byConn          map[contract.ConnID]*request
	awaitingSession []*request // the fetches that wait because the session limit is reached, oldest first

	// Work processes these lists at the end of the Step.
	woken []*queue
	ready []*request

	stateCalls      env.Bundles[*queue]
	deadLetterCalls env.Bundles[*queue]

	acls  aclCache
	stats Stats
}

// New returns a Host that uses the given components.
func New(env *env.Env, lifecycle *lifecycle.Lifecycle, replica *replica.Logs) *Host {
	return &Host{Env: env, lifecycle: lifecycle, replica: replica, groups: map[string]*group{},
		byStream: map[stream.ID][]*queue{}, jobs: map[contract.JobID]*queue{},
		requests: map[uint64]*request{}, byConn: map[contract.ConnID]*request{}}
}

func (h *Host) now() int64 { return int64(h.Now.Mono) }

// ReplicaChanged handles a change of a replica's role or readable end.
func (h *Host) ReplicaChanged(id stream.ID) {
	for _, q := range h.byStream[id] {
		h.wake(q)
	}
}

// Work serves the client requests that can proceed, and sends the requests that the Step has prepared.
func (h *Host) Work() {
	if h.Stop == env.Serving {
		h.admitWaitingFetches()
	}
	for len(h.woken)+len(h.ready)+len(h.stateCalls.Called)+len(h.deadLetterCalls.Called) > 0 && h.Stop == env.Serving {
		// Waiting fetches are served first, so that a busy member cannot starve an idle one.
		for i := 0; i < len(h.woken); i++ {
			q := h.woken[i]
			h.woken[i], q.woken = nil, false
			h.isolatePanics(q.group, func() { h.serveParked(q) })
		}
		h.woken = h.woken[:0]
		for i := 0; i < len(h.ready); i++ {
			r := h.ready[i]
			h.ready[i] = nil
			h.isolatePanics(r.group, func() { h.tryComplete(r) })
		}
		h.ready = h.ready[:0]
		if len(h.stateCalls.Called) > 0 {
			env.SendBundles(h.Env, &h.stateCalls, h.stateCallOptions())
		}
		if len(h.deadLetterCalls.Called) > 0 {
			env.SendBundles(h.Env, &h.deadLetterCalls, h.deadLetterCallOptions())
		}
	}
}

// Reroute sends pending requests to the current leaders of their partitions.
func (h *Host) Reroute() {
	if len(h.queues) > 0 {
		env.RerouteBundles(h.Env, &h.stateCalls, h.stateCallOptions())
		env.RerouteBundles(h.Env, &h.deadLetterCalls, h.deadLetterCallOptions())
	}
}

// OnLocated handles the result of a disk job. It returns the corruption that the job found, or nil.
func (h *Host) OnLocated(job contract.JobID, found *contract.Located) (damage *leader.Damage) {
	q := h.jobs[job]
	if delete(h.jobs, job); q == nil || h.Stop != env.Serving {
		return nil
	}
	h.isolatePanics(q.group, func() {
		if !h.checkLeadership(q) {
			return
		}
		switch job {
		case q.batches.job:
			damage = h.onListed(q, found)
		case q.deadLetters.job:
			h.onDeadLettersBuilt(q, found.DeadLetters)
		case q.store.resetJob:
			h.onResetLocated(q, &found.Partitions[0])
		}
		h.wake(q)
	})
	return damage
}

func (h *Host) startJob(q *queue, job contract.Job) contract.JobID {
	job.ID, job.Stream = contract.JobID(h.NewID()), q.id
	h.jobs[job.ID] = q
	h.Effects.Jobs = append(h.Effects.Jobs, job)
	return job.ID
}

// isolatePanics runs do and confines a panic to one group. After a panic, it fails the group's requests and unloads the
// group's share partitions, so that they are loaded again.
func (h *Host) isolatePanics(g *group, do func()) {
	f := fault.Catch(do)
	if f == nil {
		return
	}
	h.NoteFault(f, "the broker reloads the share group's partitions and delivers its unacknowledged records again",
		env.Text("group", g.name))
	var failed []uint64
	for number, r := range h.requests { // any order: sorted below
		if r.group == g {
			failed = append(failed, number)
		}
	}
	slices.Sort(failed)
	for _, number := range failed {
		h.reject(h.requests[number], errcode.UnknownServerError)
	}
	for _, q := range slices.Clone(g.queues) {
		h.drop(q, errcode.UnknownServerError)
	}
}

// Waits counts the requests that have no response yet.
func (h *Host) Waits() []env.Waiting {
	return []env.Waiting{{Count: len(h.requests), What: "ShareFetch and ShareAcknowledge requests"}}
}
