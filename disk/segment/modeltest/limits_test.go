package modeltest

import (
	"bytes"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/disk/segment"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs/memory"
)

// This file has every case in which an answer may differ from the history: the losses that the disk may report, and
// the documented limits. Each limit is numbered as in design record 141.

const endless record.Offset = math.MaxInt64

// harm is what damage may have done to a log.
type harm struct {
	hit      contract.OffsetRange // the offsets of the damaged batches
	reach    contract.OffsetRange // the offsets that may be reported as lost
	repaired bool
	txnIndex bool // a transaction index is damaged

	looksTorn     bool // the damage can look like an interrupted write
	inLastSegment bool
}

func (h *harm) exists() bool { return h.reach.To > 0 && !h.repaired || h.txnIndex }

// blursProducers reports whether the core's producer state may differ from the history's. The model then appends no
// further batches of producers, because it could not predict their effect.
func (h *harm) blursProducers() bool { return h.reach.To > 0 }

func (h *harm) touches(from, to record.Offset) bool { return h.reach.From < to && from < h.reach.To }

// add records damage to a range of offsets. Recovery may also give up one batch on each side (limit 1).
func (h *harm) add(l *log, from, to record.Offset) {
	if h.reach.To > 0 {
		from, to = min(from, h.hit.From), max(to, h.hit.To)
	}
	h.hit, h.reach, h.repaired = contract.OffsetRange{From: from, To: to}, contract.OffsetRange{To: endless}, false
	if i := l.find(from); i > 0 && from >= l.cleanedTo {
		h.reach.From = l.batches[i-1].BaseOffset
	}
	if i := l.find(to); i+1 < len(l.batches) && l.batches[i+1].NextOffset() <= l.durable && to >= l.cleanedTo {
		h.reach.To = l.batches[i].NextOffset()
	}
}

// truncate records that a log now ends earlier. No later batch bounds the offsets of a corrupt last one.
func (h *harm) truncate(end record.Offset) {
	if h.hit.From < end && end <= h.hit.To {
		h.reach.To = endless
	}
}

// expectDamage records what a wound may cause. It returns false for a wound that cannot be detected.
func (w *world) expectDamage(x wound, data []byte) bool {
	name := path.Base(x.path)
	base, isSegment := formats.ParseLog(strings.TrimSuffix(strings.TrimSuffix(name, ".next"), formats.SwapSuffix))
	switch {
	case isSegment:
		return w.expectSegmentDamage(x, data, base)
	case strings.HasSuffix(name, formats.TxnIndexSuffix):
		base, _ = formats.ParseLog(strings.TrimSuffix(name, formats.TxnIndexSuffix) + formats.LogSuffix)
		if _, next, hasLabel := w.placeOf(x, base); !hasLabel && (next != endless || w.faults.lacksLabel) { // limit 9
			return false
		}
	case strings.HasSuffix(x.path, segment.JournalPath) || name == segment.JournalLink:
		if x.effect == changeByte && isInEpoch(data, x.start) { // limit 2
			return false
		}
		w.damage.undetectable = w.damage.undetectable || !w.damage.journal && w.isUndetectableInJournal(x)
		w.damage.mayRefuse = x.effect == remove // The operator must restore it from its hard link.
		w.damage.journal, w.damage.journalDir = true, x.dir
	case name == formats.StreamsFile, name == formats.MetadataFile, name == contract.LogStartCheckpoint,
		segment.IsMarker(name):
		w.damage.mayRefuse = true // These files cannot always be rebuilt.
	}
	for _, l := range w.logs {
		if name == formats.StreamsFile || name == contract.LogStartCheckpoint { // limit 8
			l.minStart = 0
		}
		if name == contract.RecoveryPointCheckpoint || name == contract.HighWatermarkCheckpoint { // limit 3
			l.floor = 0
		}
	}
	for _, l := range w.owners(x) {
		if at, ok := formats.ParseSnapshotName(name); ok {
			l.badSnapshot = at
			l.acceptBadSnapshot()
		}
		l.harm.txnIndex = l.harm.txnIndex || strings.Contains(name, formats.TxnIndexSuffix)
	}
	return true
}

func (w *world) expectSegmentDamage(x wound, data []byte, base record.Offset) bool {
	hit, field := offsetsAt(x, data, base)
	owners := w.owners(x)
	isCompacted := slices.ContainsFunc(owners, func(l *log) bool { return l.compacted })
	// Limit 2: no CRC covers the leader epoch, nor a base offset that moves into a gap.
	if field == "epoch" || field == "offset" && isCompacted {
		return false
	}
	isFirst, next, hasLabel := w.placeOf(x, base)
	isLast := next == endless
	hit.To = min(hit.To, next)
	// Limit 9: without a label, the missing end of a segment looks like compaction, and a missing first segment like
	// retention.
	isNamed := w.isNamedByPredecessor(x, base)
	leavesNoTrace := !isNamed && (x.effect == removeAll || x.effect == remove && !hasLabel)
	if !isLast && (isCompacted && x.effect == shorten && !hasLabel || (isCompacted || isFirst) && leavesNoTrace) {
		return false
	}
	for _, l := range owners {
		l.harm.add(l, hit.From, hit.To)
		l.harm.inLastSegment = isLast || l.cut != nil
		l.harm.looksTorn = x.effect != flipBit && x.effect != changeByte && x.effect != unreadable ||
			endsWithZeroSector(data, x.start)
	}
	return true
}

// placeOf describes a segment in the directory of a wound. next is the base offset of the following one, or endless.
func (w *world) placeOf(x wound, base record.Offset) (isFirst bool, next record.Offset, hasLabel bool) {
	isFirst, next = true, endless
	names, _ := w.disk.Names(path.Dir(x.path))
	for _, name := range names {
		if other, ok := formats.ParseLog(name); ok && other > base {
			next = min(next, other)
		} else if ok && other < base {
			isFirst = false
		}
		label, ok := formats.ParseLabel(name)
		hasLabel = hasLabel || ok && label.Base == base && label.Kind != formats.LabelActive
	}
	return isFirst, next, hasLabel
}

// isNamedByPredecessor reports whether the label of an existing segment names the one at base as the next.
func (w *world) isNamedByPredecessor(x wound, base record.Offset) bool {
	names, _ := w.disk.Names(path.Dir(x.path))
	return slices.ContainsFunc(names, func(name string) bool {
		label, ok := formats.ParseLabel(name)
		return ok && base > 0 && label.Next == base && slices.Contains(names, formats.LogName(label.Base))
	})
}

// endsWithZeroSector reports whether the batch at a position of a segment has only zeros in its last sector, apart from
// the single zero that ends most batches. Any damage to such a batch looks like a lost write (limit 3).
func endsWithZeroSector(data []byte, at int64) bool {
	end := int64(0)
	for it := record.StoredBatches(data); end <= at && it.Next(); {
		end += int64(it.Batch.Size)
	}
	last := data[end-end%batchscan.Sector : end]
	return end > at && len(last) > 1 && len(bytes.Trim(last, "\x00")) == 0
}

// afterUndetectableLoss lowers the promised end of a log. Limit 3: above the stored recovery point and high watermark,
// missing or zeroed bytes in the last segment look like an interrupted write.
func (l *log) afterUndetectableLoss(promised record.Offset, o *contract.Opened) record.Offset {
	switch h := &l.harm; {
	case !h.looksTorn || !h.inLastSegment || h.repaired:
		return promised
	case len(o.Segments) == 0: // Only the name of the removed segment may have recorded the log start.
		h.add(l, 0, endless)
		l.maxStart = max(l.maxStart, o.LogEnd)
		if l.minStart != l.storedStart {
			l.minStart = 0
		}
		return min(promised, l.floor)
	case h.hit.From <= l.cleanedTo && l.cleanedTo > 0 && o.LogEnd < h.hit.From: // limit 6
		h.add(l, 0, endless)
		return min(promised, l.floor)
	default:
		return min(promised, max(l.floor, h.hit.From))
	}
}

// isUndetectableInJournal implements limit 4: a cut, more than one wrong bit in the last two commits, and damage to
// the oldest part of a journal whose parts are reused.
func (w *world) isUndetectableInJournal(x wound) bool {
	part := w.options.JournalPart
	contents, err := journal.Read(w.disk.Mount(), x.path, part, w.tails.Budget > 0)
	w.must(err)
	records := contents.Records
	if x.effect == flipBit || x.effect == remove {
		return false
	}
	if len(records) <= 2 || x.effect == shorten {
		return true
	}
	for _, r := range records[len(records)-2:] {
		if slot := int64(r.Slot) * part; x.end > slot+r.At && x.start < slot+part {
			return true
		}
	}
	oldest := int64(records[0].Slot) * part
	parts := slices.CompactFunc(records, func(a, b journal.Record) bool { return a.Slot == b.Slot })
	return len(parts) >= journal.MinParts && x.end > oldest && x.start < oldest+part
}

func (w *world) warned(warning segment.Warning) {
	w.Logf("  warning: %s: %s", warning.Path, warning.Message)
	if strings.Contains(warning.Message, "journal is corrupt") && !w.damage.applied {
		w.Fatalf("an intact journal is reported as corrupt")
	}
	w.damage.reported = w.damage.reported || w.damage.journal && strings.Contains(warning.Hint, "records may be lost")
}

// acceptJournalDamage withdraws the promises that depended on a damaged journal, if the node has reported the loss.
func (w *world) acceptJournalDamage() {
	d := &w.damage
	if !d.journal {
		return
	}
	d.journal = false
	isReported := d.reported || len(w.p.dirs[d.journalDir].KeptJournals()) > 0
	for _, l := range w.logs {
		switch {
		case !isReported && !d.undetectable:
		case l.voidsEntries && (d.only == nil || d.undetectable):
			w.refused = true // The lost record may be the one that invalidates earlier entries, also of a moved log.
		case l.dir != d.journalDir:
		case d.only == nil || d.only == l || d.undetectable:
			l.harm.add(l, 0, endless)
			l.durable, l.inFile = min(l.durable, l.floor), 0
		}
	}
}

// acceptInterruptedTruncation implements limits 5 and 6 for a crash during a truncation.
func (l *log) acceptInterruptedTruncation() {
	if l.cut != nil && l.cut.All { // The snapshots are removed first.
		l.mayForget = max(l.mayForget, l.maxStart)
	}
	if l.cut != nil && l.cut.To <= l.harm.hit.To {
		l.harm.truncate(l.harm.hit.To)
	}
	if l.cut != nil && l.cut.To < l.cleanedTo { // The last batch may follow a gap, and then counts as corrupt.
		l.harm.add(l, 0, endless)
	}
}

// isLoss reports whether a range that recovery has found is no gap of compaction. An interrupted deletion can leave a
// damaged segment without the label that tells them apart (limit 9).
func (l *log) isLoss(r contract.OffsetRange) bool {
	return !r.Gap || !l.compacted || r.To <= l.maxStart && l.harm.exists() && l.harm.touches(r.From, r.To)
}

// acceptBadSnapshot implements limit 5 for the deleted batches that only a damaged snapshot describes.
func (l *log) acceptBadSnapshot() {
	l.mayForget = max(l.mayForget, min(l.maxStart, l.badSnapshot))
}

// mayLackInState reports whether the producer state may lack the batch at an offset.
func (l *log) mayLackInState(offset record.Offset) bool {
	b := l.within(offset, offset+1)
	return offset < l.mayForget || l.harm.touches(offset, offset+1) || l.isLost(offset, offset+1) ||
		len(b) > 0 && b[0].headerMayGo
}

// maySplitTransaction reports whether recovery may have ended a transaction at a lost range, so that its later batches
// form a new one. The earlier batches are then reported as lost, unless they are deleted (limit 5).
func (l *log) maySplitTransaction(got, want producer.Entry) bool {
	isVisible := func(b *batch) bool {
		return b.ProducerID == want.ID && !l.mayLackInState(max(b.BaseOffset, l.start))
	}
	return got.Open && want.Open && want.TxnFirst < l.start && l.harm.touches(want.TxnFirst, got.TxnFirst) &&
		!slices.ContainsFunc(l.within(l.start, got.TxnFirst), isVisible)
}

// mayLackEpoch reports whether recovery may be unable to read the epoch of a batch.
func (l *log) mayLackEpoch(b *batch) bool {
	return b.headerMayGo || l.harm.touches(b.BaseOffset, b.NextOffset())
}

// mayHideTimestamp reports whether a lookup by time may skip a batch (limit 10).
func (l *log) mayHideTimestamp(b *batch) bool { return l.harm.touches(b.BaseOffset, b.NextOffset()) }

// justifyLoss fails unless damage explains a range that the disk reports as lost.
func (w *world) justifyLoss(l *log, r contract.OffsetRange) {
	h := &l.harm
	switch {
	case !h.exists():
		w.Fatalf("%v is not damaged, but the disk reports %+v as lost", l, r)
	case h.txnIndex:
	case r.Undecided():
	case r.From < h.reach.From || r.To > h.reach.To:
		w.Fatalf("%v: the disk reports %+v as lost, but the damage is within %+v", l, r, h.hit)
	}
}

func (w *world) reportedLost(l *log, r *contract.OffsetRange) {
	if r.To > l.start {
		w.justifyLoss(l, *r)
		l.found = r
	}
}

// justifyError returns an error unless a fault or damage explains the failure of a read of a range.
func (w *world) justifyError(l *log, code errcode.Code, from, to record.Offset, readsTxns bool) error {
	h := &l.harm
	isDamaged := h.exists() && (h.touches(from, to) || readsTxns && h.txnIndex)
	if w.p.faulted || isDamaged && code != errcode.OffsetOutOfRange {
		return nil
	}
	return fmt.Errorf("error %v without a cause", code)
}

// failureNeedsReboot implements limit 7: a restart without a reboot repairs only the failed sync of a file's data.
func failureNeedsReboot(op memory.Op) bool {
	return op.Kind == memory.OpSyncDir || op.Kind == memory.OpSyncAll
}
