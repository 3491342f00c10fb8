package workload

import (
	"fmt"

	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/sim/cluster"
)

// checkReplicas verifies that no replica has a value of a deleted key without its tombstone (oracle T7). Reads seldom
// reveal that, because the replica must lead before the key is written again. No write may be in flight.
func (k *compactionClient) checkReplicas() {
	w := k.client.W
	if !k.losesTombstones() || w.Alone() || w.Cfg.BlackBox {
		return
	}
	latest := k.latestOffsets()
	for _, n := range w.Nodes {
		if n.P == nil || !n.P.Ready || len(n.Disk.Rotten) > 0 {
			continue
		}
		stored, end := k.storedValues(n)
		for _, at := range k.offsets {
			r := k.log[at]
			last := latest[r.key]
			if _, hasLast := stored[last]; hasLast || last >= end || !k.log[last].tombstone {
				continue
			}
			if r.state == recordCommitted && !r.tombstone && stored[at] == r.value {
				w.Fail(cluster.Correctness, "T7", fmt.Sprintf("%s: its replica of topic %s has the value of key %s at "+
					"offset %d, but not the tombstone at offset %d", n.Name, KeptTopic, r.key, at, last))
				return
			}
		}
	}
}

// storedValues reads a node's segment files up to the first missing segment or invalid batch.
func (k *compactionClient) storedValues(n *cluster.Node) (values map[record.Offset]string, end record.Offset) {
	values = map[record.Offset]string{}
	folder := n.Disk.FolderOf(KeptTopic + "-0")
	names, _ := n.Disk.Names(folder)
	for _, name := range names { // sorted
		if base, ok := formats.ParseLog(name); !ok || base != end {
			continue
		}
		data, _ := n.Disk.Peek(folder + "/" + name)
		for it := record.Batches(data); it.Next() && it.Batch.CheckCRC() == nil; end = it.Batch.NextOffset() {
			for records := it.Batch.Records(k.client.W.Codec, nil); records.Next(); {
				values[it.Batch.BaseOffset+record.Offset(records.Record.OffsetDelta)] = string(records.Record.Value)
			}
		}
	}
	return values, end
}
