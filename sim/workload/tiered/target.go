package tiered

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/core/tier/tiermsg"
	"odradek/disk/object/memstore"
	"odradek/sim/cluster"
	"odradek/sim/oracle/tiercheck"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// restoreIntoNewCluster runs a second, empty cluster on a copy of the store, and restores the oldest and the newest
// restore point into it.
func (r *run) restoreIntoNewCluster() {
	objects := r.copyOfStore()
	c := r.newCluster("target", r.w.Opt.RestoreTarget(), objects, 0)
	defer c.Close()
	c.store.OnDelete = func(_ record.NodeID, key string) {
		if strings.HasPrefix(key, r.objects.Root().Key()) {
			c.Fail(cluster.Correctness, "O3", "a restore has changed "+key+" in its source")
		}
	}
	c.store.OnWrite = func(node record.NodeID, key string, _ []byte) { c.store.OnDelete(node, key) }
	c.run(func(s *script) { r.restoreAndCompare(s, objects) })
}

func (r *run) restoreAndCompare(s *script, objects *memstore.Store) {
	s.awaitBrokers()
	retained := slices.DeleteFunc(slices.Clone(r.points.Stored), func(x *tiercheck.Point) bool {
		return x.Expired || x.Partial
	})
	if s.OneIn(2) {
		launch(s.w, s.rng, "crasher", func(s *script) {
			s.SleepUpTo(300 * millisecond)
			scenario.Pick(s.rng, s.w.Nodes...).Strike(scenario.ProcessCrash)
		})
	}
	var damaged *damagedBackup
	if s.OneIn(2) {
		damaged = &damagedBackup{Store: objects, source: r}
	}
	var done []*restoration
	for _, x := range slices.Compact([]*tiercheck.Point{retained[0], retained[len(retained)-1]}) {
		t := r.newRestoration(s, x, damaged, eventsTopic, plainTopic, tableTopic)
		if t != nil && t.run(func() bool { return true }) {
			done = append(done, t)
			t.deleteFirstHalf()
		}
	}
	// Wait until the new cluster has copied all the objects that it initially shares with the source cluster
	// ("borrowed" objects). It must then work without the source's objects, which are removed below.
	s.Insist(func() bool {
		return s.everyBroker(tiermsg.Status, func(resp *tiermsg.ManageTierResponse) bool {
			return !slices.ContainsFunc(resp.Partitions, func(p tiermsg.PartitionStatus) bool {
				return p.BorrowedBytes > 0
			})
		}) && !slices.ContainsFunc(s.w.Nodes, func(n *cluster.Node) bool {
			return n.P == nil || n.P.View.Image == nil || n.P.View.Image.Borrows()
		})
	})
	s.Sleep(600 * millisecond) // allow time for a purge
	for _, key := range objects.Keys() {
		if strings.HasPrefix(key, r.objects.Root().Key()) {
			objects.Remove(key)
		}
	}
	for _, t := range done {
		t.compare(0)
	}
}

// deleteFirstHalf deletes the first half of a restored tiered partition, whose records may still be only in the source
// cluster's objects.
func (t *restoration) deleteFirstHalf() {
	topic := &t.plan.Topics[0]
	span := &topic.Restore.Partitions[0]
	if topic.From != eventsTopic || t.OneIn(2) {
		return
	}
	start := (span.LogStart + span.End) / 2
	t.Insist(func() bool {
		req := requests.DeleteRecords(topic.Name, 0, int64(start), 1000)
		resp, _ := t.Call(t.leader(topic.Name, 0), req).(*kmsg.DeleteRecordsResponse)
		return resp != nil && resp.Topics[0].Partitions[0].ErrorCode == 0
	})
	span.LogStart = start
}
