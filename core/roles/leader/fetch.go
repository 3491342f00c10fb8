package leader

import (
	"slices"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/fetch"
	"odradek/core/stream"
	"odradek/core/tier/chunks"
)

// pendingRead is a Fetch or ListOffsets whose answer a Locate job brings.
type pendingRead struct {
	conn        contract.ConnID
	correlation int32
	fetch       *fetching
	list        *listOffsets
	places      []int               // of the job's partitions in the request
	generations []stream.Generation // of the job's streams when it was asked
	chunks      []*chunks.Chunk     // of the job's partitions, up to the last one that is read from the cache
}

// Damage is a place that the disk did not find to be a batch.
type Damage struct {
	Rep  *replica.Replica
	At   record.Offset
	Lost *contract.OffsetRange // nil if the disk has not confirmed the corruption
}

// fetching is a fetch under way.
type fetching struct {
	conn        contract.ConnID
	correlation int32
	at          api.Reached
	*api.FetchRequest
	// An incremental fetch has a session. Its partitions are those of the session that may have
	// something new.
	session *fetch.Session
	epoch   int32         // of session: with another one, the session has gone on without this fetch
	parts   []*fetch.Part // of session, by partition of the request
	ignored bool          // the follower's position in a partition was not accepted when the fetch arrived
}

// OnFetch answers at once, parks, or asks the disk where the bytes lie.
func (l *Leader) OnFetch(r *contract.Request) {
	if r.Fetch.ReplicaID < 0 || !l.delayEarly(r) {
		l.serveFetch(r)
	}
}

func (l *Leader) serveFetch(r *contract.Request) {
	r.Fetch.AnyReplica = anyReplica(r.Fetch, r.Version)
	if specifiesRack(r.Fetch) {
		r.Fetch.Listener = r.Listener
	}
	a, code := l.askedBy(r)
	if code != errcode.None {
		l.Reply(contract.Reply{Conn: r.Conn, Correlation: r.Correlation, Key: api.Fetch,
			Fetch: &api.FetchResponse{Err: code}})
		return
	}
	if r.Fetch.ReplicaID >= 0 {
		l.noteContact(r.Fetch.ReplicaID)
		a.ignored = l.updateFollowerFetchState(r.Fetch)
	}
	l.guardFetch(&a, func() {
		view := l.viewFetch(a.FetchRequest)
		waits := view.bytes < int64(a.MinBytes) && a.MaxWaitMs > 0 || view.downloading && view.bytes == 0
		if !view.now && waits && (len(a.Partitions) > 0 || a.session != nil) && !l.lagsWatermark(&a) {
			l.parkFetch(r, &a, view)
			return
		}
		l.answerFetch(&a, view.located)
	})
}

// fetchView is what a look at all partitions of a fetch finds.
type fetchView struct {
	now     bool  // something must be answered at once: an error, or bytes older than the tail rings
	located bool  // some bytes lie below their tail ring, or must be verified
	bytes   int64 // readable bytes at the tails
	heldMs  int64 // how long the throttle holds some back; 0: it does not

	downloading bool // some bytes are only in the object store
}

func (l *Leader) viewFetch(req *api.FetchRequest) fetchView {
	var v fetchView
	for i := range req.Partitions {
		p := &req.Partitions[i]
		rep, code := l.fetchable(req, p)
		if code != errcode.None || diverges(req, rep, p) {
			v.now = true
			continue
		}
		_, elsewhere := l.preferredReplica(req, rep, p)
		switch wait := l.throttleWait(req, rep, p); {
		case elsewhere:
			v.now = true
		case p.Offset >= readEnd(req, rep):
		case wait > 0:
			v.heldMs = wait
		case p.Offset < rep.Start:
			_, cached := l.chunkFor(rep, p)
			v.now, v.located, v.downloading = v.now || cached, v.located || cached, v.downloading || !cached
		case rep.Ring.Covers(p.Offset):
			v.bytes += rep.Ring.Bytes(p.Offset, readEnd(req, rep))
			v.located = v.located || !l.replica.MaySendUnverified(rep, p.Offset)
		default:
			v.now, v.located = true, true
		}
	}
	return v
}

// fetchable finds the replica that a consumer may read at its offset, or the code with which it is
// refused.
func (l *Leader) fetchable(req *api.FetchRequest, p *api.FetchPartition) (*replica.Replica, errcode.Code) {
	rep, code := l.fetchedReplica(req, p)
	if code != errcode.None {
		return nil, code
	}
	switch epoch := rep.Assigned().LeaderEpoch; {
	case rep.Failed() != errcode.None:
		return rep, rep.Failed()
	case rep.Restoring && req.ReplicaID < 0:
		return rep, errcode.NotLeaderOrFollower
	case !rep.Leading():
		return rep, l.followerCode(req, rep, p)
	case p.CurrentEpoch >= 0 && p.CurrentEpoch < epoch: // unlike other requests, Fetch takes any below 0 for none
		return rep, errcode.FencedLeaderEpoch
	case p.CurrentEpoch > epoch:
		return rep, errcode.UnknownLeaderEpoch
	// A move adds it, of which this node has not heard: what it claims would be forgotten, and its
	// session does not name the partition again.
	case req.ReplicaID >= 0 && p.CurrentEpoch >= 0 && !slices.Contains(rep.Assigned().Replicas, req.ReplicaID):
		return rep, errcode.UnknownLeaderEpoch
	// A follower truncates only for a leader whose disk can prove that later.
	case req.ReplicaID >= 0 && rep.AwaitsRole() && diverges(req, rep, p):
		return rep, errcode.UnknownLeaderEpoch
	// Also of a log without epochs: nobody can have fetched from it.
	case p.LastFetchedEpoch >= 0 && p.LastFetchedEpoch > rep.Epochs.Latest(),
		p.Offset > rep.Ends.Log && !diverges(req, rep, p):
		if req.ReplicaID < 0 && l.lifecycle.Isolated() { // who was told that it is out of range might begin anew
			return rep, errcode.NotLeaderOrFollower
		}
		return rep, errcode.OffsetOutOfRange
	case p.Offset < rep.LogStart():
		return rep, errcode.OffsetOutOfRange
	case p.Offset < rep.Start:
		return rep, l.remoteCode(req, rep, p)
	case intactEnd(req, rep, p.Offset, p.Offset+1) == p.Offset:
		return rep, l.corruptionCode(req, rep)
	case req.ReplicaID >= 0 && rep.EpochEndIsLost(p.LastFetchedEpoch, p.Offset) &&
		!slices.Contains(rep.Assigned().ISR, req.ReplicaID):
		return rep, errcode.CorruptMessage
	}
	return rep, errcode.None
}

// intactEnd limits the offsets from from to end to those that no corruption keeps from the sender of a fetch.
func intactEnd(req *api.FetchRequest, rep *replica.Replica, from, end record.Offset) record.Offset {
	switch {
	case req.ReplicaID >= 0, req.Repairs && req.Isolation != api.ReadCommitted:
		return rep.CopyableEnd(from, end)
	case rep.IsLost(from):
		return from
	}
	return rep.IntactEnd(from, end)
}

// corruptionCode is the error for a fetch of corrupt offsets. If another replica is in sync, it is about to become the
// leader, so a consumer gets an error that makes it retry.
func (l *Leader) corruptionCode(req *api.FetchRequest, rep *replica.Replica) errcode.Code {
	if req.ReplicaID < 0 && len(rep.Assigned().ISR) > 1 {
		return errcode.KafkaStorageError
	}
	return errcode.CorruptMessage
}

func (l *Leader) fetchedReplica(req *api.FetchRequest, p *api.FetchPartition) (*replica.Replica, errcode.Code) {
	if !req.ByID {
		return l.replica.ReplicaFor(p.Topic, record.UUID{}, p.Partition)
	}
	t, ok := l.Committed.TopicByID(p.TopicID)
	if !ok {
		return nil, errcode.UnknownTopicID
	}
	p.Topic = t.Name
	return l.replica.ReplicaFor(t.Name, p.TopicID, p.Partition)
}

// parkFetch has a fetch wait. One of a session waits with the session, which stands at its streams
// already.
func (l *Leader) parkFetch(r *contract.Request, a *fetching, view fetchView) {
	w := &fetch.Waiter{ID: l.NewID(), Conn: uint64(r.Conn), Correlation: r.Correlation, At: r.Reached(),
		Request: r.Fetch, Session: a.session, Epoch: a.epoch, Have: view.bytes,
		Want: int64(a.MinBytes), Remote: view.downloading}
	if a.session == nil {
		w.Streams = make([]stream.ID, 0, len(a.Partitions))
		for i := range a.Partitions {
			p := &a.Partitions[i]
			rep, code := l.fetchedReplica(a.FetchRequest, p)
			if code == errcode.None && l.throttleWait(a.FetchRequest, rep, p) == 0 {
				w.Streams = append(w.Streams, rep.ID)
			}
		}
	}
	l.replica.Audience(r.Fetch).Waiters.Park(w)
	wait := l.fetchWait(r.Fetch)
	if view.downloading {
		wait = l.NodeConfig().Tier.FetchWaitMs
		if a.MaxWaitMs > 0 && view.bytes > 0 {
			wait = min(wait, int64(a.MaxWaitMs))
		}
	}
	if view.heldMs > 0 {
		wait = min(wait, view.heldMs)
	}
	l.After(env.Key(env.TimerFetch, w.ID), wait)
}

// readable tells the waiters and sessions of a partition how far it can be read now.
func (l *Leader) readable(rep *replica.Replica) {
	now, before := rep.UpdateReadable()
	marked := now.HighWatermark > before.HighWatermark
	serves := rep.Leading() || l.followerServes(rep)
	ready := l.replica.Consumers.Consumable(rep, before.End, now.End, serves, marked, nil)
	ready = l.replica.Committers.Consumable(rep, before.Stable, now.Stable, serves, marked, ready)
	ready = l.wakeFollowerFetches(rep, marked, ready)
	for _, w := range ready {
		l.wakeIfReady(w)
	}
	l.replica.StableMoved(rep, now.Stable)
}

// wake ends the wait of a fetch with whatever there is.
func (l *Leader) wake(w *fetch.Waiter) {
	waiters := &l.replica.Audience(w.Request).Waiters
	if _, parked := waiters.Get(w.ID); !parked {
		return
	}
	waiters.Remove(w)
	l.Timers.Cancel(env.Key(env.TimerFetch, w.ID))
	a := fetching{conn: contract.ConnID(w.Conn), correlation: w.Correlation, at: w.At, FetchRequest: w.Request,
		session: w.Session, epoch: w.Epoch}
	switch {
	case a.overtaken():
		l.finishFetch(&a, &api.FetchResponse{})
		return
	case a.session != nil:
		l.takeQueue(&a)
	}
	l.guardFetch(&a, func() { l.answerFetch(&a, l.viewFetch(a.FetchRequest).located) })
}

// answerFetch replies from the tail rings, or starts one Locate for all partitions if some bytes
// lie below them or must be verified.
func (l *Leader) answerFetch(a *fetching, locate bool) {
	if locate {
		l.locateFetch(a)
		return
	}
	req := a.FetchRequest
	response := l.newFetchResponse(req)
	budget, whole := l.fetchBudget(req), true
	for i := range req.Partitions {
		p, result := &req.Partitions[i], &response.Partitions[i]
		rep, code := l.fetchable(req, p)
		l.fill(result, req, rep, p, code)
		if code != errcode.None || !l.hasRecordsFor(req, rep, p) || budget <= 0 && !whole || p.Offset < rep.Start {
			continue
		}
		room := min(budget, int64(l.maxBytes(req, rep, p)))
		if whole {
			room = max(room, rep.Ring.LeastFetch(p.Offset))
		}
		end := intactEnd(req, rep, p.Offset, readEnd(req, rep))
		var n int64
		result.Extents, n = rep.Ring.Extents(nil, rep.ID, p.Offset, end, room, whole)
		l.chargeThrottle(req, rep, p, result)
		if req.Isolation == api.ReadCommitted {
			result.Aborted = rep.AbortedWithin(p.Offset, readEnd(req, rep))
		}
		budget -= n
		whole = whole && n == 0
	}
	l.finishFetch(a, response)
}

// fetchBudget is the most record bytes of one reply.
func (l *Leader) fetchBudget(req *api.FetchRequest) int64 {
	if req.ReplicaID >= 0 {
		return int64(req.MaxBytes)
	}
	return int64(min(req.MaxBytes, l.Config.FetchMaxBytes))
}

// newFetchResponse makes a response with room for each partition; for one, in one allocation.
func (l *Leader) newFetchResponse(req *api.FetchRequest) *api.FetchResponse {
	if len(req.Partitions) != 1 {
		return &api.FetchResponse{ByID: req.ByID, Partitions: make([]api.FetchResult, len(req.Partitions)),
			Isolation: req.Isolation, Follower: req.ReplicaID >= 0}
	}
	one := &struct {
		response api.FetchResponse
		results  [1]api.FetchResult
	}{}
	one.response.ByID, one.response.Partitions, one.response.Isolation, one.response.Follower = req.ByID,
		one.results[:], req.Isolation, req.ReplicaID >= 0
	return &one.response
}

// fill sets everything of a result but its extents.
func (l *Leader) fill(result *api.FetchResult, req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition,
	code errcode.Code) {
	if fillFetch(result, req, rep, p, code); code == errcode.None && !result.Diverges {
		result.Preferred, result.Redirects = l.preferredReplica(req, rep, p)
	}
	if code == errcode.OffsetMovedToTieredStorage {
		l.remote.SentMoved(rep)
	}
	if code == errcode.NotLeaderOrFollower && l.redirectsToLeader(req, rep, p) {
		result.Err, result.Preferred, result.Redirects = errcode.None, rep.Assigned().Leader, true
	}
}

// fillFetch sets what the replica alone says.
func fillFetch(result *api.FetchResult, req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition,
	code errcode.Code) {
	*result = api.FetchResult{Topic: p.Topic, TopicID: p.TopicID, Partition: p.Partition, Err: code,
		HighWatermark: record.NoOffset, LastStable: record.NoOffset, LogStart: record.NoOffset,
		CurrentLeader: record.NoNode, CurrentEpoch: record.NoEpoch}
	switch {
	case rep == nil:
	case code == errcode.None:
		result.HighWatermark, result.LastStable, result.LogStart = rep.HighWatermark(), rep.LastStable(), rep.LogStart()
		if epoch, end, part := parting(req, rep, p); part {
			result.Diverges, result.DivergingEpoch, result.DivergingEnd = true, epoch, end
		}
	case code == errcode.OffsetOutOfRange && p.LogStart >= 0:
		// A replica may have to begin there. Consumers hear nothing of it, as with Kafka.
		result.LogStart = rep.LogStart()
	case code == errcode.OffsetMovedToTieredStorage:
		result.LogStart = rep.Start // only a follower gets this error, and it needs the first local offset
	}
}

// parting returns where the epoch that a client fetched last ends in this log, and whether what it
// fetched is not in the log: the epoch ends below the offset asked for, or never was (KIP-595). It
// is answered where the logs part instead of records.
func parting(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) (epoch record.Epoch, end record.Offset,
	part bool) {
	if p.LastFetchedEpoch < 0 || p.LastFetchedEpoch > rep.Epochs.Latest() {
		return record.NoEpoch, record.NoOffset, false
	}
	epoch, end = rep.EpochEnd(p.LastFetchedEpoch)
	if req.ReplicaID >= 0 && end == rep.Start && p.LogStart < rep.Start && rep.Epochs.At(end-1) == record.NoEpoch &&
		!slices.Contains(rep.Assigned().ISR, req.ReplicaID) {
		// Nothing tells that the logs agree below the start. Who is in sync has what is committed;
		// others begin anew.
		end--
	}
	return epoch, end, epoch < p.LastFetchedEpoch || end < p.Offset
}

func diverges(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) bool {
	_, _, part := parting(req, rep, p)
	return part
}

func (l *Leader) locateFetch(a *fetching) {
	req, kept := a.FetchRequest, *a
	read := &pendingRead{fetch: &kept}
	job := contract.Job{Kind: contract.JobLocate, ID: contract.JobID(l.NewID()), Budget: l.fetchBudget(req),
		ForFollower: req.ReplicaID >= 0}
	for i := range req.Partitions {
		p := &req.Partitions[i]
		rep, code := l.fetchable(req, p)
		if code != errcode.None || !l.hasRecordsFor(req, rep, p) {
			continue
		}
		chunk, ok := l.chunkFor(rep, p)
		if !ok {
			continue
		}
		read.places = append(read.places, i)
		read.generations = append(read.generations, rep.Generation)
		job.Locate = append(job.Locate, contract.LocatePartition{Stream: rep.ID, From: p.Offset,
			Limit: intactEnd(req, rep, p.Offset, readEnd(req, rep)), MaxBytes: l.maxBytes(req, rep, p),
			Committed: req.Isolation == api.ReadCommitted && req.ReplicaID < 0, MayReadAhead: len(rep.Lost) == 0})
		if chunk != nil {
			n := len(job.Locate)
			read.chunks = append(append(read.chunks, make([]*chunks.Chunk, n-1-len(read.chunks))...), chunk)
			job.Locate[n-1].Cached, job.Locate[n-1].Limit = chunk.File, min(chunk.Next, readEnd(req, rep))
			l.remote.BeginRead(chunk, p.Offset)
		}
	}
	l.reads[job.ID] = read
	l.Effects.Jobs = append(l.Effects.Jobs, job)
}

// OnLocated answers a read whose bytes the disk has found. What the core knew when it asked may
// have changed: each partition is looked at anew.
func (l *Leader) OnLocated(id contract.JobID, located *contract.Located) {
	read, ok := l.reads[id]
	if !ok {
		return
	}
	delete(l.reads, id)
	if read.list != nil {
		l.reportLostInLookups(read, located)
		if read.list.local = located; read.list.lookups == 0 {
			l.finishListOffsets(read, located)
		}
		return
	}
	l.guardFetch(read.fetch, func() { l.answerLocated(read, located) })
	l.endReads(read, located)
}

func (l *Leader) answerLocated(read *pendingRead, located *contract.Located) {
	// This broker may have learned of the follower's epoch meanwhile. The follower then receives no error, and does
	// not name an idle partition again.
	if a := read.fetch; a.ignored && !a.overtaken() {
		l.updateFollowerFetchState(a.FetchRequest)
	}
	req := read.fetch.FetchRequest
	response := l.newFetchResponse(req)
	for i := range req.Partitions {
		rep, code := l.fetchable(req, &req.Partitions[i])
		l.fill(&response.Partitions[i], req, rep, &req.Partitions[i], code)
	}
	for j, place := range read.places {
		result, found := &response.Partitions[place], &located.Partitions[j]
		rep, code := l.fetchable(req, &req.Partitions[place])
		if code != errcode.None || rep.Generation != read.generations[j] || result.Redirects {
			continue // what was located may be cut: answered without records, the client asks again
		}
		// A cache file is downloaded again, and so are records that local retention has deleted in the meantime.
		if found.Err != errcode.None && (req.Partitions[place].Offset < rep.Start ||
			j < len(read.chunks) && read.chunks[j] != nil) {
			continue
		}
		if found.Err == errcode.CorruptMessage || found.Lost != nil {
			l.unreadable = append(l.unreadable, Damage{rep, req.Partitions[place].Offset, found.Lost})
		}
		if found.Err != errcode.None {
			if result.Err = found.Err; found.Err == errcode.CorruptMessage {
				result.Err = l.corruptionCode(req, rep)
			}
			if !rep.Leading() {
				result.Err = errcode.NotLeaderOrFollower // the leader may have it
			}
			continue
		}
		if slices.ContainsFunc(found.Extents, func(x stream.Extent) bool { return !l.extentExists(rep, x) }) {
			continue // compacted since: likewise
		}
		result.Extents, result.Aborted = found.Extents, found.Aborted
		l.chargeThrottle(req, rep, &req.Partitions[place], result)
	}
	l.finishFetch(read.fetch, response)
}
