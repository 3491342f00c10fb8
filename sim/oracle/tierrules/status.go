package tierrules

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/stream"
	"odradek/core/tier/tiermsg"
)

type failureKey struct {
	kind contract.TierKind
	part *partition
}

type failedSince struct {
	reason string
	since  int64
}

// noteOutcome keeps each failure until the same job succeeds. The broker forgets it earlier if the job is obsolete.
func (c *Checker) noteOutcome(j *job) {
	key := failureKey{j.Kind, j.part}
	if j.Kind == contract.TierFindTime {
		key.kind = contract.TierRead
	}
	switch f := c.failing[key]; {
	case j.dryRun():
	case j.done.Failure == contract.TierUnavailable && f == nil:
		c.failing[key] = &failedSince{j.done.Reason, c.now}
	case j.done.Failure == contract.TierUnavailable:
		f.reason = j.done.Reason
	case j.Kind != contract.TierFindTime:
		delete(c.failing, key)
	}
}

// verdicts maps each field of a response to whether the model allows its value. A test fails if a field is missing.
type verdicts map[string]bool

func (c *Checker) report(v verdicts, value any) {
	var wrong []string
	for field, allowed := range v { // any order: sorted below
		if !allowed {
			wrong = append(wrong, field)
		}
	}
	if slices.Sort(wrong); len(wrong) > 0 {
		c.run.Broken("O10", fmt.Sprintf("%s: the model does not allow the fields %v of the status %+v", c.name, wrong,
			value))
	}
}

// onManaged records what the operator has requested, and checks the response against the state before the step.
func (c *Checker) onManaged(req *tiermsg.ManageTierRequest, resp *tiermsg.ManageTierResponse) {
	if c.readyAt == 0 || resp.ErrorCode == errcode.CoordinatorLoadInProgress {
		c.report(verdicts{"ErrorCode": c.readyAt == 0 && resp.ErrorCode == errcode.CoordinatorLoadInProgress}, *resp)
		return
	}
	o, x, b, leads := &c.owner, &c.coordinator, c.img.Backup(), c.coordinates(c.img)
	switch a := req.Action; {
	case (a == tiermsg.Claim || a == tiermsg.Compare && leads) && !c.img.TierStore().ID.IsZero():
		o.surveyDue, o.survey, o.claimed = a == tiermsg.Claim || !o.claimed, true, o.claimed || a == tiermsg.Claim
		c.awaitOwnership()
	case a == tiermsg.Verify && leads:
		x.causes, x.verifiedAt, x.verify = x.causes+1, c.now, b.Newest.Number != 0 && !b.NewestIsDamaged()
	case a == tiermsg.CreatePoint:
		x.requestedPoint = b.Number + 1
	}
	for _, p := range c.parts {
		at := slices.IndexFunc(resp.Partitions, func(s tiermsg.PartitionStatus) bool {
			return s.Topic == p.name && s.Partition == p.id.Partition
		})
		if _, exists := c.img.TopicByID(p.id.Topic); !exists {
			continue
		}
		uses := p.topic.Tiering.On || c.backsUp(p) || p.pointer.InUse() || c.img.Restoring(p.id.Topic) != nil
		wanted := p.is.Leading && uses && (req.AllTopics || slices.Contains(req.Topics, p.name))
		if at >= 0 && p.is.Leading && !resp.Partitions[at].Restoring {
			p.lead.onRequest(req)
		}
		if c.now > c.deadlines.changedAt+tickMs && p.is.Here { // replicas follow the metadata in slices
			c.report(verdicts{"Partitions": wanted == (at >= 0)}, *resp)
		}
		if s := resp.Partitions; at >= 0 && wanted && c.now > c.deadlines.changedAt &&
			p.is == c.process.Replica(p.id) {
			c.report(c.partitionVerdicts(req, p, &s[at]), s[at])
		}
	}
	c.report(c.brokerVerdicts(req, resp), *resp)
}

func (l *leadership) onRequest(req *tiermsg.ManageTierRequest) {
	switch req.Action {
	case tiermsg.Verify:
		l.verify, l.failed, l.auditCauses = true, nil, l.auditCauses+2
		if l.deletesUnknown = l.deletesUnknown || req.DeleteUnknown; req.ReadData {
			l.readRequests++
		}
	case tiermsg.Compare:
		l.compare, l.failed = true, nil
	}
}

func (c *Checker) brokerVerdicts(req *tiermsg.ManageTierRequest, r *tiermsg.ManageTierResponse) verdicts {
	o, x, b := &c.owner, &c.coordinator, c.img.Backup()
	code := errcode.None
	if req.Action == tiermsg.CreatePoint && !c.cfg.Backup {
		code = errcode.InvalidConfig
	} else if req.Action == tiermsg.CreatePoint && !c.coordinates(c.img) {
		code = errcode.NotCoordinator
	}
	var oldest tiermsg.Failure
	if len(r.Failures) > 0 && !o.blocked {
		oldest = r.Failures[0]
	}
	near := func(at int64) bool { return max(c.now-at-r.BackupAgeMs, r.BackupAgeMs-c.now+at) <= 1 }
	unanswered := c.outbox.sent != nil && c.now-c.outbox.sentAt > 2001
	return verdicts{
		"Version": r.Version == req.Version, "ErrorCode": r.ErrorCode == code,
		"Message": (r.Message != "") == (code == errcode.InvalidConfig),
		"URL":     r.URL == c.cfg.URL, "Store": r.Store == c.img.TierStore().ID,
		"Coordinator": r.Coordinator == coordinatorOf(c.img), "Reviews": r.Reviews,
		"StoreError": o.blocked && r.StoreError != "" || !o.blocked && r.StoreError == oldest.Reason,
		"FailingMs":  r.FailingMs == oldest.Ms, "Failures": c.allowsFailures(r.Failures),
		"Conflict":         r.Conflict == o.conflict,
		"Claiming":         r.Claiming && (o.survey || o.claimed) || !r.Claiming && !(o.survey && o.surveyDue),
		"Survey":           c.allowsSurvey(&r.Survey),
		"BackupEnabled":    r.BackupEnabled == c.cfg.Backup,
		"BackupIntervalMs": r.BackupIntervalMs == c.cfg.BackupIntervalMs,
		"Backup":           reflect.DeepEqual(r.Backup, *b),
		"BackupAgeMs": b.Complete.Number == 0 && near(c.readyAt) ||
			b.Complete.Number != 0 && (near(x.completeAt[0]) || near(x.completeAt[1])),
		"BackupBlocked": r.BackupBlocked == "" || b.Newest.Number < b.Number || b.Newest.Partial ||
			c.deadlines.failedAt != 0 || c.img.BrokerWithoutBackup() != nil,
		"Partitions": slices.IsSortedFunc(r.Partitions, func(a, b tiermsg.PartitionStatus) int {
			return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
		}),
		"Stalled": r.Stalled == "" && !unanswered ||
			r.Stalled != "" && c.now-max(c.outbox.acceptedAt, c.readyAt) > 2000,
		"Checking": r.Checking && x.verifiedAt != 0 && b.Newest.Number != 0 || !r.Checking && !x.verify,
		"Keys":     c.allowsKeys(r.Keys), "KeysMs": r.Keys == nil || r.KeysMs == c.now-x.countedAt,
	}
}

// allowsFailures reports whether a list has only operations that are failing, once each and oldest first.
func (c *Checker) allowsFailures(list []tiermsg.Failure) bool {
	seen := map[string]bool{}
	for i, f := range list {
		caused := false
		for key, x := range c.failing { // any order: any match counts
			caused = caused || rules[key.kind].operation == f.Operation && x.reason == f.Reason &&
				0 < f.Ms && f.Ms <= max(c.now-x.since, 1)
		}
		if !caused || seen[f.Operation] || i > 0 && f.Ms > list[i-1].Ms {
			return false
		}
		seen[f.Operation] = true
	}
	return seen["owner"] || c.failing[failureKey{kind: contract.TierCheck}] == nil
}

func (c *Checker) allowsSurvey(s *tiermsg.Survey) bool {
	j := &c.last[contract.TierSurvey]
	for _, topic := range s.UnknownTopics {
		if !slices.ContainsFunc(j.done.Streams, func(id stream.ID) bool { return id.Topic == topic }) ||
			slices.Contains(c.hosted, topic) && c.img.HasTombstone(topic) {
			return false
		}
	}
	return (s.Error == "" || c.failing[failureKey{kind: j.Kind}] != nil || c.owner.survey) &&
		(!s.Empty || j.id != 0 && j.done.Count == 0 || c.owner.survey) &&
		len(s.UnknownPartitions) <= len(j.done.Streams) &&
		(s.LaterPoints == tiermsg.Points{} || s.LaterPoints.Last == j.done.Point && s.LaterPoints.First > j.Point)
}

// allowsKeys reports whether a list has the configured keys in order, and then the other keys of the latest count.
func (c *Checker) allowsKeys(list []tiermsg.KeyUse) bool {
	x, counted := &c.coordinator, 0
	if list == nil {
		return len(x.count) == 0 || x.countedAt <= x.changedAt || !c.coordinates(c.img) || c.img.Borrows()
	}
	for i, k := range list {
		if k.Configured != (i < len(x.keys)) || k.Configured && k.ID != x.keys[i].ID || k.Objects != x.count[k.ID] {
			return false
		}
		if _, ok := x.count[k.ID]; ok {
			counted++
		}
	}
	return x.count != nil && counted == len(x.count) && len(list) >= len(x.keys)
}

func (c *Checker) partitionVerdicts(req *tiermsg.ManageTierRequest, p *partition, s *tiermsg.PartitionStatus) verdicts {
	b, l, copied, unknown := c.backlog(p), &p.lead, p.is.Bytes, p.pointer.Unknown
	if p.pointer.Tiered && c.cfg.FollowFromTierEnd {
		copied = b.all
	}
	if !c.uploads(p) {
		b.closed = 0
	}
	restore, restored := c.img.Restoring(p.id.Topic), false
	if restore != nil {
		plan := restore.Partitions[p.id.Partition]
		restored = p.is.Committed >= plan.End && p.is.LogStart >= plan.LogStart
	}
	awaited := l.verify && p.pointer.InUse() && restore == nil
	if req.Compared {
		unknown, awaited = l.compared.Audit.Unknown, req.Action == tiermsg.Compare && restore == nil
	}
	found := func(matches func(*contract.TierDone) bool) bool {
		return matches(&contract.TierDone{}) || slices.ContainsFunc(p.findings, matches)
	}
	missing := true
	for _, m := range s.Missing {
		missing = missing && found(func(d *contract.TierDone) bool {
			return slices.ContainsFunc(d.Lost, func(r contract.OffsetRange) bool {
				return m == tiermsg.Range{From: max(r.From, p.pointer.LogStart), To: r.To} && m.From < m.To
			})
		})
	}
	return verdicts{
		"Topic": s.Topic == p.name, "Partition": s.Partition == p.id.Partition,
		"Tiered":   s.Tiered == (p.pointer.Tiered || p.topic.Tiering.On),
		"LogStart": s.LogStart == p.is.LogStart, "LocalStart": s.LocalStart == p.is.LocalStart,
		"TierEnd": s.TierEnd == p.pointer.End, "LogEnd": s.LogEnd == p.is.End, "LocalBytes": s.LocalBytes == p.is.Bytes,
		"StoredBytes": s.StoredBytes == p.pointer.Bytes, "BorrowedBytes": s.BorrowedBytes == p.pointer.Borrowed,
		"PendingBytes": s.PendingBytes == b.closed, "CopyBytes": s.CopyBytes == copied,
		"DamagedOffsets": s.DamagedOffsets == p.pointer.Damaged, "Missing": missing,
		"Restoring": s.Restoring == (restore != nil), "Restored": s.Restored == restored,
		"Unknown": s.Unknown == unknown, "Kept": s.Kept == p.pointer.Keeps(),
		"Auditing": s.Auditing || !awaited, // oracle O4 demands that it ends
		"Error":    s.Error == "" || c.deadlines.failedAt != 0 || restore != nil || c.process.Scarce(),
		"Adopted": found(func(d *contract.TierDone) bool {
			return s.Adopted == tiermsg.Range{From: d.Audit.Adopted.From, To: d.Audit.Adopted.To}
		}),
		"Expiring":    found(func(d *contract.TierDone) bool { return s.Expiring == d.Audit.Expiring }),
		"UnknownFrom": found(func(d *contract.TierDone) bool { return s.UnknownFrom == d.Audit.UnknownFrom }),
	}
}
