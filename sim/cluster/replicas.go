package cluster

import (
	"fmt"
	"slices"

	"odradek/clientlib/proto"
	"odradek/core/image"
	"odradek/core/record"
)

// Apart names the partitions that lack a leader or somebody in sync.
func (w *World) Apart() (lacking string) {
	for at, p := range w.PartsApart {
		lacking += fmt.Sprintf("%s-%d is offline or under-replicated: leader %d, replicas %v, ISR %v, ELR %v, last "+
			"known ELR %v, directories %v; ", at.Topic, at.Partition, p.Leader, p.Replicas, p.Isr, p.Elr,
			p.LastKnownElr, p.Directories)
	}
	return lacking
}

// AnyApart is apart without words: it is asked after each doing of a client.
func (w *World) AnyApart() bool {
	for range w.PartsApart {
		return true
	}
	return false
}

func (w *World) PartsApart(yield func(proto.TopicPartition, *image.Partition) bool) {
	if w.Newest == nil {
		return
	}
	for t := range w.Newest.Topics() {
		for i, p := range t.Partitions {
			if len(p.Isr) >= len(p.Replicas) && p.Leader != record.NoNode && !p.Moving() &&
				!slices.Contains(p.Directories, image.DirLost) {
				continue
			}
			if part := w.Ledger.Named(t.Name, int32(i)); part != nil && part.onlyHurt() {
				continue
			}
			if !yield(proto.TopicPartition{Topic: t.Name, Partition: int32(i)}, p) {
				return
			}
		}
	}
}

// DirPath is what a node calls a log directory.
func DirPath(dir int) string { return fmt.Sprintf("/disk%d", dir) }

// Unscrubbed names damage that a scrub must come to find and have mended: it lies in a sealed
// segment, and is not deleted (M7).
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
				at := slices.Index(paths, h.Path)
				if here && at >= 0 && at < len(paths)-1 && h.ends() > log.LogStart && !part.HurtBy.onlyCopy(id) {
					text += fmt.Sprintf("node %s has unrepaired corruption in file %s at byte %d; ",
						part.HurtBy.Name, h.Path, h.At)
				}
			}
		}
	}
	return text
}

// ends is the offset behind the last batch that was hit.
func (h *Harm) ends() record.Offset { return h.Hit[len(h.Hit)-1].Next }

// Misplaced tells of folders that do not lie where the metadata say (M6).
func (w *World) Misplaced() (text string) {
	for _, n := range w.Nodes {
		if w.Opt.Disks.Every > 0 && !w.Cfg.BlackBox && w.Newest != nil {
			text += n.Logs.Misplaced(w.Newest)
		}
	}
	return text
}
