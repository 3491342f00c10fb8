package leader

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/fetch"
	"odradek/core/replica/remote"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/chunks"
)

// The leader serves the offsets below the start of its local log from the read cache. A fetch waits up to
// remote.fetch.max.wait.ms for a download. It does not wait if its other partitions already have enough data.

// remoteCode returns the error code for a fetch of an offset that exists only in the object store.
func (l *Leader) remoteCode(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) errcode.Code {
	if diverges(req, rep, p) {
		return errcode.None
	}
	if req.ReplicaID >= 0 {
		return errcode.OffsetMovedToTieredStorage
	}
	_, code := l.remote.Chunk(rep, p.Offset)
	return code
}

// chunkFor returns the cache file for a partition of a fetch. ok is false if the offset is neither local nor cached.
func (l *Leader) chunkFor(rep *replica.Replica, p *api.FetchPartition) (c *chunks.Chunk, ok bool) {
	if p.Offset >= rep.Start {
		return nil, true
	}
	c, _ = l.remote.Chunk(rep, p.Offset)
	return c, c != nil
}

// wakeIfReady completes a pending fetch, unless the fetch still lacks data and is waiting for a download.
func (l *Leader) wakeIfReady(w *fetch.Waiter) {
	if _, parked := l.replica.Audience(w.Request).Waiters.Get(w.ID); parked && w.Remote {
		a := fetching{FetchRequest: w.Request, session: w.Session, epoch: w.Epoch}
		if a.session != nil && !a.overtaken() {
			l.takeQueue(&a)
		}
		view := l.viewFetch(a.FetchRequest)
		if w.Have = view.bytes; !a.overtaken() && view.downloading && !view.now && view.bytes < max(w.Want, 1) {
			return
		}
	}
	l.wake(w)
}

// RemoteReadable retries the fetches that wait for a partition's downloads.
func (l *Leader) RemoteReadable(id stream.ID) {
	for _, w := range l.replica.Committers.All(id, l.replica.Consumers.All(id, nil)) {
		if w.Remote {
			l.wakeIfReady(w)
		}
	}
}

// extentExists reports whether the file of an Extent still exists.
func (l *Leader) extentExists(rep *replica.Replica, x stream.Extent) bool {
	if x.Cached() {
		return l.remote.Names(x)
	}
	return rep.Names(x)
}

// endReads releases the cache files of a fetch whose response has been sent.
func (l *Leader) endReads(read *pendingRead, located *contract.Located) {
	for j, c := range read.chunks {
		if c != nil {
			l.remote.EndRead(c, located.Partitions[j].Err != errcode.None)
		}
	}
}

// timeLookup is one partition of a ListOffsets request that is also looked up in the store.
type timeLookup struct {
	read  *pendingRead
	index int // in the request's Locate job
}

// findRemoteTime starts a timestamp lookup in the object store for the partition that was last added to a ListOffsets
// job, if the store may contain the result.
func (l *Leader) findRemoteTime(read *pendingRead, rep *replica.Replica, req *kmsg.ListOffsetsRequest,
	time record.UnixMillis) {
	list := read.list
	list.starts = append(list.starts, rep.Start)
	if !remote.MayHaveTime(rep, time) {
		return
	}
	timeout := l.NodeConfig().Tier.ListOffsetsMs
	if req.Version >= 10 && req.TimeoutMillis > 0 {
		timeout = int64(req.TimeoutMillis)
	}
	if l.timeLookups == nil {
		l.timeLookups = map[uint64]timeLookup{}
	}
	l.timeLookups[l.remote.FindTime(rep, time, timeout)] = timeLookup{read, len(list.starts) - 1}
	list.lookups++
}

// OnTimeFound handles the result of a timestamp lookup in the object store.
func (l *Leader) OnTimeFound(found *remote.Found) {
	x, ok := l.timeLookups[found.ID]
	if !ok {
		return
	}
	delete(l.timeLookups, found.ID)
	list := x.read.list
	if found.Err != errcode.None || found.Offset != record.NoOffset {
		list.remote = append(list.remote, remoteTime{x.index, found.LocatedPartition})
	}
	if list.lookups--; list.lookups == 0 && list.local != nil {
		l.finishListOffsets(x.read, list.local)
	}
}

// remoteTime is a result from the store. It has precedence over the local one.
type remoteTime struct {
	index int
	found contract.LocatedPartition
}

// timeResult returns the result for one partition of a ListOffsets job. ok is false if local retention has deleted
// segments in the meantime, so that neither search has covered their records.
func (list *listOffsets) timeResult(k int, rep *replica.Replica) (found *contract.LocatedPartition, ok bool) {
	if i := slices.IndexFunc(list.remote, func(x remoteTime) bool { return x.index == k }); i >= 0 {
		return &list.remote[i].found, true
	}
	return &list.local.Partitions[k], rep == nil || rep.Start == list.starts[k] || rep.LogStart() == rep.Start
}

// tieredOffset resolves the timestamps -4, -5 and -6 of ListOffsets.
func tieredOffset(rep *replica.Replica, timestamp int64, out *kmsg.ListOffsetsResponseTopicPartition) {
	pointer, offset := &rep.Pointer, record.NoOffset
	switch {
	case timestamp == earliestLocal:
		offset = max(rep.Start, rep.LogStart())
	case !pointer.Tiered && !rep.Tiering.On:
	case timestamp == latestTiered && pointer.Tiered && !pointer.Empty():
		offset = pointer.End - 1
	case timestamp == latestTiered && pointer.Tiered && pointer.Manifest != tier.Name{}:
		out.Offset = int64(pointer.End - 1) // as in Kafka, a deleted record's offset is returned without an epoch
	case timestamp == pendingUpload:
		offset = max(rep.Tier.End, rep.LogStart())
	}
	if offset != record.NoOffset {
		out.Offset, out.LeaderEpoch = int64(offset), int32(rep.Epochs.At(offset))
	}
}
