package tiered

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/record"
	"odradek/core/tier/tiermsg"
	"odradek/sim/cluster"
	"odradek/sim/mark"
)

// lockstep is how far the time of a clone may lag behind that of its original.
const lockstep = 2 * millisecond

// runClone starts a second cluster from copies of the disks, on the same store. The original is healthy meanwhile,
// because nothing distinguishes a clone from an original that cannot reach the store. The clone may change only the
// owner and conflict objects (O8). Then the operator stops it, and claims the store under faults.
func (r *run) runClone(s *script) {
	disks := r.snapshot
	if !s.OneIn(4) { // only a recent copy has the token that is in the store
		disks = r.snapshotDisks()
	}
	c := r.newCluster("cloned", r.w.Opt.Copy(2), r.store.Objects, r.w.Now)
	defer c.Close()
	for i, n := range c.Nodes {
		c.install(n, disks[i])
	}
	c.store.OnDelete = func(node record.NodeID, key string) {
		if root := r.objects.Root(); key != root.OwnerKey() && key != root.ConflictKey() {
			r.w.Fail(cluster.Correctness, "O8", fmt.Sprintf("node %d of a clone changes %s while the original is "+
				"running", node, key))
		}
	}
	c.store.OnWrite = func(node record.NodeID, key string, _ []byte) { c.store.OnDelete(node, key) }
	producing := true
	r.background("tier-late-producer", func(s *script) {
		for ; producing; s.SleepUpTo(second) {
			r.produce(s, r.anyLog(s, r.topics()...))
		}
	})
	for done := c.begin(r.misuseClone); c.advance(r.w.Now, done); {
		s.Sleep(lockstep)
	}
	r.w.Reach(mark.TierCloneRan)
	producing = false
	s.failStore(r.store)
	s.claim(tiermsg.Options{})
	s.verify(s.OneIn(2), nil)
	r.store.Faulty = false
	s.Insist(func() bool { return r.busy == 0 && r.store.Settled() })
}

// misuseClone does what people do on a staging cluster.
func (r *run) misuseClone(s *script) {
	s.awaitBrokers()
	for range 4 {
		switch s.SleepUpTo(second); s.rng.IntN(5) {
		case 0:
			s.Call(proto.Any(), &kmsg.DeleteTopicsRequest{TimeoutMillis: 1000,
				Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: r.anyLog(s, r.topics()...).ID.Topic}}})
		case 1:
			s.Call(proto.Any(), &kmsg.IncrementalAlterConfigsRequest{
				Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
					ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: events,
					Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
						{Name: "retention.ms", Value: new("1")}, {Name: "local.retention.ms", Value: new("-2")}}}}})
		case 2:
			s.manage(1, tiermsg.Claim)
		case 3:
			s.manageWith(1, tiermsg.Verify, tiermsg.Options{DeleteUnknown: true})
		default:
			l := r.anyLog(s, events)
			r.produceTo(s, s.leader(l.Topic, l.ID.Partition), l)
		}
	}
	s.Sleep(2 * second) // longer than a new owner waits
}
