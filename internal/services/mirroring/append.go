package mirroring

import (
	"odradek/clientlib/proto"
	"odradek/core/mirror"
	"odradek/core/record"
)

const (
	// appendBytes is the maximum size of a MirrorAppend request that contains more than one partition.
	appendBytes = 16 << 20
	// appendWaitMs is the timeout of a MirrorAppend. It limits how long a partition with slow followers can delay the
	// other partitions.
	appendWaitMs = 5000
	// logStartRetryDelay is the delay before the copier retries advancing a log start offset that the leader could not
	// advance far enough.
	logStartRetryDelay = 200 * millisecond
)

// inFlightAppend is one partition of a MirrorAppend in flight.
type inFlightAppend struct {
	p       *partitionCopy
	attempt uint64
	lane    *fetcher
	bytes   int64
	end     record.Offset // the expected log end offset after the append
	epoch   record.Epoch  // the source's leader epoch of the batch that ends at end
}

// enqueue schedules the partition's fetched batches and the source's log start offset for the next MirrorAppend.
func (c *Copier) enqueue(p *partitionCopy) {
	if !p.queued {
		p.queued, c.ready = true, append(c.ready, p)
	}
}

// sendAppend sends the next MirrorAppend unless one is in flight. Each request states the expected log end offsets,
// which the previous response must have confirmed.
func (c *Copier) sendAppend() {
	if len(c.logStartBehind) > 0 && c.now.Mono >= c.logStartRetryAt {
		for _, p := range c.logStartBehind {
			c.enqueue(p)
		}
		c.logStartBehind = nil
	}
	req, size := &mirror.AppendRequest{TimeoutMs: appendWaitMs}, int64(0)
	var list []inFlightAppend
	limit := int64(min(appendBytes, c.cfg.Node.RequestMaxBytes/2))
	for ; !c.appending && len(c.ready) > 0 && (size == 0 || size+c.ready[0].bytes <= limit); c.ready = c.ready[1:] {
		p := c.ready[0]
		if p.queued = false; p.sourceConfirmed {
			a, s := p.buildAppend()
			req.Partitions, list, size = append(req.Partitions, a), append(list, s), size+s.bytes
		}
	}
	if len(list) == 0 {
		return
	}
	c.appending = true
	to := call{to: proto.Broker(int32(c.cfg.Node.NodeID)), req: req}
	c.send(Local, to.operation(c.cfg.RequestTimeout+appendWaitMs*millisecond), func(r Result) {
		c.appending, r.Err = false, classifyError(Local, r.Err)
		for i, s := range list {
			c.releaseBuffer(s.lane, s.bytes)
			out, err := appendResult(r, s.p, i, len(list))
			if c.skipped += out.Skipped; s.p.attempt == s.attempt {
				c.handleAppendResult(s, out, err)
			}
		}
	})
}

func (p *partitionCopy) buildAppend() (mirror.Append, inFlightAppend) {
	a := p.appendEntry(p.local.end)
	a.SourceEpoch, a.SourceStart, a.Batches = p.sourceEpoch, p.source.start, p.batches
	if a.Skips = len(p.batches) == 0 && p.fetchedEnd > p.local.end; a.Skips {
		a.SourceStart = p.fetchedEnd
	}
	s := inFlightAppend{p, p.attempt, p.fetcher, p.bytes, p.fetchedEnd, p.lastEpoch}
	p.batches, p.bytes = nil, 0
	return a, s
}

func (c *Copier) handleAppendResult(s inFlightAppend, out mirror.Appended, err error) {
	p := s.p
	if err != nil || out.End != s.end {
		c.restart(p, err)
		return
	}
	if s.end > p.local.end {
		p.endEpoch = s.epoch
	}
	if p.local = (span{out.Start, out.End}); s.bytes > 0 || p.local.end >= p.source.end {
		p.err, p.failures = nil, 0
	}
	if p.local.start < min(p.source.start, p.local.end) && !p.queued {
		if len(c.logStartBehind) == 0 {
			c.logStartRetryAt = c.now.Mono + logStartRetryDelay
		}
		c.logStartBehind = append(c.logStartBehind, p)
	}
}
