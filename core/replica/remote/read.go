package remote

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
	"odradek/core/tier/chunks"
)

const (
	// chunkBytes is the usual size of a chunk.
	chunkBytes = 4 << 20
	// readAhead is how many chunks are downloaded ahead of a sequential reader.
	readAhead = 2
	// keepMs is how long the cache keeps a chunk for a client that has asked for it, even above its limit.
	keepMs = 5000
	// maxCacheFiles bounds the open files of a cache with small chunks.
	maxCacheFiles = 1024
)

// reads is the state of all downloads.
type reads struct {
	cache          chunks.Cache
	lastFile       uint32
	active         int         // downloads and lookups
	waitingForSlot []stream.ID // the partitions whose readers wait for a free slot
	lookups        []*lookup
}

// partitionReads is the state of one partition's downloads.
type partitionReads struct {
	downloads      []*download
	span           record.Offset // offsets in the latest chunk
	retry          backoff
	failed         []contract.OffsetRange // the ranges that were missing at the latest attempt
	waitingForSlot bool
}

type download struct {
	offset record.Offset
	file   uint32
	ahead  int  // how many further chunks to download
	wanted bool // a client waits for it
}

// Chunk returns the cache file that contains an offset below the start of the local log. If there is none, it starts a
// download, and adds the partition to Results.Readable when the caller should retry. The error is CORRUPT_MESSAGE or
// None.
func (h *Host) Chunk(rep *replica.Replica, offset record.Offset) (*chunks.Chunk, errcode.Code) {
	if c := h.reads.cache.Find(rep.ID, offset); c != nil {
		return c, errcode.None
	}
	p := h.parts[rep.ID]
	if p == nil || !h.active() {
		return nil, errcode.None
	}
	// Only a committed audit confirms a loss, because a former leader also fails to find the objects that the new
	// leader has deleted.
	within := func(r contract.OffsetRange) bool { return r.From <= offset && offset < r.To }
	if rep.Pointer.Damaged > 0 && (slices.ContainsFunc(p.lead.missing, within) ||
		!p.lead.audit && slices.ContainsFunc(p.reading.failed, within)) {
		return nil, errcode.CorruptMessage
	}
	if d := h.download(p, offset); d != nil {
		d.wanted = true
	} else if !p.reading.waitingForSlot {
		p.reading.waitingForSlot, h.reads.waitingForSlot = true, append(h.reads.waitingForSlot, rep.ID)
	}
	return nil, errcode.None
}

// download returns the download that probably contains an offset. If there is none, it starts one if the limits allow.
func (h *Host) download(p *partitionState, offset record.Offset) *download {
	r, x := &h.reads, &p.reading
	for _, d := range x.downloads {
		if d.offset == offset || d.offset < offset && offset-d.offset < x.span {
			return d
		}
	}
	wait := x.retry.until - h.NowMs()
	if wait > 0 {
		h.wakeReads(wait)
		return nil
	}
	// Chunks that clients have yet to read can exceed the limit by one for each reader.
	readers := h.NodeConfig().Tier.Readers
	if r.active >= readers || r.cache.Bytes() > h.cacheLimit()+int64(readers)*h.Config.Limits.Bytes(chunkBytes) ||
		r.cache.Len() > h.Config.Limits.Of(maxCacheFiles)+readers {
		return nil
	}
	r.active++
	r.lastFile++
	d := &download{offset: offset, file: r.lastFile | stream.CachedFile}
	x.downloads = append(x.downloads, d)
	h.startJob(&contract.TierJob{Kind: contract.TierRead, Stream: p.rep.ID, Pointer: p.rep.Pointer, Offset: offset,
		File: d.file}, &runningJob{part: p, download: d})
	return d
}

// wakeReads makes timerReads fire within ms.
func (h *Host) wakeReads(ms int64) {
	if at := h.NowMs() + ms; h.readsAt <= h.NowMs() || at < h.readsAt {
		h.readsAt = at
		h.after(timerReads, ms)
	}
}

// readsDue lets waiting readers try again.
func (h *Host) readsDue() {
	r := &h.reads
	h.Trim()
	h.runLookups()
	for _, id := range r.waitingForSlot {
		if p := h.parts[id]; p != nil {
			p.reading.waitingForSlot = false
			h.results.Readable = append(h.results.Readable, id)
		}
	}
	r.waitingForSlot = nil
}

func (h *Host) onDownloaded(r *runningJob, done *contract.TierDone) {
	p, d := r.part, r.download
	x := &p.reading
	h.reads.active--
	x.downloads = slices.DeleteFunc(x.downloads, func(other *download) bool { return other == d })
	h.readsDue() // earlier readers get the free slot first
	h.results.Readable = append(h.results.Readable, p.rep.ID)
	if done.Failure != contract.TierOK {
		h.readFailed(p, r, done)
		return
	}
	c := &chunks.Chunk{Stream: p.rep.ID, Base: done.Chunk.Base, Next: done.Chunk.Next, Bytes: done.Chunk.Bytes,
		File: d.file}
	x.retry, x.span = backoff{}, c.Next-c.Base
	if p.gone || !p.rep.Pointer.Tiered || !h.reads.cache.Add(c, d.offset) {
		h.evict(d.file)
		return
	}
	h.logdir.Dirs[h.cacheDir()].Spend(c.Bytes)
	if d.wanted {
		h.Keep(c)
	}
	h.downloadAhead(p, c, d.ahead)
	h.Trim()
}

// readFailed delays the next read, unless the job only had an outdated manifest.
func (h *Host) readFailed(p *partitionState, r *runningJob, done *contract.TierDone) {
	if done.Failure == contract.TierMissing && r.manifest != p.rep.Pointer.Manifest {
		return
	}
	h.increaseBackoff(&p.reading.retry)
	h.queue(p) // see retryDownload
	if done.Failure != contract.TierMissing || p.gone || !p.rep.Leading() {
		return
	}
	p.reading.failed = append(p.reading.failed[max(len(p.reading.failed)-15, 0):], done.Lost...)
	h.requestAudit(p, done.Lost)
}

// Keep protects a chunk from eviction for a few seconds.
func (h *Host) Keep(c *chunks.Chunk) {
	c.KeepUntil = h.NowMs() + keepMs
	h.reads.cache.Use(c)
}

// BeginRead is called when a disk job starts to read a chunk from an offset on. EndRead must follow.
func (h *Host) BeginRead(c *chunks.Chunk, offset record.Offset) {
	sequential := c.Served || offset == c.Base
	c.Readers, c.Served = c.Readers+1, true
	h.reads.cache.Use(c)
	if p := h.parts[c.Stream]; p != nil && sequential {
		h.downloadAhead(p, c, readAhead)
	}
}

// EndRead is called after the response that refers to the chunk's file. If the job has failed, the file is discarded.
func (h *Host) EndRead(c *chunks.Chunk, failed bool) {
	c.Readers, c.KeepUntil = c.Readers-1, 0
	if failed {
		h.Discard(c.Stream, c.File)
	}
	if h.Trim(); len(h.reads.waitingForSlot) > 0 {
		h.wakeReads(0)
	}
}

// Discard removes a cache file that a disk job could not read.
func (h *Host) Discard(id stream.ID, file uint32) {
	for _, c := range h.reads.cache.Of(id) {
		if c.File == file && h.reads.cache.Remove(c) {
			h.evict(file)
		}
	}
}

// downloadAhead starts to download the first missing chunk among the n chunks that follow c.
func (h *Host) downloadAhead(p *partitionState, c *chunks.Chunk, n int) {
	if h.cacheLimit() < 2*(readAhead+1)*max(c.Bytes, h.Config.Limits.Bytes(chunkBytes)) || !h.active() {
		return
	}
	for ; n > 0 && c.Next < p.rep.Start && p.rep.Leading() && len(p.reading.failed) == 0; n-- {
		next := h.reads.cache.Find(c.Stream, c.Next)
		if next == nil {
			if d := h.download(p, c.Next); d != nil {
				d.ahead = max(d.ahead, n-1)
			}
			return
		}
		h.reads.cache.Use(next)
		c = next
	}
}

// Names reports whether the cache still contains the file of an Extent.
func (h *Host) Names(x stream.Extent) bool { return h.reads.cache.Names(x) }

// cacheDir returns the log directory that holds the cache.
func (h *Host) cacheDir() stream.DirID {
	if h.logdir.MetadataOnly(contract.MetadataDir) && len(h.logdir.Dirs) > 1 {
		return 1
	}
	return 0
}

// cacheLimit returns tier.cache.bytes, or less if the disk is getting full.
func (h *Host) cacheLimit() int64 {
	available := h.reads.cache.Bytes() + h.logdir.Dirs[h.cacheDir()].Free - logdir.ScarceSpace
	return max(min(h.Config.Tier.CacheBytes, available), 0)
}

// Trim evicts chunks until the cache is within its limit.
func (h *Host) Trim() {
	cache := &h.reads.cache
	if cache.Len() == 0 || !h.active() {
		return
	}
	limit, now := h.cacheLimit(), h.NowMs()
	files := h.Config.Limits.Of(maxCacheFiles)
	for c := cache.Victim(limit, files, now); c != nil; c = cache.Victim(limit, files, now) {
		cache.Remove(c)
		h.evict(c.File)
	}
	if cache.Bytes() > limit || cache.Len() > files {
		h.wakeReads(keepMs / 5)
	}
}

func (h *Host) dropChunks(id stream.ID) {
	for _, c := range h.reads.cache.Of(id) {
		h.reads.cache.Remove(c)
		h.evict(c.File)
	}
}

func (h *Host) evict(file uint32) {
	h.startJob(&contract.TierJob{Kind: contract.TierEvict, File: file}, &runningJob{})
}
