package cluster

import (
	"slices"
	"strings"

	"odradek/disk/segment/formats"
)

// interruptedSwaps returns the partition directories, with a trailing slash, in which a swap of segments is unfinished.
func (n *Node) interruptedSwaps() (dirs []string) {
	isSwapFile := func(name string) bool { return strings.HasSuffix(name, formats.LogSuffix+formats.SwapSuffix) }
	for i := range n.W.Opt.Dirs {
		root := n.Disk.Root(i)
		names, _ := n.Disk.Names(strings.TrimSuffix(root, "/")) // a missing directory has no names
		for _, name := range names {
			if files, _ := n.Disk.Names(root + name); slices.ContainsFunc(files, isSwapFile) {
				dirs = append(dirs, root+name+"/")
			}
		}
	}
	return dirs
}
