package inject

import (
	"errors"
	"path"
	"slices"
	"strings"

	"odradek/disk/segment"
	"odradek/sim/cluster"
	"odradek/sim/mark"
)

// markerPaths returns the journal markers in the partition directories of a node.
func markerPaths(n *cluster.Node) (paths []string) {
	for dir := range n.W.Opt.Dirs {
		root := n.Disk.Root(dir)
		folders, _ := n.Disk.Names(strings.TrimSuffix(root, "/"))
		for _, folder := range folders {
			files, _ := n.Disk.Names(root + folder) // The result is empty for a plain file.
			for _, file := range files {
				if segment.IsMarker(file) {
					paths = append(paths, root+folder+"/"+file)
				}
			}
		}
	}
	return paths
}

// noteSeparatedMarkers records the runs that a restore or a new disk may just have separated from their journals.
func noteSeparatedMarkers(n *cluster.Node) {
	for _, marker := range markerPaths(n) {
		n.Separated = append(n.Separated, path.Base(marker))
	}
}

// AcceptsLoss implements cluster.FaultHooks. Other replicas have the records of a separated partition directory, so
// the operator runs the command that the node has printed.
func (w *Injector) AcceptsLoss(n *cluster.Node, refusal error) bool {
	isNamed := func(marker string) bool { return strings.Contains(refusal.Error(), marker) }
	if !slices.ContainsFunc(n.Separated, isNamed) {
		return false
	}
	n.Disk.Crash()
	asAnotherProcess(n, func() (err error) {
		for _, marker := range markerPaths(n) {
			err = errors.Join(err, n.Disk.Unlink(marker))
		}
		return err
	})
	w.Reach(mark.MarkersRemoved)
	w.Note(n.Name, "operator: the markers of a missing journal are removed")
	return true
}
