package inject

import (
	"fmt"
	"strings"

	"odradek/core/image"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/mark"
)

// The second log directory of a node comes back empty while the node is down, when the others can do without what it held. The first one has the metadata log.

// losesDir ends a node whose second directory is to be replaced.
func losesDir(n *cluster.Node) bool {
	if n.P == nil || !n.P.Booted || n.W.Opt.Dirs < 2 || !spared(n) {
		return false
	}
	n.DirBy = n.W.Now + diskWait
	n.LosePower()
	n.Down("and waits for another directory")
	return true
}

// awaitsDir reports whether the node starts later, for want of a directory. If the others cannot do without the old one for too long, or faults have stopped, it keeps that.
func (w *Injector) awaitsDir(n *cluster.Node) bool {
	switch {
	case n.DirBy == 0:
		return false
	case w.Phase != cluster.PhaseSafety || w.Now >= n.DirBy:
	case w.SparesCopies(n) && w.sparesReplicas(n, func(t *image.Topic, i int) bool { return inDir(n, t, i, 1) }):
		replaceDir(n)
	default:
		w.After(diskLook, cluster.Event{Kind: cluster.EvStart, Who: n.ID, Life: n.Life})
		return true
	}
	n.DirBy = 0
	return false
}

// inDir reports whether a partition lies in a log directory of a node, on its platter, or may.
func inDir(n *cluster.Node, t *image.Topic, partition, dir int) bool {
	name := fmt.Sprintf("%s-%d", t.Name, partition)
	for i := range n.W.Opt.Dirs {
		if _, ok := n.Disk.DurableNames(n.Disk.Root(i) + name); ok {
			return i == dir
		}
	}
	return true
}

func replaceDir(n *cluster.Node) {
	var lost []stream.ID
	for t := range n.W.Newest.Topics() {
		for i := range t.Partitions {
			if id := (stream.ID{Topic: t.ID, Partition: int32(i)}); inDir(n, t, i, 1) {
				lost = append(lost, id)
			}
		}
	}
	n.W.Replicas.DiskLost(n.Self(), lost)
	n.Logs.DirLost(lost)
	n.Logs.RootWiped(n.Disk.Root(1))
	n.Back = nil // some of it may have lain there
	if err := wipe(n, strings.TrimSuffix(n.Disk.Root(1), "/")); err != nil {
		n.W.Fail(cluster.Crash, "tidied", err.Error())
		return
	}
	noteSeparatedMarkers(n)
	n.W.Note(n.Name, "has an empty directory")
	n.W.Reach(mark.DirReplaced)
}
