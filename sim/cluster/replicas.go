package cluster

import (
	"fmt"
	"slices"

	"odradek/clientlib/proto"
	"odradek/core/image"
	"odradek/core/record"
)

// DescribeDegraded returns a description of the partitions that are offline or under-replicated, or "" if there are
// none.
func (w *World) DescribeDegraded() (lacking string) {
	for at, p := range w.DegradedPartitions {
		lacking += fmt.Sprintf("%s-%d is offline or under-replicated: leader %d, replicas %v, ISR %v, ELR %v, last "+
			"known ELR %v, directories %v; ", at.Topic, at.Partition, p.Leader, p.Replicas, p.Isr, p.Elr,
			p.LastKnownElr, p.Directories)
	}
	return lacking
}

// AnyDegraded reports whether any partition is offline or under-replicated. Unlike DescribeDegraded, it builds no text,
// because it is called after every client action.
func (w *World) AnyDegraded() bool {
	for range w.DegradedPartitions {
		return true
	}
	return false
}

// DegradedPartitions iterates over the partitions that are offline, under-replicated or being reassigned.
func (w *World) DegradedPartitions(yield func(proto.TopicPartition, *image.Partition) bool) {
	if w.Newest == nil {
		return
	}
	for t := range w.Newest.Topics() {
		for i, p := range t.Partitions {
			if len(p.Isr) >= len(p.Replicas) && p.Leader != record.NoNode && !p.Moving() &&
				!slices.Contains(p.Directories, image.DirLost) {
				continue
			}
			if part := w.Ledger.OraclePartition(t.Name, int32(i)); part != nil && part.onlyHurt() {
				continue
			}
			if !yield(proto.TopicPartition{Topic: t.Name, Partition: int32(i)}, p) {
				return
			}
		}
	}
}

// DirPath returns the path of a log directory in a node's configuration.
func DirPath(dir int) string { return fmt.Sprintf("/disk%d", dir) }

// Unscrubbed describes corruption that the scrubber must still find and repair (M7): corruption in a closed segment
// that has not been deleted.
func (w *World) Unscrubbed() (text string) {
	if w.Opt.Disks.ScrubMs == 0 {
		return ""
	}
	for i := range w.Ledger.topics {
		for p := range w.Ledger.topics[i] {
			part, name := &w.Ledger.topics[i][p], w.Opt.Topics[i].Name
			id, known := w.streamOf(i, int32(p))
			if len(part.harms) == 0 || part.onlyHurt() || !known || !part.HurtBy.Serving() {
				continue
			}
			log, here := part.HurtBy.P.Core.Look(id)
			paths := part.HurtBy.LogPaths(name, int32(p))
			for _, h := range part.harms {
				if !h.persistsOn(part.HurtBy) {
					continue // only the source of a move has it, and a new replica has reused the path
				}
				at := slices.Index(paths, h.Path)
				if here && at >= 0 && at < len(paths)-1 && h.endOffset() > log.LogStart && !part.HurtBy.onlyCopy(id) {
					text += fmt.Sprintf("node %s has unrepaired corruption in file %s at byte %d; ",
						part.HurtBy.Name, h.Path, h.At)
				}
			}
		}
	}
	return text
}

// endOffset returns the offset after the last corrupted batch.
func (h *Harm) endOffset() record.Offset { return h.Hit[len(h.Hit)-1].Next }

// Misplaced describes replicas that are not in the log directory that the metadata assigns them to (M6).
func (w *World) Misplaced() (text string) {
	for _, n := range w.Nodes {
		if w.Opt.Disks.Every > 0 && !w.Cfg.BlackBox && w.Newest != nil {
			text += n.Logs.Misplaced(w.Newest)
		}
	}
	return text
}
