package mirroring

import (
	"odradek/clientlib/proto"
	"odradek/core/mirror"
	"odradek/core/record"
)

const (
	// appendBytes bounds a MirrorAppend of more than one partition.
	appendBytes = 16 << 20
	// appendWaitMs is how long a partition whose followers are slow delays the others.
	appendWaitMs = 5000
	// startRetry is the delay before the log start is moved again, because the leader could not move it far enough.
	startRetry = 200 * millisecond
)

// sent is one partition of a MirrorAppend in flight.
type sent struct {
	p       *part
	attempt uint64
	lane    *lane
	bytes   int64
	end     record.Offset // after the append
	epoch   record.Epoch  // of the source's batch that ends there
}

// enqueue has the next MirrorAppend carry the partition's batches and its source's log start.
func (c *Copier) enqueue(p *part) {
	if !p.queued {
		p.queued, c.ready = true, append(c.ready, p)
	}
}

// sendAppend keeps one request in flight, so that each names the log ends that the previous one has confirmed.
func (c *Copier) sendAppend() {
	if len(c.lagging) > 0 && c.now.Mono >= c.laggingAt {
		for _, p := range c.lagging {
			c.enqueue(p)
		}
		c.lagging = nil
	}
	req, size := &mirror.AppendRequest{TimeoutMs: appendWaitMs}, int64(0)
	var list []sent
	limit := int64(min(appendBytes, c.cfg.Node.RequestMaxBytes/2))
	for ; !c.appending && len(c.ready) > 0 && (size == 0 || size+c.ready[0].bytes <= limit); c.ready = c.ready[1:] {
		p := c.ready[0]
		if p.queued = false; p.checked {
			a, s := p.takeAppend()
			req.Partitions, list, size = append(req.Partitions, a), append(list, s), size+s.bytes
		}
	}
	if len(list) == 0 {
		return
	}
	c.appending = true
	to := call{to: proto.Broker(int32(c.cfg.Node.NodeID)), req: req}
	c.send(Local, to.operation(c.cfg.RequestTimeout+appendWaitMs*millisecond), func(r Result) {
		c.appending, r.Err = false, failure(Local, r.Err)
		for i, s := range list {
			c.release(s.lane, s.bytes)
			out, err := appended(r, s.p, i, len(list))
			if c.skipped += out.Skipped; s.p.attempt == s.attempt {
				c.takeAppended(s, out, err)
			}
		}
	})
}

func (p *part) takeAppend() (mirror.Append, sent) {
	a := p.append(p.local.end)
	a.SourceEpoch, a.SourceStart, a.Batches = p.sourceEpoch, p.source.start, p.batches
	if a.Skips = len(p.batches) == 0 && p.tip > p.local.end; a.Skips {
		a.SourceStart = p.tip
	}
	s := sent{p, p.attempt, p.lane, p.bytes, p.tip, p.lastEpoch}
	p.batches, p.bytes = nil, 0
	return a, s
}

func (c *Copier) takeAppended(s sent, out mirror.Appended, err error) {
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
		if len(c.lagging) == 0 {
			c.laggingAt = c.now.Mono + startRetry
		}
		c.lagging = append(c.lagging, p)
	}
}
