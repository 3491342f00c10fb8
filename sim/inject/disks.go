package inject

import (
	"slices"

	"odradek/core/contract"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// aimAtHandover has a blow fall at one of the operations by which a copy takes over, now and then:
// the power fails, or one of the two directories does.
func aimAtHandover(n *cluster.Node) {
	if w := n.W; w.Phase != cluster.PhaseSafety || !w.Opt.Disks.Aims {
		return
	}
	switch draw := n.RNG.IntN(12); {
	case draw < 3:
		n.CutAt = n.Disk.Ops() + 1 + n.RNG.IntN(12)
	case draw == 3:
		armDisk(n, scenario.Pick(&n.RNG, scenario.WriteError, scenario.SyncError),
			scenario.Pick(&n.RNG, "d0/", "d1/", "d1/"), false, 0)
	case draw == 4:
		n.W.After(1, cluster.Event{Kind: cluster.EvCutShort, Who: n.ID, Life: n.Life})
	}
}

// handoverBlow ends the process between two steps of a handover.
func handoverBlow(n *cluster.Node) {
	if n.W.Phase == cluster.PhaseSafety && (n.RNG.IntN(2) == 0 || !losesDir(n)) {
		n.Strike(scenario.ProcessCrash)
	}
}

// aimAtTail has a batch rot that a follower has just synced and not claimed yet, now and then, and
// the power fail. Where records need that follower, the batch is not committed when it comes back.
func aimAtTail(n *cluster.Node, ev *contract.Event) (struck bool) {
	w := n.W
	if ev.Kind != contract.EvDurable || !w.Opt.Disks.Rots || !w.Opt.Disks.Aims || w.Phase != cluster.PhaseSafety ||
		w.Newest == nil {
		return false
	}
	log, here := n.P.Core.Look(ev.Stream)
	topic := slices.IndexFunc(w.Opt.Topics,
		func(t scenario.TopicOptions) bool { return t.Name == log.Topic && t.Durable() })
	if !here || log.Leading || topic < 0 || !w.Opt.Eligible {
		return false
	}
	least := w.Opt.Topics[topic].MinInsync
	// Nothing can be committed without this one, so the others stay eligible.
	if t, ok := w.Newest.TopicByID(ev.Stream.Topic); !ok ||
		len(t.Partitions[ev.Stream.Partition].Isr) > least || least < 2 {
		return false
	}
	all := n.BatchesOf(n.LogPaths(log.Topic, ev.Stream.Partition))
	if len(all) < 2 || w.Replicas.Committed(ev.Stream, oracle.BatchOf(&all[len(all)-2].Batch)) {
		return false
	}
	v := &all[len(all)-2]
	data, _ := n.Disk.DurableData(v.Path)
	n.RotsTail = true
	struck = overwrite(n, topic, ev.Stream.Partition, v, v.End-2, []byte{^data[v.End-2]})
	if n.RotsTail = false; struck {
		w.Struck(scenario.BitRot, n.Name)
		n.Strike(scenario.PowerLoss)
	}
	return struck
}
