package tiered

import (
	"fmt"

	"odradek/clientlib/proto"
	"odradek/core/record"
	"odradek/core/tier/tiermsg"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/requests"
)

// maxCloneLag is how far the virtual time of a clone may lag behind that of the original cluster.
const maxCloneLag = 2 * millisecond

// runClone starts a second cluster from copies of the disks, which uses the same object store. The original cluster
// stays healthy meanwhile, because a clone could not be distinguished from an original that cannot reach the store. The
// clone may change only the owner and conflict objects (oracle O8). The operator then stops the clone, and claims the
// store for the original while store requests fail at random.
func (r *run) runClone(s *script) {
	disks := r.snapshot
	if !s.OneIn(4) { // only a recent copy has the ownership token that is in the store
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
		s.Sleep(maxCloneLag)
	}
	r.w.Reach(mark.TierCloneRan)
	producing = false
	s.failStore(r.store)
	s.claim(tiermsg.Options{})
	s.verify(s.OneIn(2), nil)
	r.store.Faulty = false
	s.Insist(func() bool { return r.busy == 0 && r.store.Settled() })
}

// misuseClone performs destructive operations that are typical of a staging cluster, such as deleting topics and
// lowering their retention.
func (r *run) misuseClone(s *script) {
	s.awaitBrokers()
	for range 4 {
		switch s.SleepUpTo(second); s.rng.IntN(5) {
		case 0:
			s.Call(proto.Any(), requests.DeleteTopic(r.anyLog(s, r.topics()...).ID.Topic, 1000))
		case 1:
			s.Call(proto.Any(), requests.AlterTopic(eventsTopic, "retention.ms", "1", "local.retention.ms", "-2"))
		case 2:
			s.manageTier(1, tiermsg.Claim)
		case 3:
			s.manageTierWithOptions(1, tiermsg.Verify, tiermsg.Options{DeleteUnknown: true})
		default:
			l := r.anyLog(s, eventsTopic)
			r.produceTo(s, s.leader(l.Topic, l.ID.Partition), l)
		}
	}
	s.Sleep(2 * second) // longer than a new owner waits before it changes the store
}
