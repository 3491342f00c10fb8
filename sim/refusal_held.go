package sim

import (
	"fmt"
	"slices"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
)

// settled returns the metadata, if nothing that was asked for can still come or go.
func settled(n *cluster.Node) *image.Image {
	if q := n.P.Core.Quorum(); q.HighWatermark < q.LogEnd {
		return nil
	}
	return n.P.View.Image
}

// logsHeld lists the log files of clients' topics on the platter. Those topics are never deleted.
func logsHeld(n *cluster.Node) map[string][]string {
	held := map[string][]string{}
	for _, t := range n.W.Opt.Topics {
		for p := range t.Partitions {
			held[fmt.Sprintf("%s-%d", t.Name, p)] = n.LogPaths(t.Name, p)
		}
	}
	return held
}

// judgeHeld compares what is there now with what was.
func (w *run) judgeHeld() {
	r, n := w.Refusal, w.Nodes[0]
	for _, t := range w.Opt.Topics {
		for p := range t.Partitions {
			folder := fmt.Sprintf("%s-%d", t.Name, p)
			if !r.LacksName(t.Name, p) {
				continue
			}
			now := n.LogPaths(t.Name, p)
			before, deletable := r.Before.Logs[folder], w.Findings().Deletable(t.Name, p)
			for i, path := range before {
				expired := oracle.BaseOffset(path) < deletable &&
					(i+1 == len(before) || oracle.BaseOffset(before[i+1]) <= deletable)
				if !slices.Contains(now, path) && !expired && !slices.Contains(r.Wiped, true) {
					w.Fail(cluster.Correctness, "S5",
						fmt.Sprintf("the broker deleted %s, although the only fault was a corrupt "+
							"partition.metadata file in %s",
							path, folder))
				}
			}
		}
	}
	if was := r.Before.Image; was != nil && !(r.Rotten && r.Above) { // else only the topics are looked at
		w.judgeImage(was, n.P.View.Image)
	}
}

// judgeImage: a start changes nothing of the metadata but what it says of the node, and who leads a partition in which epoch.
func (w *run) judgeImage(was, is *image.Image) {
	before, after := lasting(was), lasting(is)
	if is.NextProducerID() < was.NextProducerID() {
		w.Fail(cluster.Correctness, "metadata",
			fmt.Sprintf("the next producer ID in the cluster metadata must never decrease, but a restart changed it "+
				"from %d to %d", was.NextProducerID(), is.NextProducerID()))
	}
	for i := range max(len(before), len(after)) {
		switch {
		case i >= len(before):
			w.Fail(cluster.Correctness, "metadata",
				"a restart should leave the cluster metadata unchanged, but added this record: "+
					after[i])
		case i >= len(after):
			w.Fail(cluster.Correctness, "metadata",
				"a restart should leave the cluster metadata unchanged, but lost this record: "+
					before[i])
		case before[i] != after[i]:
			w.Fail(cluster.Correctness, "metadata",
				fmt.Sprintf(
					"a restart should leave the cluster metadata unchanged, but a record is now %s, expected %s",
					after[i], before[i]))
		}
	}
}

// lasting writes the records of an image that a start does not change, in their order.
func lasting(img *image.Image) (out []string) {
	level := img.Feature(image.MetadataVersion)
	for r := range img.Records() {
		switch x := r.(type) {
		case *image.RegisterBrokerRecord, *image.RegisterControllerRecord, *image.ProducerIDsRecord:
			continue
		case *image.TierStoreRecord, *image.TierPointerRecord, *image.TierTombstoneRecord, *image.BackupRecord,
			*image.RestoreRecord, *image.NoOpRecord: // uploads, restore points and retention need no client
			continue
		case *image.PartitionRecord:
			p := *x
			p.Leader, p.LeaderEpoch, p.PartitionEpoch, p.RecoveryState, p.Isr, p.Elr, p.LastKnownElr, p.Unflushed, p.Directories = record.NoNode, 0, 0, 0, nil, nil, nil, nil, nil
			r = &p
		}
		value, err := image.AppendRecord(nil, r, image.VersionFor(r, level))
		out = append(out, fmt.Sprintf("%T %q %v", r, value, err))
	}
	return out
}
