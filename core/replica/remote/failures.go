package remote

import (
	"cmp"
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier/tiermsg"
)

// A store can fail for only one kind of request or only one partition, so the success of another job does not clear a
// failure. A failure is kept until the same job succeeds or is no longer needed.

// failingLogMs is how long an operation fails before the broker logs it. Single failures are normal.
const failingLogMs = 10_000

// Operations are the names under which failures are reported.
var Operations = []string{"audit", "copy", "delete", "download", "expiry", "owner", "point", "restore", "retention",
	"upload"}

// operationOf returns one of Operations, or "" for a job that is not repeated after a failure.
func operationOf(kind contract.TierKind) string {
	switch kind {
	case contract.TierAudit, contract.TierConfirm, contract.TierScrub, contract.TierCheckPoint, contract.TierCountKeys:
		return "audit"
	case contract.TierCopy:
		return "copy"
	case contract.TierPurge, contract.TierSweep, contract.TierDropTopic, contract.TierExpirePoints:
		return "delete"
	case contract.TierRead, contract.TierFindTime, contract.TierLoadState:
		return "download"
	case contract.TierCheckExpiry:
		return "expiry"
	case contract.TierCheck, contract.TierOwn, contract.TierConflict:
		return "owner"
	case contract.TierPack, contract.TierWritePoint:
		return "point"
	case contract.TierAdopt, contract.TierRestore:
		return "restore"
	case contract.TierExpire, contract.TierTrim:
		return "retention"
	case contract.TierUpload:
		return "upload"
	}
	return ""
}

func isDeletion(kind contract.TierKind) bool { return operationOf(kind) == "delete" }

// failure is a job whose latest attempt has failed because of the store.
type failure struct {
	kind   contract.TierKind
	reason string
	since  int64
	offset record.Offset // the offset of a failed download
}

// failures lists the failed jobs of one partition, or the broker's failed jobs that belong to no partition.
type failures []failure

func (f failures) of(kind contract.TierKind) *failure {
	if i := slices.IndexFunc(f, func(x failure) bool { return x.kind == kind }); i >= 0 {
		return &f[i]
	}
	return nil
}

// storeFailures holds all store failures of a broker.
type storeFailures struct {
	own    failures
	counts map[string]int   // by operation
	logged map[string]int64 // the start of each operation's logged failure
	parts  map[stream.ID]*partitionState
}

// noteOutcome records the result of a job of a partition or, if p is nil, of the broker.
func (h *Host) noteOutcome(p *partitionState, r *runningJob, done *contract.TierDone) {
	kind, offset, t := r.kind, r.offset, &h.troubles
	if kind == contract.TierFindTime { // a failed lookup is retried as a download from the log start
		kind, offset = contract.TierRead, 0
	}
	operation := operationOf(kind)
	switch {
	case operation == "" || p != nil && p.gone || r.dryRun:
		return
	case done.Failure != contract.TierUnavailable:
		if r.kind != contract.TierFindTime { // a lookup can succeed without any request
			h.resolve(p, kind)
		}
		return
	}
	list := &t.own
	if p != nil {
		list, t.parts[p.rep.ID] = &p.failures, p
	}
	if list.of(kind) == nil {
		*list = append(*list, failure{kind: kind, since: h.NowMs()})
		t.counts[operation]++
	}
	f := list.of(kind)
	f.reason, f.offset = done.Reason, offset
	if _, logged := t.logged[operation]; !logged && h.NowMs()-f.since >= failingLogMs {
		t.logged[operation] = f.since
		h.Note(contract.NoteStoreFailing, env.Text("reason", f.reason), env.Text("meaning", consequence(operation)),
			env.Text("operation", operation))
	}
}

func consequence(operation string) string {
	if operation == "expiry" {
		return "this restore point and all later ones stay in the store"
	}
	if operation == "delete" {
		return "expired objects and restore points stay in the store until deletions work again"
	}
	return "local data stays on disk until the store works again, and consumers of tiered data wait"
}

// Resolve is called when a job that belongs to no partition is no longer needed.
func (h *Host) Resolve(kind contract.TierKind) { h.resolve(nil, kind) }

func (h *Host) isFailing(kind contract.TierKind) bool { return h.troubles.own.of(kind) != nil }

func (h *Host) resolve(p *partitionState, kind contract.TierKind) {
	t, list := &h.troubles, &h.troubles.own
	if p != nil {
		list = &p.failures
	}
	if list.of(kind) == nil {
		return
	}
	if *list = slices.DeleteFunc(*list, func(f failure) bool { return f.kind == kind }); p != nil && len(*list) == 0 {
		delete(t.parts, p.rep.ID)
	}
	operation := operationOf(kind)
	t.counts[operation]--
	if since, logged := t.logged[operation]; logged && t.counts[operation] == 0 {
		delete(t.logged, operation)
		h.Note(contract.NoteStoreRecovered, env.Number("seconds", (h.NowMs()-since)/1000),
			env.Text("operation", operation))
	}
}

func (h *Host) resolveAll(p *partitionState) {
	for len(p.failures) > 0 {
		h.resolve(p, p.failures[0].kind)
	}
}

// Failures returns the oldest failure of each operation, oldest first.
func (h *Host) Failures() (list []tiermsg.Failure) {
	all := slices.Clone(h.troubles.own)
	for _, p := range h.troubles.parts { // any order: sorted below
		all = append(all, p.failures...)
	}
	slices.SortFunc(all, func(a, b failure) int {
		return cmp.Or(cmp.Compare(a.since, b.since), cmp.Compare(a.kind, b.kind), cmp.Compare(a.reason, b.reason))
	})
	for _, f := range all {
		operation := operationOf(f.kind)
		if !slices.ContainsFunc(list, func(x tiermsg.Failure) bool { return x.Operation == operation }) {
			list = append(list, tiermsg.Failure{Operation: operation, Reason: f.reason, Ms: max(h.NowMs()-f.since, 1)})
		}
	}
	return list
}

// retryDownload repeats a download that has failed, because its consumer may not fetch again.
func (h *Host) retryDownload(p *partitionState) {
	f, rep := p.failures.of(contract.TierRead), p.rep
	if f == nil || len(p.reading.downloads) > 0 {
		return
	}
	offset := max(f.offset, rep.LogStart())
	if !rep.Leading() || offset >= min(rep.Start, rep.Pointer.End) {
		h.resolve(p, contract.TierRead)
	} else if h.backoffElapsed(p, &p.reading.retry) {
		h.download(p, offset)
	}
}
