package remote

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
)

// Found is the result of FindTime. Its Offset is NoOffset if the record can only be in the local log.
type Found struct {
	ID uint64
	contract.LocatedPartition
}

// lookup is a search by timestamp in the offsets below the start of the local log.
type lookup struct {
	id       uint64
	part     *partitionState
	time     record.UnixMillis
	deadline int64
	running  bool
	ended    bool
	retry    backoff
}

// MayHaveTime reports whether the first record with a timestamp may lie below a replica's local log. The
// timestamps of lost objects may be unknown.
func MayHaveTime(rep *replica.Replica, time record.UnixMillis) bool {
	return rep.LogStart() < rep.Start && (time <= rep.Pointer.MaxTimestamp || rep.Pointer.Damaged > 0)
}

// FindTime starts a search for which MayHaveTime is true. Its result appears in Results.Found within the timeout.
func (h *Host) FindTime(rep *replica.Replica, time record.UnixMillis, timeoutMs int64) (id uint64) {
	l := &lookup{id: h.NewID(), part: h.parts[rep.ID], time: time, deadline: h.NowMs() + timeoutMs}
	h.reads.lookups = append(h.reads.lookups, l)
	h.runLookups()
	return l.id
}

func (h *Host) runLookups() {
	r, now := &h.reads, h.NowMs()
	for _, l := range r.lookups {
		rep := l.part.rep
		switch {
		case l.ended:
			continue
		case l.part.gone || rep.Failed() != errcode.None:
			h.endLookup(l, errcode.NotLeaderOrFollower)
			continue
		case now >= l.deadline:
			h.endLookup(l, errcode.RequestTimedOut)
			continue
		case l.running || now < l.retry.until:
		case !MayHaveTime(rep, l.time):
			h.endLookup(l, errcode.None)
			continue
		case r.active < h.NodeConfig().Tier.Readers && h.active():
			l.running = true
			r.active++
			h.startJob(&contract.TierJob{Kind: contract.TierFindTime, Stream: rep.ID, Pointer: rep.Pointer,
				Offset: rep.Start, Before: l.time}, &runningJob{part: l.part, lookup: l})
		}
		if h.wakeReads(l.deadline - now); l.retry.until > now {
			h.wakeReads(l.retry.until - now)
		}
	}
	r.lookups = slices.DeleteFunc(r.lookups, func(l *lookup) bool { return l.ended })
}

func (h *Host) endLookup(l *lookup, code errcode.Code) {
	l.ended = true
	h.results.Found = append(h.results.Found, Found{l.id, contract.LocatedPartition{Err: code, Offset: record.NoOffset,
		Timestamp: record.NoTimestamp, Epoch: record.NoEpoch}})
}

func (h *Host) onLookedUp(r *runningJob, done *contract.TierDone) {
	l, p := r.lookup, r.part
	h.reads.active--
	l.running = false
	switch missing := done.Failure == contract.TierMissing; {
	case l.ended:
	case done.Failure == contract.TierOK:
		l.ended = true
		h.results.Found = append(h.results.Found, Found{l.id, done.Found})
	case missing && r.manifest != p.rep.Pointer.Manifest:
	case missing && len(done.Lost) > 0 && p.rep.Pointer.Damaged > 0:
		h.endLookup(l, errcode.CorruptMessage)
	default:
		h.queue(p) // see retryDownload
		if h.increaseBackoff(&l.retry); missing && p.rep.Leading() {
			h.requestAudit(p, done.Lost)
		}
	}
	h.readsDue()
}
