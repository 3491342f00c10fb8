package inject

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"odradek/disk/segment/formats"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// This fault removes a closed segment file while its node is down, or cuts it short. In a cluster, the node must copy
// the records from another replica. A single node must report them as lost, and keep its log start offset.

// crashAndLoseSegment stops a node that has a closed segment.
func (w *Injector) crashAndLoseSegment(b *cluster.Strike) {
	for i := range w.Nodes {
		n := w.Nodes[(b.Small+i)%len(w.Nodes)]
		if n.P != nil && n.P.Booted && len(closedSegments(n)) > 0 {
			n.LosesSegment = new(*b)
			n.LosePower()
			n.Down("and a segment file is lost")
			return
		}
	}
}

// loseSegment runs before the node recovers its logs.
func (w *Injector) loseSegment(n *cluster.Node) {
	b := n.LosesSegment
	n.LosesSegment = nil
	if b == nil || w.Phase != cluster.PhaseSafety || n.RoomAt > 0 {
		return
	}
	segments := closedSegments(n)
	if len(segments) == 0 {
		return
	}
	s := segments[int(b.Size)%len(segments)]
	batches := n.BatchesOf([]string{s.path})
	if len(batches) == 0 {
		return
	}
	kept := 0 // the batches that stay whole
	if b.Half {
		kept = b.Small % len(batches)
	}
	harm := cluster.Harm{Path: s.path, At: batches[kept].Pos, Label: s.label, Size: batches[len(batches)-1].End}
	for i := kept; i < len(batches); i++ {
		harm.Hit = append(harm.Hit, oracle.BatchOf(&batches[i].Batch))
	}
	if b.Small%4 == 1 {
		harm.At += int64(batches[kept].Batch.Size) / 2
	}
	topic, partition, _ := w.PartOf(s.path)
	if !n.MayHurt(topic, partition, harm.Hit) {
		return
	}
	asAnotherProcess(n, func() error { return shorten(n, s.path, harm.At) })
	lost := s.offsets
	if kept > 0 {
		lost.From = batches[kept-1].Batch.NextOffset()
	}
	n.Harmed(topic, partition, harm)
	w.Ledger.RecordCorruption(topic, partition, lost)
	w.Note(n.Name, fmt.Sprintf("operator: %s is cut to %d bytes, which loses the offsets %d to %d", s.path, harm.At,
		lost.From, lost.To-1))
	w.RecordFault(scenario.SegmentLost, n.Name)
}

// shorten truncates a file durably, or removes it if nothing would be left.
func shorten(n *cluster.Node, name string, size int64) error {
	fs := n.Disk.Mount()
	if size == 0 {
		return errors.Join(fs.Remove(name), fs.SyncAll())
	}
	file, err := fs.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(file.Truncate(size), file.Close(), fs.SyncAll())
}

type closedSegment struct {
	path, label string
	offsets     oracle.Span
}

// closedSegments lists the closed segments of the clients' intact partitions. It omits those without a label, whose
// roll or deletion the power loss has interrupted.
func closedSegments(n *cluster.Node) (all []closedSegment) {
	for _, dir := range partitionDirs(n) {
		if _, _, ok := n.W.PartOf(dir + "/"); !ok || !isIntact(n, dir) {
			continue
		}
		names, _ := n.Disk.Names(dir)
		logs := oracle.LogFiles(dir, names)
		for _, name := range names {
			label, ok := formats.ParseLabel(name)
			at := slices.Index(logs, path.Join(dir, formats.LogName(label.Base)))
			if ok && label.Size > 0 && at >= 0 && at+1 < len(logs) {
				all = append(all, closedSegment{logs[at], dir + "/" + name,
					oracle.Span{From: label.Base, To: oracle.BaseOffset(logs[at+1])}})
			}
		}
	}
	return all
}
