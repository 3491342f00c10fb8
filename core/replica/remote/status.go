package remote

import (
	"cmp"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/tier/tiermsg"
)

// Counters counts a topic's jobs since the broker started. One request is one segment, chunk or job.
type Counters struct {
	CopyBytes, CopyRequests, CopyErrors    int64
	FetchBytes, FetchRequests, FetchErrors int64
	DeleteRequests, DeleteErrors           int64
	BuildStateRequests, BuildStateErrors   int64 // for replicas that restart at the tier end
}

// TopicStats holds the metrics of one topic on this broker. The gauges cover the partitions that the broker leads.
type TopicStats struct {
	Topic string
	Counters
	CopyLagBytes, CopyLagSegments int64
	StoredBytes, BorrowedBytes    int64
	DamagedOffsets                int64
}

func (h *Host) updateCounters(r *runningJob, done *contract.TierDone) {
	if r.part == nil {
		return
	}
	c := h.counters[r.stream.Topic]
	if c == nil {
		c = &Counters{}
		h.counters[r.stream.Topic] = c
	}
	var failed int64
	if done.Failure != contract.TierOK {
		failed = 1
	}
	switch r.kind {
	case contract.TierUpload:
		c.CopyBytes, c.CopyRequests, c.CopyErrors = c.CopyBytes+done.Bytes, c.CopyRequests+r.ranges, c.CopyErrors+failed
	case contract.TierRead:
		c.FetchBytes += done.Chunk.Bytes
		c.FetchRequests, c.FetchErrors = c.FetchRequests+1, c.FetchErrors+failed
	case contract.TierPurge:
		c.DeleteRequests, c.DeleteErrors = c.DeleteRequests+1, c.DeleteErrors+failed
	case contract.TierLoadState:
		c.BuildStateRequests, c.BuildStateErrors = c.BuildStateRequests+1, c.BuildStateErrors+failed
	}
}

// Topics returns the metrics of the topics that use the store, sorted by name.
func (h *Host) Topics() (list []TopicStats) {
	var last record.UUID
	for _, id := range replica.SortedIDs(h.parts) {
		rep := h.parts[id].rep
		if len(list) == 0 || id.Topic != last {
			list, last = append(list, TopicStats{Topic: rep.Topic}), id.Topic
			if c := h.counters[id.Topic]; c != nil {
				list[len(list)-1].Counters = *c
			}
		}
		if t := &list[len(list)-1]; rep.Leading() {
			if closed, _, segments := pendingUploadBytes(rep); uploadsEnabled(rep) {
				t.CopyLagBytes, t.CopyLagSegments = t.CopyLagBytes+closed, t.CopyLagSegments+int64(segments)
			}
			t.StoredBytes, t.BorrowedBytes = t.StoredBytes+rep.Pointer.Bytes, t.BorrowedBytes+rep.Pointer.Borrowed
			t.DamagedOffsets += rep.Pointer.Damaged
		}
	}
	slices.SortStableFunc(list, func(a, b TopicStats) int { return strings.Compare(a.Topic, b.Topic) })
	return list
}

// CacheBytes returns the size of the read cache.
func (h *Host) CacheBytes() int64 { return h.reads.cache.Bytes() }

// Manage performs the action of a request, except CreatePoint, and adds the status to the response.
func (h *Host) Manage(req *tiermsg.ManageTierRequest, resp *tiermsg.ManageTierResponse) {
	o, leads := &h.owner, h.Coordinator() == h.Self
	switch {
	case req.Action == tiermsg.Claim:
		h.beginClaim(req.Options, false)
	case req.Action == tiermsg.Compare && leads:
		h.beginClaim(req.Options, true)
	case req.Action.Verifies() && leads:
		h.verifyPoint(req.ReadData)
	}
	named := map[string]bool{}
	for _, topic := range req.Topics {
		named[topic] = true
	}
	for _, id := range replica.SortedIDs(h.parts) {
		p := h.parts[id]
		rep := p.rep
		if !req.AllTopics && !named[rep.Topic] || !rep.Stored() && !rep.Pointer.InUse() && !rep.Restoring ||
			!rep.Leading() {
			continue
		}
		if !rep.Restoring {
			h.managePartition(p, req)
		}
		resp.Partitions = append(resp.Partitions, h.statusOf(p, req.Compared))
	}
	slices.SortFunc(resp.Partitions, func(a, b tiermsg.PartitionStatus) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	resp.URL, resp.Store, resp.Coordinator = h.Config.Tier.URL, h.Committed.TierStore().ID, h.Coordinator()
	resp.StoreError, resp.Conflict, resp.Claiming = o.problem, o.state.conflicts(), o.claim.stage != unclaimed
	if resp.Failures = h.Failures(); o.problem == "" && len(resp.Failures) > 0 {
		resp.StoreError, resp.FailingMs = resp.Failures[0].Reason, resp.Failures[0].Ms
	}
	resp.Survey, resp.Checking = o.claim.survey, h.scrubs.point.urgent && h.Committed.Backup().Newest.Number != 0
	resp.Reviews, resp.Stalled = true, h.stalled()
	resp.Keys, resp.KeysMs = h.keyUses(), h.NowMs()-h.scrubs.countedAt
}

func (h *Host) managePartition(p *partitionState, req *tiermsg.ManageTierRequest) {
	switch lead := &p.lead; {
	case req.Action.Verifies():
		lead.audit, lead.deleteUnknown = true, req.Permits(tiermsg.DeleteKept)
		if req.ReadData {
			h.beginPass(p, true)
		}
		if req.Permits(tiermsg.AcceptCorruption) && !req.AllTopics {
			lead.acceptedLoss = acceptableLoss(p.rep)
		}
	case req.Action == tiermsg.Compare:
		lead.dryRunRequest = &contract.Review{Scope: scopeOf(req.Options), DryRun: true}
	default:
		return
	}
	h.scrubs.retry = backoff{}
	for _, b := range []*backoff{&p.retry, &p.lead.deleting, &p.lead.auditRetry, &p.confirmation.retry} {
		*b = backoff{}
	}
	h.queue(p)
}

// Blocked reports whether the broker has stopped writing, and whether that is because the store lacks the cluster's
// objects or cannot be decrypted.
func (h *Host) Blocked() (blocked, isUnusable bool) {
	return h.owner.state.blocked(), h.owner.state == unusable
}

func (h *Host) statusOf(p *partitionState, compared bool) tiermsg.PartitionStatus {
	rep, pointer := p.rep, &p.rep.Pointer
	s := tiermsg.PartitionStatus{Topic: rep.Topic, Partition: rep.ID.Partition,
		Tiered:   pointer.Tiered || rep.Tiering.On,
		LogStart: rep.LogStart(), LocalStart: rep.Start, TierEnd: pointer.End, LogEnd: rep.Ends.Log,
		LocalBytes: rep.Bytes(), StoredBytes: pointer.Bytes, BorrowedBytes: pointer.Borrowed, CopyBytes: rep.Bytes(),
		Auditing:       h.verifying(p) || rep.Extending,
		DamagedOffsets: pointer.Damaged, Error: p.problem, Restoring: rep.Restoring, Restored: h.restored(rep)}
	closed, all, _ := pendingUploadBytes(rep)
	if uploadsEnabled(rep) {
		s.PendingBytes = closed
	}
	if pointer.Tiered && h.NodeConfig().Tier.FollowFromTierEnd {
		s.CopyBytes = all
	}
	if f := p.failures.of(contract.TierAudit); f != nil && s.Error == "" {
		s.Error = f.reason
	}
	if !compared && (p.awaitingOwnerCheck || p.lead.scrub.urgent) {
		s.Error = cmp.Or(h.owner.problem, s.Error, h.gate.failure)
	} else if p.waiting {
		s.Error = cmp.Or(s.Error, h.gate.failure)
	}
	describeFindings(p, &s, compared)
	return s
}
