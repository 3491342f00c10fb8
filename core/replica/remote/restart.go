package remote

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
)

// Restart instructs a replica to discard its log and start again at Base with State.
type Restart struct {
	Stream stream.ID
	Base   record.Offset
	State  *contract.LogState     // nil if the store has nothing below Base
	Rescue []contract.OffsetRange // offsets that the store may lack. Their segment files are kept
}

// restartState is the state of a replica that waits for its leader epochs and producers from the store.
type restartState struct {
	wanted bool
	// leaderLocalStart is the leader's first local offset, from its OFFSET_MOVED_TO_TIERED_STORAGE response.
	leaderLocalStart record.Offset
	leads            bool // the replica is the elected leader
	// copiesFromLeader is set while a follower fetches from the leader instead of restarting from the store. That
	// happens if objects are missing, or if the store is down and the partition has too few in-sync replicas.
	copiesFromLeader bool
}

// MustRestart reports whether a replica must restart its log from the store before it takes its role, and if so, queues
// the restart. A leader must restart if its log does not reach the tier end or differs from the stored records, which
// can happen after an unclean election or a power loss. A follower must restart if its log is empty, or if its next
// offset is no longer in the leader's local log.
func (h *Host) MustRestart(rep *replica.Replica, leader record.NodeID) bool {
	p := h.parts[rep.ID]
	if p == nil {
		return false
	}
	r, pointer := &p.restart, &rep.Pointer
	behind := pointer.Tiered && rep.Ends.Log < pointer.End
	if !behind {
		*r = restartState{}
	}
	switch r.leads = leader == h.Self; {
	case !pointer.Tiered || leader == record.NoNode || rep.Failed() != errcode.None:
		r.wanted = false
	case r.leads:
		r.wanted, r.leaderLocalStart = !rep.HasTierEnd(), 0
	case !behind || pointer.Empty():
		r.wanted = false
	default:
		r.wanted = rep.Ends.Log < r.leaderLocalStart && r.leaderLocalStart <= pointer.End ||
			rep.Start == rep.Ends.Log && h.NodeConfig().Tier.FollowFromTierEnd && !r.copiesFromLeader
	}
	if r.wanted {
		h.queue(p)
	} else if p.recopy == noRecopy {
		p.discard = discardCheck{} // the log may change
	}
	return r.wanted
}

// Moved handles an OFFSET_MOVED_TO_TIERED_STORAGE response. localStart is the leader's first local offset.
func (h *Host) Moved(rep *replica.Replica, localStart record.Offset) {
	if p := h.parts[rep.ID]; p != nil {
		p.restart.leaderLocalStart = min(max(localStart, rep.Ends.Log+1), rep.Pointer.End)
		h.replica.QueueChanges(rep.ID)
	}
}

// fetchFromLeader interrupts a restart. If the leader no longer has the records, the fetches make it audit the store.
func (h *Host) fetchFromLeader(p *partitionState) {
	p.restart.copiesFromLeader, p.restart.leaderLocalStart = true, 0
	h.replica.QueueChanges(p.rep.ID)
}

func (h *Host) loadRestart(p *partitionState) {
	pointer := p.rep.Pointer
	if pointer.Empty() {
		h.restartAt(p, pointer.End, nil)
		return
	}
	if h.checkBeforeDiscard(p) || p.job != 0 || !h.retryDue(p) {
		return
	}
	end := pointer.End
	if moved := p.restart.leaderLocalStart; !h.NodeConfig().Tier.FollowFromTierEnd && moved > pointer.LogStart &&
		p.retry.failures == 0 {
		end = moved
	}
	h.startPartitionJob(p, &contract.TierJob{Kind: contract.TierLoadState, Pointer: pointer, Offset: end - 1})
}

func (h *Host) onRestartLoaded(p *partitionState, r *runningJob, done *contract.TierDone) {
	rep := p.rep
	switch {
	case !p.restart.wanted || rep.Cutting() || rep.Failed() != errcode.None || p.awaitsDiscardCheck():
	case done.Failure == contract.TierOK:
		p.retry, p.problem = backoff{}, ""
		h.restartAt(p, done.Offset, done.State)
	case done.Failure == contract.TierMissing && h.isPermanentlyLost(p, r, done):
		// The replica starts without producers, as after DeleteRecords.
		h.restartAt(p, rep.Pointer.End, &contract.LogState{
			Epochs: []stream.EpochStart{{Epoch: max(rep.Pointer.LastEpoch, 0), Start: rep.Pointer.End - 1}}})
	default:
		h.increaseBackoff(&p.retry)
		if done.Failure == contract.TierMissing { // the store may have lost other objects too
			p.discard = discardCheck{}
		}
		p.problem = "the replica waits for the object store: " + done.Reason
		if done.Failure == contract.TierMissing || len(rep.Assigned().ISR) < rep.MinISR() {
			h.fetchFromLeader(p)
		}
	}
}

// isPermanentlyLost reports whether an object that a restarting replica could not find will never be repaired. Only a
// leader can repair it, so a follower waits until the leader's audit has confirmed the loss.
func (h *Host) isPermanentlyLost(p *partitionState, r *runningJob, done *contract.TierDone) bool {
	pointer := &p.rep.Pointer
	if r.manifest != pointer.Manifest || !h.Owns(false) { // tier.url may point to the wrong store
		return false
	}
	if p.restart.leads {
		return p.retry.failures >= missesBeforeAudit
	}
	return pointer.Damaged > 0 && len(done.Lost) > 0 && done.Lost[0].To >= pointer.End
}

// missesBeforeAudit is the number of failed restarts from one manifest after which an object is considered lost.
const missesBeforeAudit = 3

// SentMoved is called when a leader responds with OFFSET_MOVED_TO_TIERED_STORAGE. If a follower repeatedly gets this
// error, it cannot find an object, so SentMoved requests an audit.
func (h *Host) SentMoved(rep *replica.Replica) {
	p := h.parts[rep.ID]
	if p == nil {
		return
	}
	lead := &p.lead
	if lead.movedManifest != rep.Pointer.Manifest {
		lead.movedManifest, lead.movedResponses = rep.Pointer.Manifest, 0
	}
	// An audit lists all objects of the partition, so the interval between audits doubles.
	if lead.movedResponses++; lead.movedResponses > missesBeforeAudit &&
		lead.movedResponses&(lead.movedResponses-1) == 0 {
		h.requestAudit(p, []contract.OffsetRange{{From: rep.Pointer.End - 1}})
	}
}

func (h *Host) restartAt(p *partitionState, base record.Offset, state *contract.LogState) {
	rep := p.rep
	h.results.Restarts = append(h.results.Restarts, Restart{rep.ID, base, state, h.rescue(p)})
	p.restart, p.recopy, p.discard = restartState{}, noRecopy, discardCheck{}
	if rep.Start < rep.Ends.Log {
		h.Note(contract.NoteReplicaRestarted, env.Text("topic", rep.Topic), env.Number("partition", rep.ID.Partition),
			env.Number("logEnd", rep.Ends.Log), env.Number("offset", base), env.Text("meaning",
				"the local log did not continue the records in the object store, so the replica starts after them"))
	}
}
