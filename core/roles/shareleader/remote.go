package shareleader

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica/remote"
	"odradek/core/stream"
)

// Share partitions read the offsets below the local log from the read cache of tiered storage.

// UseRemote gives share partitions access to the object store.
func (h *Host) UseRemote(host *remote.Host) { h.remote = host }

// cachedFile returns the read cache file that contains an offset, or 0 if the offset is in the local log. If ok is
// false, the file is being downloaded, and the queue is scheduled again when the download ends.
func (h *Host) cachedFile(q *queue, offset record.Offset) (file uint32, next record.Offset, ok bool) {
	if offset >= q.rep.Start {
		return 0, q.rep.Ends.Log, true
	}
	c, _ := h.remote.Chunk(q.rep, offset)
	if c == nil {
		if h.downloading == nil {
			h.downloading = map[stream.ID]bool{}
		}
		h.downloading[q.id] = true
		return 0, 0, false
	}
	h.remote.Keep(c)
	return c.File, c.Next, true
}

// remoteError returns CORRUPT_MESSAGE for an offset whose object is lost.
func (h *Host) remoteError(q *queue, offset record.Offset) errcode.Code {
	if offset >= q.rep.Start {
		return errcode.None
	}
	_, code := h.remote.Chunk(q.rep, offset)
	return code
}

// batchFileExists reports whether the file of a cached batch location still exists.
func (h *Host) batchFileExists(q *queue, b *stream.BatchInfo) bool {
	if x := b.Extent(q.id); x.Cached() {
		return h.remote.Names(x)
	}
	return q.rep.Names(b.Extent(q.id))
}

// RemoteReadable retries the queues that are waiting for a download of the given partition.
func (h *Host) RemoteReadable(id stream.ID) {
	if !h.downloading[id] {
		return
	}
	delete(h.downloading, id)
	for _, q := range h.byStream[id] {
		h.retryParked(q)
		h.wake(q)
	}
}

// findRemoteReset starts a timestamp lookup in the object store for share.auto.offset.reset=by_duration, if the object
// store may contain the start offset. It reports whether it started a lookup.
func (h *Host) findRemoteReset(q *queue, time record.UnixMillis) bool {
	if !remote.MayHaveTime(q.rep, time) || q.store.searchedTo == q.rep.Start {
		return false
	}
	q.store.searchedTo = q.rep.Start
	q.store.resetJob = contract.JobID(h.remote.FindTime(q.rep, time, h.NodeConfig().Tier.ListOffsetsMs))
	h.jobs[q.store.resetJob] = q
	return true
}

// OnTimeFound handles the result of the lookup that findRemoteReset started.
func (h *Host) OnTimeFound(found *remote.Found) {
	job := contract.JobID(found.ID)
	if q := h.jobs[job]; q != nil && h.Stop == env.Serving && found.Err == errcode.None &&
		found.Offset == record.NoOffset {
		delete(h.jobs, job)
		q.store.resetJob = 0 // the local log is searched next
		h.wake(q)
		return
	}
	h.OnLocated(job, &contract.Located{Partitions: []contract.LocatedPartition{found.LocatedPartition}})
}

// prepareRemoteCopy restricts a job that copies records into dead letters to one read cache file, if the job's first
// record is not in the local log. It returns false while that file is being downloaded.
func (h *Host) prepareRemoteCopy(q *queue, job *contract.Job) bool {
	d := job.DeadLetters
	from := max(d.Ranges[0].First, d.LogStart)
	if !d.Copy || from >= q.rep.Start {
		return true
	}
	if h.remoteError(q, from) != errcode.None {
		d.LogStart = q.rep.Start // the lost records are treated as deleted
		return true
	}
	file, next, ok := h.cachedFile(q, from)
	if !ok {
		return false
	}
	n := 0
	for ; n < len(d.Ranges) && d.Ranges[n].First < next; n++ {
		d.Ranges[n].Next = min(d.Ranges[n].Next, next)
	}
	d.Ranges, job.Locate = d.Ranges[:n], []contract.LocatePartition{{Stream: q.id, From: from, Limit: next,
		Cached: file}}
	return true
}
