package metadata

import (
	"slices"
	"sort"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
)

// Each Fetch, Vote and BeginQuorumEpoch request reports the end of the sender's metadata log. From that a controller
// learns that its own disk is older than the cluster believes, and the leader learns which voters cannot vote.

// lastFetch is the leader's record of a node's latest fetch.
type lastFetch struct {
	conn      contract.ConnID
	directory record.UUID
	why       evidence.Inability
}

// pointAt returns the end of the last batch that ends at or before an offset.
func (l *Log) pointAt(end record.Offset) evidence.Point {
	at := l.Committed.At()
	if n := sort.Search(len(l.Tail), func(i int) bool { return l.Tail[i].end > end }); n > 0 {
		at = l.Tail[n-1].at
	}
	if at.Offset < 0 {
		return evidence.Point{}
	}
	return evidence.Point{End: at.Offset + 1, Epoch: at.Epoch, Time: at.Timestamp}
}

// committedEnd returns the offset below which this node knows the log to be committed.
func (l *Log) committedEnd() record.Offset {
	return max(l.Point, l.Quorum.HighWatermark(), l.stale.start.committed)
}

// committedOrigin returns the origin of the log, or 0 while a new leader could still replace the first batch.
func (l *Log) committedOrigin() record.UnixMillis {
	if !l.removesCommitted(0) {
		return 0
	}
	return l.stale.lineage.origin()
}

// registration returns the latest registration of a controller in the log, committed or not.
func (l *Log) registration(id record.NodeID) *image.RegisterControllerRecord {
	for i := len(l.Tail) - 1; i >= 0; i-- {
		for _, r := range slices.Backward(l.Tail[i].Records) {
			if c, ok := r.Record.(*image.RegisterControllerRecord); ok && c.ControllerID == id {
				return c
			}
		}
	}
	return l.Committed.Controller(id)
}

// addPosition adds this node's position to a request of the quorum.
func (l *Log) addPosition(call *quorum.Call) {
	var tags *kmsg.Tags
	switch req := call.Body.(type) {
	case *kmsg.FetchRequest:
		tags = &req.UnknownTags
	case *kmsg.VoteRequest:
		tags = &req.UnknownTags
	case *kmsg.BeginQuorumEpochRequest:
		tags = &req.UnknownTags
	}
	if tags == nil || l.reading {
		return
	}
	q := l.Quorum
	p := evidence.Position{Committed: l.pointAt(l.committedEnd()), Last: l.pointAt(q.Ends.Log),
		Abstains:    !l.Config.Controller || q.DiskOutdated() || q.Abstains() && q.KRaftVersion() == 0 || l.Diverged(),
		OtherVoters: slices.ContainsFunc(q.VoterIDs(), func(id record.NodeID) bool { return id != call.To })}
	p.VotedAfterLoss = l.stale.progress == votingAfterLoss
	p.Origin = l.committedOrigin()
	if r := l.registration(call.To); r != nil && evidence.Level(r.Features) > 0 {
		p.Receiver, p.Directory = r.IncarnationID, evidence.Level(r.Features)
	}
	tags.Set(evidence.Tag, p.Append(nil))
}

// noteRegistration remembers a registration of this controller that has reached its log.
func (l *Log) noteRegistration(r image.Record) {
	c, ok := r.(*image.RegisterControllerRecord)
	if s := &l.stale; ok && c.ControllerID == l.Self && !slices.Contains(s.registered, c.IncarnationID) {
		s.registered = append(s.registered, c.IncarnationID)
	}
}

// history describes this node's log for a comparison with a peer's. The result is valid until the log changes.
func (l *Log) history(peerOrigin record.UnixMillis) history {
	q, s := l.Quorum, &l.stale
	committed := l.pointAt(l.committedEnd())
	committed.End = l.committedEnd() // the log may not have been read that far
	return history{start: s.start, lineage: &s.lineage, founding: l.founding(), epoch: q.Epoch(),
		directory: l.logdir.Dirs[contract.MetadataDir].ID, committed: committed, last: l.pointAt(q.Ends.Log),
		controller: l.Config.Controller, onlyVoter: q.Alone(), recovered: s.progress == recovered,
		predatesPeer: s.lineage.beganBefore(peerOrigin)}
}

func (l *Log) founding() founding {
	switch {
	case !l.stale.wroteFirstRecord:
		return inherited
	case !l.stale.hadPeers && l.Quorum.Alone() && l.committedEnd() > 0:
		return ownClusterBegun
	}
	return begunHere
}

// peerHistory relates a peer's position to this node's log. See matchesFingerprint for named.
func (l *Log) peerHistory(peer record.NodeID, epoch record.Epoch, p *evidence.Position, named bool) peerHistory {
	broker, isBroker := l.Committed.Broker(peer)
	known := p.Receiver.IsZero() || l.logdir.RanAs(p.Receiver) || slices.Contains(l.stale.registered, p.Receiver)
	h := peerHistory{Position: *p, epoch: epoch, committedHere: l.presenceOf(p.Committed),
		lastHere: l.presenceOf(p.Last), lostIncarnation: !known, sameVoter: l.matchesFingerprint(p.Directory, named),
		wasMember: isBroker && record.Offset(broker.Epoch) < p.Committed.End}
	if own := l.committedOrigin(); own != 0 && p.Origin != 0 && own != p.Origin { // the logs share no batch
		if h.lastHere = overwritten; p.Committed.End > 0 {
			h.committedHere = overwritten
		}
	}
	return h
}

func (l *Log) presenceOf(p evidence.Point) presence {
	switch q := l.Quorum; {
	case p.End <= 0 || q.Holds(p.End, p.Epoch) && !l.stale.lineage.excludes(p):
		return present
	case p.Epoch == q.Epoch() || p.End > q.Start && q.Epochs.At(p.End-1) == p.Epoch:
		return overwritten
	}
	return absent
}

// matchesFingerprint reports whether the quorum identifies this node's disk as the directory with the given
// fingerprint. A dynamic quorum distinguishes disks, unless this process has begun the log. named is true if a peer
// addresses this voter by its directory: the quorum is then dynamic, even if this node's log does not show that yet.
func (l *Log) matchesFingerprint(directory int16, named bool) bool {
	anyDisk := l.stale.wroteFirstRecord || l.Config.Quorum.Static && l.Quorum.KRaftVersion() == 0 && !named
	return anyDisk || directory == l.fingerprint()
}

func (l *Log) fingerprint() int16 {
	return evidence.Fingerprint(l.logdir.Dirs[contract.MetadataDir].ID)
}

// mayBeRestored reports whether this voter must deny a vote while it is still reading its log: an
// earlier process had not caught up yet, or the candidate knows an incarnation that the directory's
// history lacks. Once the log is read, Loaded and onVoterPosition decide.
func (l *Log) mayBeRestored(req *kmsg.VoteRequest) bool {
	s := &l.stale
	if l.reading && !s.consent.has(toVote) && s.awaitsCatchUp() {
		return true
	}
	p, ok := evidence.PositionIn(&req.UnknownTags)
	return l.reading && ok && !p.Receiver.IsZero() && l.matchesFingerprint(p.Directory, false) &&
		!l.logdir.RanAs(p.Receiver)
}

// checkOwnRegistration makes this controller abstain if its log last registered it with an incarnation
// that never ran on its disk. It has then copied that record after a restore or a wipe, and may still
// lack later records that it had confirmed. No peer can prove that, because the log names the incarnation.
func (l *Log) checkOwnRegistration() {
	if l.reading || l.HasCaughtUp() || l.Stop != env.Serving || !l.Config.Controller || l.Quorum.Alone() {
		return
	}
	r := l.registration(l.Self)
	if r == nil || evidence.Level(r.Features) == 0 || l.logdir.RanAs(r.IncarnationID) ||
		l.logdir.CaughtUpWith() == r.IncarnationID {
		return
	}
	directory := evidence.Level(r.Features)
	// An operator has moved the log into a new metadata.log.dir, which has no history yet.
	moved := l.stale.start.noHistory && l.stale.start.end.End > 0 && directory != l.fingerprint()
	if !moved && l.matchesFingerprint(directory, false) {
		l.act(l.Self, l.Quorum.Epoch(), finding{verdict: behind})
	}
}

// rememberCatchUp keeps checkOwnRegistration from making this controller abstain again, if it restarts before its new
// registration is in the log. A quorum that needs its vote could then elect no leader to catch up with.
func (l *Log) rememberCatchUp() {
	if r := l.registration(l.Self); r != nil && !l.logdir.RanAs(r.IncarnationID) {
		l.logdir.SetCaughtUpWith(r.IncarnationID)
	}
}

// onPeerPosition checks the log position in the request of a candidate or a new leader of this cluster.
func (l *Log) onPeerPosition(body kmsg.Request) {
	ours := func(cluster *string) bool { return cluster != nil && *cluster == l.ClusterID }
	switch req := body.(type) {
	case *kmsg.VoteRequest:
		if l.checkOwnRegistration(); ours(req.ClusterID) && req.VoterID == int32(l.Self) && len(req.Topics) == 1 &&
			len(req.Topics[0].Partitions) == 1 {
			p := &req.Topics[0].Partitions[0]
			l.onVoterPosition(record.NodeID(p.CandidateID), record.Epoch(p.CandidateEpoch), p.VoterDirectoryID,
				&req.UnknownTags)
		}
	case *kmsg.BeginQuorumEpochRequest:
		if ours(req.ClusterID) && req.VoterID == int32(l.Self) && len(req.Topics) == 1 &&
			len(req.Topics[0].Partitions) == 1 {
			p := &req.Topics[0].Partitions[0]
			l.onVoterPosition(record.NodeID(p.LeaderID), record.Epoch(p.LeaderEpoch), p.VoterDirectoryID,
				&req.UnknownTags)
		}
	}
}

func (l *Log) onVoterPosition(from record.NodeID, epoch record.Epoch, directory record.UUID, tags *kmsg.Tags) {
	p, ok := evidence.PositionIn(tags)
	if !ok || l.reading || l.Stop != env.Serving {
		return
	}
	l.stale.voterCommitted, l.stale.voterOrigin = p.Committed, p.Origin
	own, theirs := l.history(p.Origin), l.peerHistory(from, epoch, &p, !directory.IsZero())
	if l.act(from, epoch, own.compareOrigins(&theirs, l.Quorum.Active())...) != proceed {
		return
	}
	if l.Quorum.Role() == quorum.Leader {
		l.checkPeerConflict(from, epoch, &p)
	} else {
		l.act(from, epoch, own.compareAsVoter(&theirs)...)
	}
}

// onFetchPosition checks the log position in a fetch. It returns true if the fetcher has committed records that this
// leader lacks.
func (l *Log) onFetchPosition(r *contract.Request, asked quorum.Asked) (conflict bool) {
	if l.Quorum.Role() != quorum.Leader {
		return false
	}
	p, ok := evidence.ParsePosition(r.Fetch.Position)
	if slices.Contains(l.Quorum.VoterIDs(), asked.Replica) {
		link := lastFetch{conn: r.Conn, directory: asked.Directory}
		if ok && p.Abstains {
			link.why = evidence.Abstaining
		}
		if l.links == nil {
			l.links = map[record.NodeID]lastFetch{}
		}
		if l.links[asked.Replica] = link; ok && p.VotedAfterLoss {
			l.pauseDeletions()
		}
	}
	return ok && l.checkPeerConflict(asked.Replica, asked.Epoch, &p)
}

// ConnectionClosed records that a voter which fetched on a connection is gone.
func (l *Log) ConnectionClosed(conn contract.ConnID) {
	for id, link := range l.links { // any order: the entries are independent
		if link.conn == conn {
			link.why = evidence.Disconnected
			l.links[id] = link
		}
	}
}

// Inability returns, on the leader, the reason why a voter cannot vote.
func (l *Log) Inability(voter quorum.Key) evidence.Inability {
	link, ok := l.links[voter.ID]
	if ok && !voter.Directory.IsZero() && !link.directory.IsZero() && link.directory != voter.Directory {
		return evidence.Abstaining // the node runs with another disk
	}
	return link.why
}

// HasCaughtUp reports whether this node has, since its start, led the quorum or had all that its leader had committed.
func (l *Log) HasCaughtUp() bool { return l.stale.progress >= caughtUp }

// OwesVote reports whether the operator counts on this node as a voter although it cannot vote, or
// has not caught up since its start. Until a controller has caught up, it does not know whether the voter set has it.
func (l *Log) OwesVote() bool {
	q := l.Quorum
	return q != nil && (l.Config.Controller && (!l.HasCaughtUp() || l.registrationProvesRestore()) ||
		q.ShouldVote() && !q.Votes())
}

// registrationProvesRestore reports whether this controller's committed registration names a process that its disk
// does not list. After a restart, the controller would abstain again.
func (l *Log) registrationProvesRestore() bool {
	r := l.Committed.Controller(l.Self)
	return r != nil && evidence.Level(r.Features) > 0 && !l.logdir.RanAs(r.IncarnationID)
}
