package segment

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/internal/badblock"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/inventory"
	"odradek/disk/vfs"
)

// This file compares a partition directory with its labels; see labels.go.

// hasName reports whether a name is among sorted ones.
func hasName(names []string, name string) bool {
	_, exists := slices.BinarySearch(names, name)
	return exists
}

func segmentBases(names []string) (bases []record.Offset) {
	for _, name := range names {
		if base, ok := formats.ParseLog(name); ok {
			bases = append(bases, base)
		}
	}
	return bases
}

// loseRest records the offsets behind the end of a short segment as lost. Unlike a gap, that also counts in a compacted
// log.
func (r *recovery) loseRest(sc *batchscan.Scanner, next record.Offset) error {
	s := r.log.last()
	if r.log.next >= next {
		return nil
	}
	found := r.findings[s.base]
	why := fmt.Sprintf("segment file %s has %d bytes, but had %d when it was closed", sc.Path, sc.End, found.Label.Size)
	if sc.End == 0 {
		why = fmt.Sprintf("segment file %s was removed or emptied", sc.Path)
	} else if found.State == inventory.LostEnd {
		why = fmt.Sprintf("the end of segment file %s was lost, or segments after it", sc.Path)
	}
	return r.loseBatches(sc, int64(s.size), 0, next, why)
}

// labelLostEnd durably records the lost end of the log in the label of the last segment, before a new segment begins.
// A later start would otherwise find only a gap, which is no loss in a compacted log.
func (r *recovery) labelLostEnd() error {
	l, s := r.log, r.log.last()
	if l.id == stream.Metadata || s.base == l.next {
		return nil
	}
	label := s.labelAs(formats.LabelLost)
	var err error
	label.Size, err = s.file.Size()
	if err != nil {
		return err
	}
	s.label = r.findings[s.base].Label.Name()
	if err := r.writer.setLabel(l, s, label); err != nil {
		return err
	}
	r.findings[s.base] = inventory.Finding{State: inventory.LostEnd, Label: label}
	return r.writer.fs.SyncDir(l.folder)
}

// abortedTrustedBelow returns the highest offset from which recovery may resume without reading earlier batches, as far
// as the transaction indexes are concerned. Those that fail their check are rebuilt from the batches.
func (r *recovery) abortedTrustedBelow(bases []record.Offset) (record.Offset, error) {
	for i, base := range bases {
		if base >= r.point {
			break
		}
		if intact, err := r.abortedIntact(base); err != nil {
			return 0, err
		} else if intact {
			continue
		}
		// A power loss may keep a label, but not the newest entries. That affects only the segment of the recovery
		// point. Before it, compaction may have removed the markers of transactions that a snapshot has as open.
		if i+1 == len(bases) || bases[i+1] > r.point {
			return base, nil
		}
		if r.findings[base].Label.Kind != formats.NoLabel && !r.distrusts {
			r.writer.warn(Warning{Message: "a transaction index is missing or corrupt",
				Path: r.log.folder + "/" + formats.TxnIndexName(base),
				Hint: "the broker reads the whole log to rebuild it"})
		}
		return bases[0], nil
	}
	return r.point, nil
}

// abortedIntact reports whether the transaction index of a segment has the entries of its label. Without a label, a
// missing offset index is the only sign that the transaction index may have been removed too.
func (r *recovery) abortedIntact(base record.Offset) (bool, error) {
	label := r.findings[base].Label
	if label.Kind == formats.NoLabel {
		return hasName(r.names, formats.IndexName(base)), nil
	}
	if label.Aborted == 0 {
		return true, nil
	}
	var stored txnIndex
	err := r.writer.onFile(r.log.folder+"/"+formats.TxnIndexName(base), func(file vfs.File) (err error) {
		stored, err = loadTxnIndex(badblock.Filled(file), int(label.Aborted), r.writer.options.Limits)
		return err
	})
	if errors.Is(err, vfs.ErrNotExist) || errors.Is(err, io.EOF) {
		return false, nil
	}
	return stored.sum == label.Sum, err
}

// settledLabel returns the label for the recovered segment i. A damaged segment keeps its size, so that every start
// finds the same damage until a repair has replaced the file.
func (r *recovery) settledLabel(i int) (label formats.Label, err error) {
	s, found := &r.log.segs[i], r.findings[r.log.segs[i].base]
	if s == r.log.last() {
		return s.labelAs(formats.LabelActive), nil
	}
	if found.LosesGap() {
		found.Label.Aborted, found.Label.Sum = s.txns.count, s.txns.sum
		return found.Label, nil
	}
	label = s.closedLabel(r.log.segs[i+1].base)
	if found.State == inventory.Intact {
		label.Size = found.Label.Size
	} else if len(s.lost) > 0 { // The segment's size omits corrupt batches at its end.
		label.Size, err = s.file.Size()
	}
	return label, err
}

// settleLabels leaves each recovered segment with its label, and removes all others.
func (r *recovery) settleLabels() error {
	l, current := r.log, map[string]bool{}
	for i := range l.segs {
		s, found := &l.segs[i], r.findings[l.segs[i].base].Label
		s.label, s.compactions = found.Name(), found.Compactions
		current[s.label] = true
		label, err := r.settledLabel(i)
		if err == nil {
			err = r.writer.setLabel(l, s, label)
		}
		// A truncation was interrupted. If this label came back, later appends would look like an older file.
		if err == nil && s == l.last() && found.Passes > 0 {
			err = r.writer.fs.SyncDir(l.folder)
		}
		if err != nil {
			return err
		}
		current[s.label] = true
	}
	first := formats.Label{Kind: formats.LabelFirst, Base: firstClosed(l.segs)}.Name()
	if hasName(r.names, first) {
		l.firstLabel = first
	}
	if err := r.writer.setFirstLabel(l, firstClosed(l.segs)); err != nil {
		return err
	}
	for _, name := range r.names {
		if !formats.IsLabel(name) || current[name] || name == l.firstLabel {
			continue
		}
		l.names = true
		if err := r.writer.removeLabel(l.folder, name); err != nil {
			return err
		}
	}
	return nil
}
