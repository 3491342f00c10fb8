package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// A broker that starts after a crash may have an earlier snapshot of its disk. So an eligible replica
// on it is elected only after its log was compared with those of its witnesses, and the most complete
// log leads. Brokers report their logs in heartbeats. See decision 36.

// witnessWaitMs is how long an election waits for the remaining witnesses once a majority has
// reported. A node that does not return from a power loss must not keep partitions offline.
const witnessWaitMs = 10_000

// heardReport is a broker's latest report of a replica.
type heardReport struct {
	evidence.Report
	since int64 // monotonic time of the first report in this leader epoch
}

// reports are the replicas that one incarnation of a broker reported in its latest heartbeat.
type reports struct {
	epoch int64 // broker epoch
	of    map[stream.ID]*heardReport
}

// takeReports stores the reports of a heartbeat and returns them. A broker that wants to stay fenced
// has not looked at all its replicas yet.
func (s *State) takeReports(img *image.Image, b *image.Broker, req *kmsg.BrokerHeartbeatRequest) []evidence.Report {
	v := s.Sessions
	list, ok := evidence.Reports(req)
	if !ok || req.WantFence || evidence.Level(b.Features) == 0 {
		delete(v.reports, b.ID)
		return nil
	}
	before, now := v.reports[b.ID], reports{epoch: b.Epoch}
	if len(list) > 0 {
		now.of = make(map[stream.ID]*heardReport, len(list))
	}
	for _, r := range list {
		// A replica of a tiered partition reports where its local segments begin, which does not indicate deleted
		// records. The pointer has the log start of all replicas.
		if pointer := img.TierPointer(r.ID.Topic, r.ID.Partition); pointer.Tiered {
			r.Start = pointer.LogStart
		}
		heard := &heardReport{r, s.Now}
		if old := before.of[r.ID]; old != nil && before.epoch == b.Epoch && old.LeaderEpoch == r.LeaderEpoch {
			heard.since = old.since
		}
		now.of[r.ID] = heard
	}
	v.reports[b.ID] = now
	return list
}

// reportOf returns a broker's report of a partition, or nil. heard is false if this controller has
// no heartbeat of that incarnation.
func (e *election) reportOf(d *draft, id record.NodeID) (r *heardReport, heard bool) {
	b, ok := e.img.Broker(id)
	if !ok || e.sessions == nil {
		return nil, false
	}
	if all, ok := e.sessions.reports[id]; ok && all.epoch == b.Epoch {
		return all.of[d.id], true
	}
	return nil, false
}

// logOf returns the report of a log that is at rest in the partition's current epoch, or nil.
func (e *election) logOf(d *draft, id record.NodeID) *heardReport {
	r, _ := e.reportOf(d, id)
	if r == nil || r.LeaderEpoch != d.p.LeaderEpoch || d.p.Leader != record.NoNode {
		return nil
	}
	if b, _ := e.img.Broker(id); !active(b) {
		return nil
	}
	return r
}

// unverified reports whether an eligible replica must be compared with its witnesses before it leads.
func (e *election) unverified(d *draft, id record.NodeID) bool {
	if len(d.isr) > 0 && d.p.Leader != record.NoNode {
		return false // a leader has seen the members of its ISR catch up
	}
	r, heard := e.reportOf(d, id)
	if len(d.replicas) == 1 { // it has no witnesses
		return r != nil && r.LastEpoch() > d.p.LeaderEpoch
	}
	if b, ok := e.img.Broker(id); ok && !heard {
		// After a clean shutdown, a partition directory may have been restored. If the partition has a leader, the
		// broker reports that replica as lost before it is unfenced. Otherwise only its heartbeats reveal the restore.
		level := evidence.Level(b.Features)
		return level == evidence.Unverified || level != 0 && d.p.Leader == record.NoNode
	}
	return r != nil && r.Unverified
}

// witnessed reports whether enough witnesses of an unverified replica have reported their logs: all
// of them, or a majority for witnessWaitMs. Where unclean elections are enabled, no majority is needed.
func (e *election) witnessed(d *draft, r *heardReport, unclean bool) bool {
	present, missing, since := 1, 0, r.since
	for _, id := range common(r.Witnesses, d.replicas) {
		b, registered := e.img.Broker(id)
		switch w := e.logOf(d, id); {
		case w != nil:
			present, since = present+1, max(since, w.since)
		case !registered || active(b) && evidence.Level(b.Features) == 0: // it will never report
		default:
			missing++
		}
	}
	return missing == 0 || (present > missing || unclean) && e.now-since >= witnessWaitMs*1_000_000
}

// verified returns the replica that leads in place of unverified candidates, or NoNode if the
// election must wait. It is a candidate, or a replica whose log extends or supersedes the best
// candidate's.
func (e *election) verified(d *draft, candidates []record.NodeID, unclean bool) record.NodeID {
	best, ready := record.NoNode, false
	for _, id := range candidates {
		r := e.logOf(d, id)
		if r == nil {
			continue
		}
		if r.LastEpoch() > d.p.LeaderEpoch {
			return record.NoNode // corrections has to raise the epoch first
		}
		ready = ready || e.witnessed(d, r, unclean)
		if best == record.NoNode || r.Ahead(&e.logOf(d, best).Report) {
			best = id
		}
	}
	if !ready {
		return record.NoNode
	}
	witnesses := e.logOf(d, best).Witnesses
	if candidate := best; !slices.Contains(d.p.Unflushed, candidate) {
		best = e.bestRival(d, candidate, witnesses, func(r, other *evidence.Report) bool {
			// A role from beyond the metadata belongs to a history that the cluster has lost.
			return r.Replaces(other) || r.Standing.Matched <= d.p.LeaderEpoch && r.Supersedes(other)
		})
	}
	best = e.bestRival(d, best, witnesses, (*evidence.Report).Replaces)
	if other := e.mostComplete(d); e.logOf(d, best).Shortened && other != record.NoNode && !e.logOf(d, other).Damaged {
		// The other log has records where this one has lost its own, but does not know that they are
		// committed. Under this leader it could truncate their only copy, so the operator must decide.
		if unclean {
			return other
		}
		return record.NoNode
	}
	return best
}

// bestRival returns the best replica whose log can lead in place of a candidate's, or else the candidate.
//
// A log that starts earlier would make deleted records readable again. That does not rule out a witness, which may have
// the only copy of acknowledged records. A witness was in sync, so a confirmed deletion has waited for it.
func (e *election) bestRival(d *draft, candidate record.NodeID, witnesses []record.NodeID,
	can func(r, other *evidence.Report) bool) record.NodeID {
	best, other := candidate, &e.logOf(d, candidate).Report
	for _, id := range d.replicas {
		r := e.logOf(d, id)
		if r == nil || r.Damaged || !e.serves(d, id) {
			continue
		}
		rival := r.Report
		if slices.Contains(witnesses, id) {
			rival.Start = max(rival.Start, other.Start)
		}
		if can(&rival, other) && (best == candidate || r.Outranks(&e.logOf(d, best).Report)) {
			best = id
		}
	}
	return best
}

// mostComplete returns the serving replica that has reported the most complete log, or NoNode. Of equal logs, it
// prefers an intact one.
func (e *election) mostComplete(d *draft) record.NodeID {
	best := record.NoNode
	for _, id := range d.replicas {
		r := e.logOf(d, id)
		if r == nil || !e.serves(d, id) {
			continue
		}
		if b := e.logOf(d, best); b == nil || r.MoreComplete(&b.Report) ||
			b.Damaged && !r.Damaged && !b.MoreComplete(&r.Report) {
			best = id
		}
	}
	return best
}

// recreate lets a replica whose directory is gone start again, empty. It is the last resort of an
// unclean election that the operator has requested.
func (e *election) recreate(d *draft) {
	if slices.ContainsFunc(d.replicas, func(id record.NodeID) bool { return e.serves(d, id) }) {
		return
	}
	for i, id := range d.replicas {
		if r := e.logOf(d, id); r != nil && r.Gone && i < len(d.dirs) {
			d.dirs = slices.Clone(d.dirs)
			d.dirs[i] = image.DirUnassigned
			return
		}
	}
}

// reviewed returns the records that elect leaders for reported partitions whose witnesses have reported.
func (e *election) reviewed(list []evidence.Report) (records []image.Record) {
	for i := range list {
		if t, p := e.partition(list[i].ID); p != nil && p.Leader == record.NoNode {
			if c := e.change(t, int(list[i].ID.Partition), ask{}); c != nil {
				records = append(records, c)
			}
		}
	}
	return records
}

// corrections returns the records that must precede an election of the reported partitions. The
// reports are compared in view, where the reporting broker is unfenced.
func (e *election) corrections(view *election, from record.NodeID, list []evidence.Report) (records []image.Record) {
	for i := range list {
		r := &list[i]
		t, p := e.partition(r.ID)
		if p == nil {
			continue
		}
		d := &draft{id: r.ID, p: p}
		if id := view.provenStale(d, from, r); id != record.NoNode {
			if c := e.disqualify(t, int(r.ID.Partition), id); c != nil {
				records = append(records, c)
			}
			continue
		}
		// The metadata is older than the log. The next leader epoch must be above all that the log has.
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

// provenStale returns an electable replica that the reports show to be stale, or NoNode: its broker reports that, or a
// witness knows records to be committed that it lacks.
func (e *election) provenStale(d *draft, from record.NodeID, r *evidence.Report) record.NodeID {
	// A directory that is gone may only be unmounted. Its replica stays eligible until another one leads.
	led := d.p.Leader != record.NoNode
	if r.Stale && !led && electable(d.p, from) || (r.Stale || r.Gone) && led && slices.Contains(d.p.Elr, from) {
		return from
	}
	// A leader that has restarted at the tier end has its high watermark there before its followers do.
	var stored record.Offset
	if pointer := e.img.TierPointer(d.id.Topic, d.id.Partition); pointer.Tiered {
		stored = pointer.End
	}
	for _, id := range slices.Concat(d.p.Isr, d.p.Elr) {
		candidate := e.logOf(d, id)
		if candidate == nil || !candidate.Unverified || candidate.Relaxed || slices.Contains(d.p.Unflushed, id) {
			continue
		}
		for _, witness := range candidate.Witnesses {
			if w := e.logOf(d, witness); w != nil && w.HighWatermark > max(candidate.End, stored) &&
				w.Ahead(&candidate.Report) {
				return id
			}
		}
	}
	return record.NoNode
}

// partition looks up a reported partition. It returns nil if the image has none.
func (e *election) partition(id stream.ID) (*image.Topic, *image.Partition) {
	t, ok := e.img.TopicByID(id.Topic)
	if !ok || id.Partition < 0 || int(id.Partition) >= len(t.Partitions) {
		return nil, nil
	}
	return t, t.Partitions[id.Partition]
}
