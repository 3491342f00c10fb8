package controller

import (
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
)

// proposeISR sends AlterPartition from the current leader. Without members, it proposes the current ISR.
func (w *world) proposeISR(members ...record.NodeID) {
	w.t.Helper()
	topic, _ := w.img.Topic("t")
	p := topic.Partitions[0]
	if members == nil {
		members = p.Isr
	}
	req := alter(p, members...)
	b, _ := w.img.Broker(p.Leader)
	req.BrokerEpoch, req.Topics[0].TopicID = b.Epoch, topic.ID
	records, _ := w.s.AlterPartition(w.img, req)
	w.take(records)
}

// A replica is removed only after a leader that remains in the replica set has confirmed it, unless two up-to-date
// replicas remain.
func TestRemovalWaitsForRemainingLeader(t *testing.T) {
	for _, c := range []struct {
		name     string
		replicas []int32
		steps    func(*world)
		pending  string // the replicas after the steps, or "" if no removal is pending
		leader   record.NodeID
		done     string
	}{
		{"shrink to the leader", []int32{1, 2}, func(w *world) { w.move(1) }, "[1 2] +[] -[2]", 1, "[1] +[] -[]"},
		{"shrink to a follower", []int32{1, 2}, func(w *world) { w.move(2) }, "[2 1] +[] -[1]", 2, "[2] +[] -[]"},
		{"shrink to two", []int32{1, 2, 3}, func(w *world) { w.move(1, 2) }, "[1 2 3] +[] -[3]", 1, "[1 2] +[] -[]"},
		{"move the only replica", []int32{1}, func(w *world) { w.move(2); w.proposeISR(1, 2) },
			"[2 1] +[2] -[1]", 2, "[2] +[] -[]"},
		{"cancel", []int32{1}, func(w *world) { w.move(2, 3); w.proposeISR(1, 2); w.move() },
			"[1 2 3] +[2 3] -[2 3]", 1, "[1] +[] -[]"},
		{"cancel twice", []int32{1}, func(w *world) { w.move(2); w.move(); w.move() },
			"[1 2] +[2] -[2]", 1, "[1] +[] -[]"},
		{"change the target", []int32{1}, func(w *world) { w.move(2, 3); w.proposeISR(1, 2); w.move(4) },
			"[4 1 2 3] +[2 3 4] -[1 2 3]", 1, "[4 1] +[4] -[1]"},
		{"two stay, and one has just caught up", []int32{1, 2}, func(w *world) { w.move(3, 2); w.proposeISR(1, 2, 3) },
			"", 3, "[3 2] +[] -[]"},
		{"two stay, and none that goes is in sync", []int32{1, 2}, func(w *world) { w.move(3, 2); w.move() },
			"", 1, "[2 1] +[] -[]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := reassignmentCluster(t, "1", c.replicas...)
			if c.steps(w); c.pending != "" {
				w.wantReplicas(c.pending)
				if !w.partition("t").AwaitsRemoval() {
					t.Fatal("the leader is not asked for a proposal")
				}
				w.proposeISR()
			}
			if w.wantReplicas(c.done); w.partition("t").Leader != c.leader {
				t.Errorf("broker %d leads, want %d", w.partition("t").Leader, c.leader)
			}
		})
	}
}

func TestProposalThatHoldsTheRemovalOnlyChangesTheISR(t *testing.T) {
	w := reassignmentCluster(t, "1", 1, 2, 3)
	w.move(1)
	topic, _ := w.img.Topic("t")
	b, _ := w.img.Broker(1)
	req := alter(w.partition("t"), 1, 2)
	req.BrokerEpoch, req.Topics[0].TopicID = b.Epoch, topic.ID
	req.Topics[0].Partitions[0].UnknownTags.Set(image.HoldsRemovalTag, nil)
	records, _ := w.s.AlterPartition(w.img, req)
	w.take(records)
	if w.wantReplicas("[1 2 3] +[] -[2 3]"); len(w.partition("t").Isr) != 2 {
		t.Errorf("the ISR is %v, want two members", w.partition("t").Isr)
	}
	w.proposeISR()
	w.wantReplicas("[1] +[] -[]")
}

// Broker 2 is down for a restore when the request arrives, so it never confirms the removal and broker 1 must keep its
// replica.
func TestRemovalKeepsTheLastCurrentCopy(t *testing.T) {
	w := reassignmentCluster(t, "1", 1, 2)
	w.move(2)
	w.silence(2)
	if w.wantReplicas("[2 1] +[] -[1]"); w.partition("t").Leader != 1 {
		t.Errorf("broker %d leads, want 1", w.partition("t").Leader)
	}
}

// Broker 2 is in the ELR after a crash, and broker 4 may have records that broker 2 lacks.
func TestRemovalTakesUnverifiedReplicasOutOfTheELR(t *testing.T) {
	for level, want := range map[int16]int{evidence.Verified: 1, evidence.Unverified: 0} { // any order
		w := reassignmentCluster(t, "2", 1, 2)
		w.move(1, 4)
		w.silence(2)
		w.reregister(2, restart{level: level})
		w.move()
		w.proposeISR()
		if p := w.partition("t"); p.Moving() || len(p.Elr) != want {
			t.Errorf("level %d: the partition is %+v, want %d in the ELR", level, p, want)
		}
	}
}

func TestRemovalDoesNotWaitForAnEarlierRelease(t *testing.T) {
	w := reassignmentCluster(t, "1", 1, 2)
	w.disableRemovalConfirmation(2)
	w.move(2)
	w.wantReplicas("[2] +[] -[]")
}

// disableRemovalConfirmation makes brokers look like those of a release that does not confirm removals.
func (w *world) disableRemovalConfirmation(ids ...record.NodeID) {
	for _, id := range ids {
		b, _ := w.img.Broker(id)
		b.Features = slices.DeleteFunc(slices.Clone(b.Features), func(f image.FeatureRange) bool {
			return f.Name == image.RemovalsFeature
		})
	}
}

func TestPendingCancellationIsListedOnlyWhileOffline(t *testing.T) {
	w := reassignmentCluster(t, "1", 1)
	w.move(2)
	w.move()
	for _, want := range []int{0, 1} {
		_, resp := w.s.ListPartitionReassignments(w.img, kmsg.NewPtrListPartitionReassignmentsRequest())
		if len(resp.Topics) != want {
			t.Errorf("with leader %d, %d topics are listed, want %d", w.partition("t").Leader, len(resp.Topics), want)
		}
		w.silence(1)
	}
}

// isConfirmationRequest reports whether the only purpose of a record is to make the leader of a partition that is being
// reassigned send AlterPartition again.
func (w *world) isConfirmationRequest(r image.Record) bool {
	c := r.(*image.PartitionChangeRecord)
	for t := range w.img.Topics() {
		if t.ID == c.TopicID {
			return t.Partitions[c.PartitionID].AwaitsRemoval() && reflect.DeepEqual(c, repeat(t, c.PartitionID))
		}
	}
	return false
}
