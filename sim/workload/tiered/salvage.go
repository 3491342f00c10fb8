package tiered

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"odradek/clientlib/restore/plan"
	"odradek/core/record"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
	"odradek/disk/object/memstore"
	"odradek/disk/object/points"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/objectstore"
	"odradek/sim/oracle/tiercheck"
	"odradek/sim/scenario"
)

// damagedBackup is the new cluster's copy of the store, in which objects of the source go missing or become corrupt.
type damagedBackup struct {
	source  *run
	objects *memstore.Store
}

// damage removes or corrupts up to three objects whose keys end with one of the suffixes.
func (d *damagedBackup) damage(s *script, suffixes ...string) {
	for range 1 + s.rng.IntN(3) {
		suffix := scenario.Pick(s.rng, suffixes...)
		keys := slices.DeleteFunc(d.objects.Keys(), func(key string) bool {
			return !strings.HasPrefix(key, d.source.objects.Root().Key()) || !strings.HasSuffix(key, suffix)
		})
		if len(keys) == 0 {
			continue
		}
		key := scenario.Pick(s.rng, keys...)
		data, _ := d.objects.Bytes(key)
		if d.objects.Remove(key); s.oneIn(2) {
			data = slices.Clone(data)
			data[s.rng.IntN(len(data))]++
			d.objects.Set(key, data)
		}
	}
}

// open reads a point with an empty cache.
func (d *damagedBackup) open(number int64) (*points.Point, error) {
	reader := points.New(d.objects, scenario.TierPrefix, objectstore.Keys(d.source.opt))
	return reader.Open(context.Background(), d.source.objects.Root().Store, number)
}

// survey accepts what a partition has lost from an offset on, as odradek restore --allow-loss does. It reports whether
// that is anything new.
func (t *restoration) survey(topic *plan.Topic, partition int32, from record.Offset) bool {
	var losses []plan.Loss
	point, err := t.damaged.open(t.point.Number)
	if err == nil {
		losses, err = t.plan.Survey(context.Background(), point, topic, partition, from)
	}
	if err == nil {
		err = t.plan.Accept(losses)
	}
	if err != nil {
		t.w.Fail(cluster.Correctness, "B1", fmt.Sprintf("the damaged point %d cannot be salvaged: %v", t.point.Number,
			err))
	}
	if len(losses) > 0 {
		t.source.w.Reach(mark.PointSalvaged)
	}
	return len(losses) > 0
}

// surveyAll accepts the damage that exists before the restore. Packs may be lost just after that.
func (t *restoration) surveyAll() {
	for i := range t.plan.Topics {
		for _, id := range t.plan.Topics[i].Streams {
			t.survey(&t.plan.Topics[i], id.Partition, 0)
		}
	}
	if t.oneIn(2) {
		t.damaged.damage(t.script, ".pack", ".part")
	}
}

// examine accepts the damage that has stopped a leader.
func (t *restoration) examine(p *tiermsg.PartitionStatus) {
	i := slices.IndexFunc(t.plan.Topics, func(x plan.Topic) bool { return x.Name == p.Topic })
	if t.damaged != nil && p.Error != "" && i >= 0 &&
		t.survey(&t.plan.Topics[i], p.Partition, max(p.LogEnd, p.TierEnd)) {
		for _, req := range t.plan.Requests() {
			t.send(req)
		}
	}
}

// withoutLost returns the records of a partition that the restore has not listed as lost.
func withoutLost(records []tiercheck.Record, r *tier.Restore, partition int32) []tiercheck.Record {
	return slices.DeleteFunc(slices.Clone(records), func(x tiercheck.Record) bool {
		return slices.ContainsFunc(r.LostIn(partition), func(l tier.LostRange) bool {
			return l.From <= x.Offset && x.Offset < l.To
		})
	})
}
