package tiered

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
	"odradek/disk/object/memstore"
	"odradek/disk/object/points"
	"odradek/internal/admin/restore/plan"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/objectstore"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// damagedBackup is the new cluster's copy of the store, in which the simulator removes or corrupts objects of the
// source cluster.
type damagedBackup struct {
	*memstore.Store
	source *run
	read   []string // the objects that were read while looking for losses
	began  bool     // a restore may already refer to segment objects, so from now on only packs are damaged
}

// Get reads an object, and records that the restore needs it.
func (d *damagedBackup) Get(ctx context.Context, key string, offset, length int64, dst []byte) ([]byte, error) {
	d.read = append(d.read, key)
	return d.Store.Get(ctx, key, offset, length, dst)
}

// damage removes or corrupts up to three needed objects whose keys end with one of the suffixes.
func (d *damagedBackup) damage(s *script, suffixes ...string) {
	for range 1 + s.rng.IntN(3) {
		suffix := scenario.Pick(s.rng, suffixes...)
		keys := slices.DeleteFunc(d.Keys(), func(key string) bool {
			return !strings.HasSuffix(key, suffix) || !slices.Contains(d.read, key)
		})
		if len(keys) == 0 {
			continue
		}
		key := scenario.Pick(s.rng, keys...)
		data, _ := d.Bytes(key)
		if d.Remove(key); s.OneIn(2) {
			data = slices.Clone(data)
			data[s.rng.IntN(len(data))]++
			d.Set(key, data)
		}
	}
}

// open reads a restore point with an empty cache.
func (d *damagedBackup) open(number int64) (*points.Point, error) {
	reader := points.New(d, scenario.TierPrefix, objectstore.Keys(d.source.opt))
	return reader.Open(context.Background(), d.source.objects.Root().Store, number)
}

// acceptLosses finds the lost records of a partition from an offset onward and accepts their loss, as `odradek restore
// --allow-loss` does. It reports whether it found any new loss.
func (t *restoration) acceptLosses(topic *plan.Topic, partition int32, from record.Offset) bool {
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

// damageAndAcceptLosses damages the backup, and accepts the resulting losses in all partitions. It may then damage more
// packs, which the restore discovers later.
func (t *restoration) damageAndAcceptLosses() {
	all := func() {
		for i := range t.plan.Topics {
			for _, id := range t.plan.Topics[i].Streams {
				t.acceptLosses(&t.plan.Topics[i], id.Partition, 0)
			}
		}
	}
	d := t.damaged
	d.read = nil
	if all(); !d.began {
		d.began = true
		d.damage(t.script, ".segment", ".segment", ".manifest", ".page", ".pack", ".part")
		all()
	}
	if t.OneIn(2) {
		d.damage(t.script, ".pack", ".part")
	}
}

// resumeAfterDamage accepts the losses that have stopped a partition's restore, and sends the restore requests again.
func (t *restoration) resumeAfterDamage(p *tiermsg.PartitionStatus) {
	i := slices.IndexFunc(t.plan.Topics, func(x plan.Topic) bool { return x.Name == p.Topic })
	if t.damaged != nil && p.Error != "" && i >= 0 &&
		t.acceptLosses(&t.plan.Topics[i], p.Partition, max(p.LogEnd, p.TierEnd)) {
		for _, req := range t.plan.Requests() {
			t.send(req)
		}
	}
}

// withoutLost returns the records of a partition that the restore has not listed as lost.
func withoutLost(records []oracle.Record, r *tier.Restore, partition int32) []oracle.Record {
	return slices.DeleteFunc(slices.Clone(records), func(x oracle.Record) bool {
		return slices.ContainsFunc(r.LostIn(partition), func(l tier.LostRange) bool {
			return l.From <= x.Offset && x.Offset < l.To
		})
	})
}

// isLastSurvivingValue reports whether r is a committed record whose later versions are all at lost offsets. The point
// itself no longer has such a record if compaction has removed it, but a damaged restore can find it in an earlier
// upload. The result is then the same as for a log that was never compacted.
func (t *restoration) isLastSurvivingValue(topic *plan.Topic, id stream.ID, r oracle.Record) bool {
	for _, l := range t.source.check.Logs(topic.From) {
		if l.ID == id {
			all := l.Visible(0, topic.Restore.Partitions[id.Partition].End)
			return !slices.Contains(oracle.LastValues(all), r) &&
				slices.Contains(oracle.LastValues(withoutLost(all, &topic.Restore, id.Partition)), r)
		}
	}
	return false
}
