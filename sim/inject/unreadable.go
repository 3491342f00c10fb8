package inject

import (
	"fmt"

	"odradek/disk/vfs"
	"odradek/sim/cluster"
	"odradek/sim/mark"
)

// An unreadable block is a form of corruption: the block gets wrong bytes, which the oracles see and account for as
// usual, and every read of it by the broker fails.

// isUnreadable decides whether a fault that corrupts a file also makes it unreadable. The cores of earlier releases do
// not get past an unreadable batch.
func isUnreadable(n *cluster.Node, b *cluster.Strike) bool { return b.Small >= 24 && !n.W.Mixed() }

// loseBlock makes the block of a segment unreadable in which a batch begins.
func loseBlock(n *cluster.Node, topic int, partition int32, v *cluster.BatchLocation) bool {
	data, _ := n.Disk.DurableData(v.Path)
	start := v.Pos / vfs.Block * vfs.Block
	end := min(start+vfs.Block, int64(len(data)))
	if v.Last && end-start < vfs.Block {
		return false // a real disk would fail the next append to this block
	}
	inverted := make([]byte, end-start)
	for i := range inverted {
		inverted[i] = ^data[start+int64(i)]
	}
	if !corruptBatches(n, topic, partition, v, start, inverted, true) {
		return false
	}
	makeUnreadable(n, v.Path, start, end, mark.UnreadableSegment)
	return true
}

func makeUnreadable(n *cluster.Node, path string, start, end int64, m mark.Mark) {
	if err := n.Disk.MakeUnreadable(path, start, end-start); err != nil {
		panic("invariant: a file that was just corrupted does not exist: " + err.Error())
	}
	n.W.Reach(m)
	n.W.Note(n.Name, fmt.Sprintf("unreadable: %s from byte %d to %d", path, start, end))
}
