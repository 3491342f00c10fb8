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
	"odradek/disk/vfs"
)

// This file compares a partition directory with its labels; see labels.go.

// labelsOf returns the labels among the names of a directory, by base offset. Of two labels for one segment, which a
// manual copy can leave, it returns the one that demands less.
func labelsOf(names []string) (labels map[record.Offset]formats.Label) {
	for _, name := range names {
		label, ok := formats.ParseLabel(name)
		if !ok || label.Size == formats.FirstSize {
			continue
		}
		if other, exists := labels[label.Base]; exists && other.Size <= label.Size {
			continue
		}
		if labels == nil {
			labels = map[record.Offset]formats.Label{}
		}
		labels[label.Base] = label
	}
	return labels
}

func segmentBases(names []string) (bases []record.Offset) {
	for _, name := range names {
		if base, ok := formats.ParseLog(name); ok {
			bases = append(bases, base)
		}
	}
	return bases
}

// isShort reports whether a file has fewer bytes than its segment had when it was closed. next is the base of the
// following segment, or NoOffset.
func (r *recovery) isShort(base, next record.Offset, size int64) bool {
	return next != record.NoOffset && size < r.labels[base].Size
}

// loseRest records the offsets behind the end of a short segment as lost. Unlike a gap, that also counts in a compacted
// log.
func (r *recovery) loseRest(sc *batchscan.Scanner, next record.Offset) error {
	s := r.log.last()
	if r.log.next >= next {
		return nil
	}
	why := fmt.Sprintf("segment file %s has %d bytes, but had %d when it was closed", sc.Path, sc.End,
		r.labels[s.base].Size)
	if sc.End == 0 {
		why = fmt.Sprintf("segment file %s was removed or emptied", sc.Path)
	} else if r.labels[s.base].Size == sc.End+1 { // see labelLostEnd
		why = fmt.Sprintf("the end of the log was lost in or after segment file %s", sc.Path)
	}
	return r.loseBatches(sc, int64(s.size), 0, next, why)
}

// labelLostEnd durably labels the last segment as too short, before a new segment begins behind the lost end of the
// log. A later start would otherwise find only a gap, which is no loss in a compacted log. The true size is unknown,
// so the label claims one more byte.
func (r *recovery) labelLostEnd() error {
	l, s := r.log, r.log.last()
	if l.id == stream.Metadata || s.base == l.next {
		return nil
	}
	if label, labelled := r.labels[s.base]; labelled {
		s.label = label.Name()
	}
	size := int64(s.size) + 1
	if err := r.writer.setLabel(l, s, size); err != nil {
		return err
	}
	if r.labels == nil {
		r.labels = map[record.Offset]formats.Label{}
	}
	r.labels[s.base] = s.labelAs(size)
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
		if _, labelled := r.labels[base]; labelled && !r.distrusts {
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
	label, labelled := r.labels[base]
	if !labelled {
		_, hasIndex := slices.BinarySearch(r.names, formats.IndexName(base))
		return hasIndex, nil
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

// settleLabels leaves each recovered segment with its label, and removes all others. The label of a closed segment
// keeps its size, so that every start finds the same damage until a repair has replaced the file.
func (r *recovery) settleLabels() error {
	l, current := r.log, map[string]bool{}
	for i := range l.segs {
		s, size := &l.segs[i], int64(formats.ActiveSize)
		label, labelled := r.labels[s.base]
		if labelled {
			s.label = label.Name()
			current[s.label] = true
		}
		if s != l.last() {
			size = max(int64(s.size), label.Size)
		}
		if err := r.writer.setLabel(l, s, size); err != nil {
			return err
		}
		current[s.label] = true
	}
	first := formats.Label{Base: firstClosed(l.segs), Size: formats.FirstSize}.Name()
	if slices.Contains(r.names, first) {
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
