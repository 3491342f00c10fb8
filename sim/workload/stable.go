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

// The last stable offset of a partition moves on within a bound, whatever happens to nodes that have
// no part in that (L11). It waits for the partition's ISR and, behind a transaction, for the ISR of
// the coordinator's partition: the bound counts from when none of these was disturbed last. A
// transaction that is not decided has its timeout besides.

const (
	// stableBound is the bound where network and disks take no time. A marker may wait behind two
	// requests that each wait a second for another partition.
	stableBound = 3 * Second
	// stableTrips is how many of their longest delays are allowed besides.
	stableTrips = 4
)

// stall is a last stable offset that lies below the end of its log.
type stall struct {
	at     record.Offset
	epochs [2]int32      // of its partition, and of the coordinator's: other leaders and ISRs begin anew
	holder oracle.Holder // as it was first seen, or when it was decided
	since  Time
}

// CheckStableOffsets looks at every partition that transactions write to.
func (w *Driver) CheckStableOffsets() {
	img := w.Newest
	if n := w.Nodes[0]; w.Alone() && n.Serving() {
		img = n.P.View.Image
	}
	if w.chain == nil || img == nil || w.Mixed() { // a release does not tell its stable offsets
		return
	}
	names := []string{config.GroupsTopic}
	for _, s := range w.chain.stages {
		names = append(names, s.to)
	}
	was := w.stalls
	w.stalls = map[stream.ID]stall{}
	for _, name := range names {
		t, there := img.Topic(name)
		for i := 0; there && i < len(t.Partitions); i++ {
			w.checkStableOffset(img, cluster.PlaceOf(t, int32(i)), was)
		}
	}
}

func (w *Driver) checkStableOffset(img *image.Image, at cluster.Place, stalls map[stream.ID]stall) {
	leader := w.LeaderIn(at)
	if leader == nil {
		return
	}
	state, _ := leader.P.Core.Look(at.ID)
	stable := leader.P.Core.LastStable(at.ID)
	was, stalled := stalls[at.ID]
	if stalled && was.holder.ID != "" && stable > was.at && w.IsAnyAway(at) {
		w.Reach(mark.StableAmidFaults)
	}
	if stable >= state.LogEnd {
		return
	}
	s := stall{at: stable, holder: w.Txns.Holder(leader.Self(), at.ID, stable), since: w.Now}
	needs := []cluster.Place{at}
	if t, ok := img.Topic(config.TransactionsTopic); ok && s.holder.ID != "" {
		needs = append(needs, cluster.PlaceOf(t, coordinator.PartitionFor(s.holder.ID, int32(len(t.Partitions)))))
	}
	for i, p := range needs {
		s.epochs[i] = p.PartitionEpoch
	}
	switch {
	case !stalled || was.at != s.at || was.epochs != s.epochs:
	case was.holder.Open && was.holder != s.holder:
		s.holder.Open, s.holder.TimeoutMs = false, 0 // what is open now is its producer's next one
	default:
		s = was
	}
	s.since = max(s.since, w.DisturbedUntil(needs))
	w.stalls[at.ID] = s
	if w.Now > s.since+Time(s.holder.TimeoutMs)*Millisecond+stableBound+stableTrips*w.Opt.LongestTrip() {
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
