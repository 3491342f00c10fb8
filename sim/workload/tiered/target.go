package tiered

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/tier/tiermsg"
	"odradek/disk/object/memstore"
	"odradek/sim/cluster"
	"odradek/sim/inject"
	"odradek/sim/objectstore"
	"odradek/sim/oracle/tiercheck"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

// targetBound limits the virtual time of the new cluster.
const targetBound = 120 * second

// noPhases is the phases of the new cluster, which has only one.
type noPhases struct{}

func (noPhases) Enter(cluster.Phase) {}
func (noPhases) Check()              {}

// restoreElsewhere runs a second, empty cluster on a copy of the store, and restores the oldest and the newest point
// into it. The first cluster stands still meanwhile.
func (r *run) restoreElsewhere() {
	cfg := cluster.Config{Options: r.w.Opt.RestoreTarget(), Codec: r.w.Codec, BlackBox: true, Shadow: r.w.Cfg.Shadow}
	if trace := r.w.Cfg.Trace; trace != nil {
		cfg.Trace = func(line []byte) { trace(append([]byte("target "), line...)) }
	}
	w := workload.NewDriver(inject.NewInjector(cluster.NewWorld(cfg)))
	defer w.Close()
	w.Phases = noPhases{}
	w.BeginHistory()
	w.Found()
	objects := memstore.New()
	for _, key := range r.store.Objects.Keys() {
		data, _ := r.store.Objects.Bytes(key)
		objects.Set(key, data)
	}
	store := objectstore.New(w.World, objects)
	store.Faulty = true
	store.OnWrite = func(key string) {
		if strings.HasPrefix(key, r.objects.Root().Key()) {
			w.Fail(cluster.Correctness, "O3", "a restore has changed "+key+" in its source")
		}
	}
	store.OnDelete = store.OnWrite
	for _, n := range w.Nodes {
		w.After(0, cluster.Event{Kind: cluster.EvStart, Who: n.ID, Life: n.Life})
	}
	done := false
	launch(w, &r.rng, "restorer", func(s *script) {
		r.restoreInto(s, objects)
		done = true
	})
	for !done && w.Failure == nil {
		e, ok := w.Heap.Pop()
		if w.Now, w.Events = e.At, w.Events+1; !ok || w.Now > targetBound {
			w.Fail(cluster.Liveness, "B1", "the restore does not finish")
			break
		}
		w.Dispatch(&e)
	}
	r.w.Note("world", fmt.Sprintf("the new cluster has ended after %d events", w.Events))
	if f := w.Failure; f != nil {
		r.w.Fail(f.Outcome, f.Oracle, "in the new cluster: "+f.Found)
	}
}

func (r *run) restoreInto(s *script, objects *memstore.Store) {
	s.insist(func() bool {
		return s.everyBroker(tiermsg.Status, func(*tiermsg.ManageTierResponse) bool { return true })
	})
	retained := slices.DeleteFunc(slices.Clone(r.points.Stored), func(x *tiercheck.Point) bool {
		return x.Expired || x.Partial
	})
	if s.oneIn(2) {
		launch(s.w, s.rng, "crasher", func(s *script) {
			s.pause(300 * millisecond)
			scenario.Pick(s.rng, s.w.Nodes...).Strike(scenario.ProcessCrash)
		})
	}
	var damaged *damagedBackup
	if s.oneIn(2) {
		damaged = &damagedBackup{Store: objects, source: r}
	}
	var done []*restoration
	for _, x := range slices.Compact([]*tiercheck.Point{retained[0], retained[len(retained)-1]}) {
		t := r.newRestoration(s, x, damaged, events, plain, table)
		if t != nil && t.run(func() bool { return true }) {
			done = append(done, t)
			t.trimStart()
		}
	}
	// Once nothing is borrowed, the new cluster needs its source no more.
	s.insist(func() bool {
		return s.everyBroker(tiermsg.Status, func(resp *tiermsg.ManageTierResponse) bool {
			return !slices.ContainsFunc(resp.Partitions, func(p tiermsg.PartitionStatus) bool {
				return p.BorrowedBytes > 0
			})
		}) && !slices.ContainsFunc(s.w.Nodes, func(n *cluster.Node) bool {
			return n.P == nil || n.P.View.Image == nil || n.P.View.Image.Borrows()
		})
	})
	s.sleep(600 * millisecond) // for a purge
	for _, key := range objects.Keys() {
		if strings.HasPrefix(key, r.objects.Root().Key()) {
			objects.Remove(key)
		}
	}
	for _, t := range done {
		t.compare(0)
	}
}

// trimStart deletes the first half of a restored tiered partition, which may still be borrowed.
func (t *restoration) trimStart() {
	topic := &t.plan.Topics[0]
	span := &topic.Restore.Partitions[0]
	if topic.From != events || t.oneIn(2) {
		return
	}
	start := (span.LogStart + span.End) / 2
	t.insist(func() bool {
		resp, _ := t.call(t.leader(topic.Name, 0), &kmsg.DeleteRecordsRequest{TimeoutMillis: 1000,
			Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: topic.Name,
				Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: int64(start)}}}},
		}).(*kmsg.DeleteRecordsResponse)
		return resp != nil && resp.Topics[0].Partitions[0].ErrorCode == 0
	})
	span.LogStart = start
}
