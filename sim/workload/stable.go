package workload

import (
	"fmt"

	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// The last stable offset of a partition must advance within a bound, whatever happens to uninvolved nodes (oracle L11).
// It depends on the partition's ISR and, if a transaction blocks it, on the ISR of the coordinator's partition. The
// bound starts after the last fault on any of those nodes. An open transaction additionally gets its timeout.

const (
	// stableOffsetTimeout is the bound with an instantaneous network and disks. A marker may queue behind two requests
	// that each wait one second for another partition.
	stableOffsetTimeout = 3 * Second
	// stableOffsetDelays is the number of worst-case network and disk delays that are added to the bound.
	stableOffsetDelays = 4
)

// stall is a last stable offset that is below the end of its log.
type stall struct {
	offset record.Offset
	epochs [2]int32      // epochs of the partition and of its coordinator's partition; a change restarts the bound
	holder oracle.Holder // the blocking transaction as first seen, or as of its commit or abort
	since  Time
}

// CheckStableOffsets checks every partition that transactions write to.
func (w *Driver) CheckStableOffsets() {
	img := w.Newest
	if n := w.Nodes[0]; w.Alone() && n.Serving() {
		img = n.P.View.Image
	}
	if w.pipeline == nil || img == nil || w.Mixed() { // An earlier release does not expose its last stable offsets.
		return
	}
	names := []string{config.GroupsTopic}
	for _, s := range w.pipeline.stages {
		names = append(names, s.outputTopic)
	}
	was := w.stalls
	w.stalls = map[stream.ID]stall{}
	for _, name := range names {
		t, exists := img.Topic(name)
		for i := 0; exists && i < len(t.Partitions); i++ {
			w.checkStableOffset(img, cluster.PlaceOf(t, int32(i)), was)
		}
	}
}

func (w *Driver) checkStableOffset(img *image.Image, at cluster.PartitionState, stalls map[stream.ID]stall) {
	leader := w.LeaderIn(at)
	if leader == nil {
		return
	}
	state, _ := leader.P.Core.Look(at.ID)
	stable := leader.P.Core.LastStable(at.ID)
	was, stalled := stalls[at.ID]
	if stalled && was.holder.ID != "" && stable > was.offset && w.AnyReplicaUnreachable(at) {
		w.Reach(mark.StableAmidFaults)
	}
	if stable >= state.LogEnd {
		return
	}
	s := stall{offset: stable, holder: w.Txns.Holder(leader.Self(), at.ID, stable), since: w.Now}
	needs := []cluster.PartitionState{at}
	if t, ok := img.Topic(config.TransactionsTopic); ok && s.holder.ID != "" {
		needs = append(needs, cluster.PlaceOf(t, coordinator.PartitionFor(s.holder.ID, int32(len(t.Partitions)))))
	}
	for i, p := range needs {
		s.epochs[i] = p.PartitionEpoch
	}
	switch {
	case !stalled || was.offset != s.offset || was.epochs != s.epochs:
	case was.holder.Open && was.holder != s.holder:
		s.holder.Open, s.holder.TimeoutMs = false, 0 // The transaction that is open now is the producer's next one.
	default:
		s = was
	}
	s.since = max(s.since, w.DisturbedUntil(needs))
	w.stalls[at.ID] = s
	if w.Now > s.since+Time(s.holder.TimeoutMs)*Millisecond+stableOffsetTimeout+stableOffsetDelays*w.Opt.LongestTrip() {
		w.Fail(cluster.Liveness, "L11",
			fmt.Sprintf("%s-%d: the last stable offset on %s is stuck at %d while the log ends at %d; %s, and no "+
				"fault has affected the nodes involved for %s", at.Topic, at.ID.Partition, leader.Name, stable,
				state.LogEnd, s.reason(), w.Now-s.since))
	}
}

func (s *stall) reason() string {
	switch {
	case s.holder.ID == "":
		return "no transaction starts at the last stable offset"
	case s.holder.Open:
		return fmt.Sprintf("the transaction with transactional ID %s is open, with a timeout of %d ms", s.holder.ID,
			s.holder.TimeoutMs)
	}
	return fmt.Sprintf("the transaction with transactional ID %s is already committed or aborted", s.holder.ID)
}
