package tierrules

import (
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/tier/tiermsg"
)

// requests holds what a Verify request allows a leader to do. Each permission ends with the requested work.
type requests struct {
	deletesUnknown, acceptsLoss bool

	reads            bool // the requested scrub may be unfinished
	readAt           int64
	readFrom, readTo record.Offset
}

func (c *Checker) onRequest(p *partition, req *tiermsg.ManageTierRequest) {
	switch l, r := &p.lead, &p.lead.requests; req.Action {
	case tiermsg.Verify:
		l.verify, l.failed, l.auditCauses = true, nil, l.auditCauses+2
		r.deletesUnknown, r.acceptsLoss = req.DeleteUnknown, r.acceptsLoss || req.DeleteUnknown && !req.AllTopics
		if req.ReadData { // the replica may not have followed a pointer that is only just committed
			r.reads = !p.pointer.Empty() || c.now <= c.deadlines.changedAt+tickMs
			r.readAt, r.readFrom, r.readTo = c.now, p.pointer.LogStart, p.pointer.End
		}
	case tiermsg.Compare:
		l.compare, l.failed = true, nil
	}
}

// onResult ends the permissions that a job has used up. current is false if the leader may discard an audit's result.
func (r *requests) onResult(j *job, current bool) {
	switch {
	case j.done.Failure != contract.TierOK || j.dryRun():
	case j.Kind == contract.TierScrub && (j.started > r.readAt || j.Offset == r.readFrom):
		r.reads = r.reads && j.done.Offset < r.readTo
	case j.Kind == contract.TierSweep:
		r.deletesUnknown = r.deletesUnknown && !j.All
	case j.Kind == contract.TierAudit && current:
		r.deletesUnknown, r.acceptsLoss = r.deletesUnknown && j.done.Audit.Leftovers, r.acceptsLoss && j.Accepted == nil
	}
}
