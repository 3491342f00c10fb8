package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// A broker that starts after a crash may be running on an earlier snapshot of its disk. Its replicas are therefore
// "unverified", even if they are eligible to lead. Before the controller elects such a replica, it compares the
// replica's log with the logs of its witnesses, which are the other replicas that were in sync with it. The replica
// with the most complete log becomes the leader. Brokers report the state of their logs in heartbeats. See design
// record 36.

// witnessWaitMs is how long an election waits for the remaining witnesses once a majority has
// reported. A node that does not return from a power loss must not keep partitions offline.
const witnessWaitMs = 10_000

// receivedReport is the latest report about one replica that the controller has received from a broker.
type receivedReport struct {
	evidence.Report
	since int64 // monotonic time of the first report in this leader epoch
}

// brokerReports holds the replica reports from the latest heartbeat of one broker process.
type brokerReports struct {
	epoch int64 // broker epoch
	of    map[stream.ID]*receivedReport
}

// storeReports stores the replica reports of a heartbeat and returns them. It ignores the reports of a broker that asks
// to stay fenced, because that broker has not inspected all of its replicas yet.
func (s *State) storeReports(img *image.Image, b *image.Broker, req *kmsg.BrokerHeartbeatRequest) []evidence.Report {
	v := s.Sessions
	list, ok := evidence.Reports(req)
	if !ok || req.WantFence || evidence.Level(b.Features) == 0 {
		delete(v.reports, b.ID)
		return nil
	}
	before, now := v.reports[b.ID], brokerReports{epoch: b.Epoch}
	if len(list) > 0 {
		now.of = make(map[stream.ID]*receivedReport, len(list))
	}
	for _, r := range list {
		// A replica of a tiered partition reports the offset at which its local segments begin. Earlier records may
		// still be in the object store, so use the log start offset from the tier pointer, which is the same for all
		// replicas.
		if pointer := img.TierPointer(r.ID.Topic, r.ID.Partition); pointer.Tiered {
			r.Start = pointer.LogStart
		}
		received := &receivedReport{r, s.Now}
		if old := before.of[r.ID]; old != nil && before.epoch == b.Epoch && old.LeaderEpoch == r.LeaderEpoch {
			received.since = old.since
		}
		now.of[r.ID] = received
	}
	v.reports[b.ID] = now
	return list
}

// reportOf returns a broker's report about its replica of a partition, or nil. The result received is false if this
// controller has not received any reports from the broker's current process.
func (e *election) reportOf(d *draft, id record.NodeID) (r *receivedReport, received bool) {
	b, ok := e.img.Broker(id)
	if !ok || e.sessions == nil {
		return nil, false
	}
	if all, ok := e.sessions.reports[id]; ok && all.epoch == b.Epoch {
		return all.of[d.id], true
	}
	return nil, false
}

// offlineLogReport returns the report about a replica if the replica's log cannot change: the partition has no leader,
// and the report is from the current leader epoch. Otherwise, or if the broker is not active, it returns nil.
func (e *election) offlineLogReport(d *draft, id record.NodeID) *receivedReport {
	r, _ := e.reportOf(d, id)
	if r == nil || r.LeaderEpoch != d.p.LeaderEpoch || d.p.Leader != record.NoNode {
		return nil
	}
	if b, _ := e.img.Broker(id); !active(b) {
		return nil
	}
	return r
}

// needsVerification reports whether the log of an eligible replica must be compared with the logs of its witnesses
// before the replica can become the leader.
func (e *election) needsVerification(d *draft, id record.NodeID) bool {
	if len(d.isr) > 0 && d.p.Leader != record.NoNode {
		return false // the leader has already checked that the members of its ISR are caught up
	}
	r, received := e.reportOf(d, id)
	if len(d.replicas) == 1 { // a sole replica has no witnesses
		return r != nil && r.LastEpoch() > d.p.LeaderEpoch
	}
	if b, ok := e.img.Broker(id); ok && !received {
		// After a clean shutdown, a partition directory may have been restored. If the partition has a leader, the
		// broker reports that replica as lost before it is unfenced. Otherwise only its heartbeats reveal the restore.
		level := evidence.Level(b.Features)
		return level == evidence.Unverified || level != 0 && d.p.Leader == record.NoNode
	}
	return r != nil && r.Unverified
}

// enoughWitnessesReported reports whether the election of an unverified replica can proceed. It can if all witnesses
// have reported their logs, or if a majority reported at least witnessWaitMs ago. If unclean elections are enabled, the
// election proceeds after that delay even without a majority.
func (e *election) enoughWitnessesReported(d *draft, r *receivedReport, unclean bool) bool {
	present, missing, since := 1, 0, r.since
	for _, id := range common(r.Witnesses, d.replicas) {
		b, registered := e.img.Broker(id)
		switch w := e.offlineLogReport(d, id); {
		case w != nil:
			present, since = present+1, max(since, w.since)
		case !registered || active(b) && evidence.Level(b.Features) == 0: // this witness will never report
		default:
			missing++
		}
	}
	return missing == 0 || (present > missing || unclean) && e.now-since >= witnessWaitMs*1_000_000
}

// chooseVerifiedLeader returns the leader of a partition whose candidates are unverified, or NoNode if the election
// must wait. The result is either the best candidate, or another replica whose log extends or supersedes the log of
// that candidate.
func (e *election) chooseVerifiedLeader(d *draft, candidates []record.NodeID, unclean bool) record.NodeID {
	best, ready := record.NoNode, false
	for _, id := range candidates {
		r := e.offlineLogReport(d, id)
		if r == nil {
			continue
		}
		if r.LastEpoch() > d.p.LeaderEpoch {
			return record.NoNode // epochAndStaleCorrections must raise the leader epoch first
		}
		ready = ready || e.enoughWitnessesReported(d, r, unclean)
		if best == record.NoNode || r.Ahead(&e.offlineLogReport(d, best).Report) {
			best = id
		}
	}
	if !ready {
		return record.NoNode
	}
	witnesses := e.offlineLogReport(d, best).Witnesses
	if candidate := best; !slices.Contains(d.p.Unflushed, candidate) {
		best = e.bestAlternative(d, candidate, witnesses, func(r, other *evidence.Report) bool {
			// Ignore a matched epoch that is later than the leader epoch in the metadata. It was recorded under
			// metadata that the cluster has since lost.
			return r.Replaces(other) || r.Standing.Matched <= d.p.LeaderEpoch && r.Supersedes(other)
		})
	}
	pointer := e.img.TierPointer(d.id.Topic, d.id.Partition)
	best = e.bestAlternative(d, best, witnesses, func(r, other *evidence.Report) bool {
		// A log that ends below the tier end restarts there. Its epochs may be too old to compare, and do not matter.
		return r.Replaces(other) || pointer.Tiered && other.End < pointer.End && r.End > pointer.End && r.Ahead(other)
	})
	if other := e.mostComplete(d); e.offlineLogReport(d, best).Shortened && other != record.NoNode &&
		!e.offlineLogReport(d, other).Damaged {
		// The best replica has lost the end of its log. The other replica has records at those offsets, but its high
		// watermark does not show them as committed. If the best replica became the leader, the other replica could
		// truncate the only copy of those records, so the operator must decide.
		if unclean {
			return other
		}
		return record.NoNode
	}
	return best
}

// unlessEpochIsAhead returns a chosen leader, or NoNode if its log has a later epoch than the metadata. That leader
// would append batches with a lower epoch, so epochAndStaleCorrections must raise the leader epoch first. If the
// metadata may be older than the log, a new controller waits for the broker's first heartbeat, which has the epochs.
func (e *election) unlessEpochIsAhead(d *draft, leader record.NodeID) record.NodeID {
	r, received := e.reportOf(d, leader)
	if r != nil && r.LastEpoch() > d.p.LeaderEpoch || !received && e.mayHaveNewerLogs(leader) {
		return record.NoNode
	}
	return leader
}

// mayHaveNewerLogs reports whether a broker reports its logs, and whether they may be newer than the metadata.
func (e *election) mayHaveNewerLogs(id record.NodeID) bool {
	b, ok := e.img.Broker(id)
	if !ok || evidence.Level(b.Features) == 0 {
		return false
	}
	paused, _ := e.img.ConfigValue(image.ResourceBroker, "", config.DeletionPausedKey)
	return paused == "true" ||
		slices.ContainsFunc(b.Features, func(f image.FeatureRange) bool { return f.Name == evidence.MetadataLost })
}

// bestAlternative returns the best replica that can lead instead of the candidate, or the candidate if there is none. A
// replica with an earlier log start offset is normally excluded, because it would make deleted records readable again.
// A witness is not excluded for that reason, because it may have the only copy of acknowledged records. The witness was
// in sync, so it has applied every deletion that was confirmed to a client.
func (e *election) bestAlternative(d *draft, candidate record.NodeID, witnesses []record.NodeID,
	canReplace func(r, other *evidence.Report) bool) record.NodeID {
	best, other := candidate, &e.offlineLogReport(d, candidate).Report
	for _, id := range d.replicas {
		r := e.offlineLogReport(d, id)
		if r == nil || r.Damaged || !e.serves(d, id) {
			continue
		}
		alternative := r.Report
		if slices.Contains(witnesses, id) {
			alternative.Start = max(alternative.Start, other.Start)
		}
		if canReplace(&alternative, other) && (best == candidate || r.Outranks(&e.offlineLogReport(d, best).Report)) {
			best = id
		}
	}
	return best
}

// mostComplete returns the available replica that has reported the most complete log, or NoNode. It ignores a log that
// has diverged from one that followed a later leader. If two logs are equally complete, it prefers one that is not
// damaged.
func (e *election) mostComplete(d *draft) record.NodeID {
	var ids []record.NodeID
	var logs []evidence.Report
	for _, id := range d.replicas {
		if r := e.offlineLogReport(d, id); r != nil && e.serves(d, id) {
			ids, logs = append(ids, id), append(logs, r.Report)
			if r.Standing.Matched > d.p.LeaderEpoch { // it was recorded under metadata that the cluster has since lost
				logs[len(logs)-1].Standing = evidence.Standing{}
			}
		}
	}
	if best := evidence.BestAfterLoss(logs); best >= 0 {
		return ids[best]
	}
	return record.NoNode
}

// recreateMissingReplica lets a replica whose directory is missing start again with an empty log. It is the last resort
// of an unclean election that the operator has requested.
func (e *election) recreateMissingReplica(d *draft) {
	if slices.ContainsFunc(d.replicas, func(id record.NodeID) bool { return e.serves(d, id) }) {
		return
	}
	for i, id := range d.replicas {
		if r := e.offlineLogReport(d, id); r != nil && r.Gone && i < len(d.dirs) {
			d.dirs = slices.Clone(d.dirs)
			d.dirs[i] = image.DirUnassigned
			d.recreated = true
			return
		}
	}
}

// electReported tries to elect a leader for each reported partition that has none, and returns the resulting records.
func (e *election) electReported(list []evidence.Report) (records []image.Record) {
	for i := range list {
		if t, p := e.partition(list[i].ID); p != nil && p.Leader == record.NoNode {
			if c := e.change(t, int(list[i].ID.Partition), ask{}); c != nil {
				records = append(records, c)
			}
		}
	}
	return records
}

// epochAndStaleCorrections returns the records that must be written before the reported partitions can elect a leader.
// These records disqualify stale replicas and raise outdated leader epochs. The argument view is a version of the
// election state in which the reporting broker is unfenced, and is used to compare the reports.
func (e *election) epochAndStaleCorrections(
	view *election, from record.NodeID, list []evidence.Report,
) (records []image.Record) {
	for i := range list {
		r := &list[i]
		t, p := e.partition(r.ID)
		if p == nil {
			continue
		}
		d := &draft{id: r.ID, p: p}
		if id := view.findStaleReplica(d, from, r); id != record.NoNode {
			if c := e.disqualify(t, int(r.ID.Partition), id); c != nil {
				records = append(records, c)
			}
			continue
		}
		// If the log has a later epoch than the metadata, raise the leader epoch, so that the next leader's epoch is
		// higher than every epoch in the log.
		if r.LeaderEpoch != p.LeaderEpoch || p.Leader != record.NoNode {
			continue
		}
		for epoch := p.LeaderEpoch; epoch < r.LastEpoch() && len(records) < MaxRecords; epoch++ {
			c := image.NewPartitionChange()
			c.TopicID, c.PartitionID, c.Leader = t.ID, r.ID.Partition, record.NoNode
			records = append(records, c)
		}
	}
	return records
}

// findStaleReplica returns an electable replica that is stale according to the reports, or NoNode. A replica is stale
// if its own broker reports it as stale, or if it lacks records below the high watermark of one of its witnesses.
func (e *election) findStaleReplica(d *draft, from record.NodeID, r *evidence.Report) record.NodeID {
	// A missing directory may only be unmounted, so its replica stays eligible until another replica is the leader.
	hasLeader := d.p.Leader != record.NoNode
	if r.Stale && !hasLeader && electable(d.p, from) ||
		(r.Stale || r.Gone) && hasLeader && slices.Contains(d.p.Elr, from) {
		return from
	}
	// A leader that restarts its log at the end of the tiered data moves its high watermark to that offset before its
	// followers do. A replica is therefore not stale for lacking records that are in the object store.
	var tieredEnd record.Offset
	if pointer := e.img.TierPointer(d.id.Topic, d.id.Partition); pointer.Tiered {
		tieredEnd = pointer.End
	}
	for _, id := range slices.Concat(d.p.Isr, d.p.Elr) {
		candidate := e.offlineLogReport(d, id)
		if candidate == nil || !candidate.Unverified || candidate.Relaxed || slices.Contains(d.p.Unflushed, id) {
			continue
		}
		for _, witness := range candidate.Witnesses {
			if w := e.offlineLogReport(d, witness); w != nil && w.HighWatermark > max(candidate.End, tieredEnd) &&
				w.Ahead(&candidate.Report) {
				return id
			}
		}
	}
	return record.NoNode
}

// partition looks up a reported partition. It returns nil if the metadata image has none.
func (e *election) partition(id stream.ID) (*image.Topic, *image.Partition) {
	t, ok := e.img.TopicByID(id.Topic)
	if !ok || id.Partition < 0 || int(id.Partition) >= len(t.Partitions) {
		return nil, nil
	}
	return t, t.Partitions[id.Partition]
}
