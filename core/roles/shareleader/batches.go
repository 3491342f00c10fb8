package shareleader

import (
	"slices"
	"sort"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/roles/leader"
	"odradek/core/stream"
)

// These constants limit the result of one JobListBatches.
const (
	listedBatches   = 512
	listedBytes     = 2 << 20
	redeliveryBytes = 64 << 10
)

// batchCache caches the locations of batches that are older than the replica's in-memory index of recent batches
// (Ring), so that one disk job serves many fetches. Redeliveries have their own list, because they would otherwise
// evict the entries of the backlog.
type batchCache struct {
	backlog    []stream.BatchInfo // consecutive offsets, from at most two jobs
	redelivery []stream.BatchInfo
	generation stream.Generation
	refillAt   record.Offset // a read at or above this offset starts a job that extends backlog; 0 disables that

	job     contract.JobID // the running job, or 0
	jobFrom record.Offset
	jobFile uint32 // the read cache file that the job reads, or 0 for the local log
}

func search(list []stream.BatchInfo, offset record.Offset) (int, bool) {
	i := sort.Search(len(list), func(i int) bool { return list[i].Next > offset })
	return i, i < len(list) && list[i].Base <= offset
}

// cachedBatch returns the batch that contains an offset, if it can be found without a disk job.
func (h *Host) cachedBatch(q *queue, offset record.Offset) (stream.BatchInfo, bool) {
	b, inRing := q.rep.Ring.BatchAt(offset)
	inRing = inRing && offset >= q.rep.Start && h.replica.MaySendUnverified(q.rep, offset)
	if inRing && !q.group.config.ReadCommitted {
		return b, true
	}
	for _, list := range [...][]stream.BatchInfo{q.batches.backlog, q.batches.redelivery} {
		if i, ok := search(list, offset); ok && q.batches.generation == q.rep.Generation &&
			(list[i].Size == 0 || h.batchFileExists(q, &list[i])) {
			return list[i], true
		}
	}
	// If an aborted transaction follows, the disk job is needed anyway. Starting the job now keeps the response from
	// ending at that transaction.
	if inRing && len(q.rep.AbortedWithin(b.Next, max(b.Next, q.end()))) == 0 {
		return b, true
	}
	return stream.BatchInfo{}, false
}

// batchAt is like cachedBatch, but it also starts a disk job to find a missing batch or to read ahead.
func (h *Host) batchAt(q *queue, offset record.Offset) (stream.BatchInfo, bool) {
	c := &q.batches
	if c.generation != q.rep.Generation {
		*c = batchCache{generation: q.rep.Generation}
	}
	b, ok := h.cachedBatch(q, offset)
	switch {
	case c.job != 0:
	case !ok:
		h.startListJob(q, offset)
	case c.refillAt > 0 && offset >= c.refillAt:
		c.refillAt = 0
		next := c.backlog[len(c.backlog)-1].Next
		if offset < next && next < q.end() && !q.rep.Ring.Covers(next) && !q.rep.IsLost(next) {
			h.startListJob(q, next)
		}
	}
	return b, ok
}

// isRedelivery reports whether an offset is below the first batch in backlog.
func (c *batchCache) isRedelivery(offset record.Offset) bool {
	return len(c.backlog) > 0 && offset < c.backlog[0].Base
}

func (h *Host) startListJob(q *queue, from record.Offset) {
	bytes := int64(listedBytes)
	if q.batches.isRedelivery(from) || q.group.sessions == 0 {
		bytes = redeliveryBytes
	}
	file, next, ok := h.cachedFile(q, from)
	if !ok {
		return
	}
	q.batches.jobFrom, q.batches.jobFile = from, file
	q.batches.job = h.startJob(q, contract.Job{Kind: contract.JobListBatches,
		Budget: int64(h.Config.Limits.Of(listedBatches)),
		Locate: []contract.LocatePartition{{Stream: q.id, From: from, Limit: q.rep.IntactEnd(from, min(next, q.end())),
			Cached:   file,
			MaxBytes: int32(h.Config.Limits.Bytes(bytes)), Committed: q.group.config.ReadCommitted}}})
}

func (h *Host) onListed(q *queue, found *contract.Located) *leader.Damage {
	c, list := &q.batches, found.Batches
	c.job = 0
	h.retryParked(q)
	switch {
	case c.generation != q.rep.Generation || c.jobFile == 0 && c.jobFrom < q.rep.Start:
	case c.jobFile != 0 && len(list) == 0:
		h.remote.Discard(q.id, c.jobFile)
	case found.Partitions[0].Err == errcode.CorruptMessage:
		h.failParked(q, errcode.CorruptMessage)
		return &leader.Damage{Rep: q.rep, At: c.jobFrom, Lost: found.Partitions[0].Lost}
	case len(list) == 0:
		h.failParked(q, errcode.KafkaStorageError)
	case c.isRedelivery(c.jobFrom):
		c.redelivery = list
	default:
		var kept []stream.BatchInfo
		if n := len(c.backlog); n > 0 && c.backlog[n-1].Next == list[0].Base && q.records != nil {
			i, _ := search(c.backlog, q.records.Start())
			kept = c.backlog[max(i, n-listedBatches):]
		}
		c.backlog, c.refillAt = slices.Concat(kept, list), list[len(list)/2].Base
	}
	return nil
}
