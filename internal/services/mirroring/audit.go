package mirroring

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/core/record"
)

// If a copy is further behind than delete.retention.ms, offsets that compaction has removed from the source may have
// held a tombstone or marker for a record that is already copied. Compaction has then removed that record from the
// source too. An audit reads both logs to look for such records, so a topic stops only if it has really missed one.

// maxAuditEntries bounds each collection of an audit.
const maxAuditEntries = 1 << 19

type auditState uint8

const (
	notAudited auditState = iota
	auditRequested
	audited
)

// audit is the result of a partition's last audit.
type audit struct {
	state   auditState
	attempt uint64       // the copy attempt that followed it
	epoch   record.Epoch // of the source's leader; each replica compacts its log separately
	// end is the offset up to which expiring lists the uncopied tombstones and markers of the source.
	end      record.Offset
	expiring []record.Offset
}

func (a *audit) precedes(attempt uint64) bool { return a.state == audited && a.attempt == attempt }

// explains reports whether the audit shows that no tombstone or marker is missing from p.next to the end of a batch.
func (a *audit) explains(p *partitionCopy, b *record.Batch, codec record.Codec) bool {
	if a.state != audited || a.epoch != p.sourceEpoch || b.NextOffset() > a.end {
		return false
	}
	from, _ := slices.BinarySearch(a.expiring, p.next)
	to, _ := slices.BinarySearch(a.expiring, b.NextOffset())
	if from >= to {
		return true
	}
	present, _ := appendDigests(nil, b, span{p.next, b.NextOffset()}, codec)
	return len(slices.DeleteFunc(present, func(d digest) bool { return !d.expires() })) == to-from
}

// expires reports whether compaction removes the record after delete.retention.ms.
func (d *digest) expires() bool { return d.marker || d.tombstone }

// requestAudit ends the copy attempt. The next one reads the offsets of both logs and queues the audit.
func (c *Copier) requestAudit(p *partitionCopy) {
	p.audit = audit{state: auditRequested}
	c.restart(p, nil)
}

// auditLoop audits one partition at a time, while the others are being copied.
func (c *Copier) auditLoop(s *Session) {
	for {
		s.wait(func() bool { return len(c.audits) > 0 }, never)
		p := c.audits[0]
		c.audits = c.audits[1:]
		result, reason, err := c.runAudit(s, p)
		switch {
		case p.phase != auditing:
		case err != nil:
			c.restart(p, err)
		case reason != "":
			c.stop(p, reason)
		default:
			c.restart(p, nil)
			result.attempt = p.attempt
			p.audit = result
		}
	}
}

func (c *Copier) auditReader(s *Session, p *partitionCopy, side Side, within span) *reader {
	r := &reader{s: s, side: side, p: p.partition, span: within, fetchBytes: int32(min(c.fetchLimit, scanBytes))}
	r.fetched = func(bytes int) error {
		if side == Source {
			c.countFetched(int64(bytes))
			s.sleep(c.fetchAt - c.now.Mono)
		}
		if p.phase != auditing {
			return errorf(Failed, "the audit of %v was canceled", p.partition)
		}
		return nil
	}
	return r
}

// runAudit returns the reason to stop the topic, if there is one. It reads the uncopied records first: if a tombstone
// has disappeared by then, the records that it deleted are missing in the comparison that follows.
func (c *Copier) runAudit(s *Session, p *partitionCopy) (result audit, reason string, err error) {
	result = audit{state: audited, epoch: p.sourceEpoch, end: p.source.end}
	later := newCompactionChecker(s.now.Wall, nil)
	uncopied := c.auditReader(s, p, Source, span{max(p.local.end, p.source.start), p.source.end})
	err = mergeLogs(&reader{}, uncopied, func(_, d *digest) bool {
		if len(result.expiring) >= maxAuditEntries && result.expiring[len(result.expiring)-1] < d.base {
			result.end = min(result.end, d.base)
		} else if d.expires() {
			result.expiring = append(result.expiring, d.offset)
		}
		if len(later.latest) < maxAuditEntries {
			later.addRecord(d, false, 0)
		}
		return true
	})
	if err != nil {
		return result, "", err
	}
	reason, err = c.auditCopied(s, p, later.latest)
	return result, reason, err
}

// auditCopied compares the local log with the source's. later has the keys that uncopied records supersede.
func (c *Copier) auditCopied(s *Session, p *partitionCopy, later map[uint64]record.Offset) (reason string, err error) {
	lost := record.Offset(never)
	k := newCompactionChecker(s.now.Wall, func(offset record.Offset) { lost = min(lost, offset) })
	copied := span{max(p.local.start, p.source.start), p.local.end}
	local, source := c.auditReader(s, p, Local, copied), c.auditReader(s, p, Source, copied)
	k.latest = later
	err = mergeLogs(local, source, func(here, there *digest) bool {
		d, missing := cmp.Or(here, there), here == nil || there == nil
		if missing && p.tombstonesMs < 0 || !missing && here.sum != there.sum {
			reason = differsReason(p.partition, d.offset)
		}
		if missing || d.marker || len(k.missing[d.key]) > 0 || len(k.latest) < maxAuditEntries {
			k.addRecord(d, missing, -never) // a copied tombstone may expire at any time
		}
		if len(k.latest) > 2*maxAuditEntries {
			k.differs(d.offset)
		}
		return reason == "" && lost == record.Offset(never)
	})
	k.finish()
	if reason == "" && lost != record.Offset(never) {
		reason = fmt.Sprintf("only one cluster has the record at offset %d of %v, so the source may have compacted a "+
			"tombstone or a transaction marker before it was copied: raise delete.retention.ms (%d) on the source and "+
			"run odradek mirror rejoin, or accept the risk with odradek mirror alter -c delete.retention.ms=MS and "+
			"odradek mirror resume", lost, p.partition, p.tombstonesMs)
	}
	return reason, err
}
