package restore

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"odradek/core/record"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
	"odradek/disk/object/points"
	"odradek/internal/admin/restore/plan"
)

// choosePoint returns the restore point to use. If the options describe an interrupted restore, that is the restore
// point of the interrupted restore. Otherwise it is the one that the options select.
func (r *restoreRun) choosePoint(ctx context.Context, ownStore string) (*points.Point, error) {
	point, err := r.interruptedRestorePoint(ctx)
	if err != nil {
		return nil, err
	}
	if point != nil {
		r.note("continuing the interrupted restore of point %d", point.Number)
		return point, nil
	}
	r.skipEmptyTarget(ctx, ownStore)
	history, err := r.backup.history(ctx, ownStore)
	if err != nil {
		return nil, err
	}
	// Only --at and the error messages need more than one restore point. Avoid downloading the others, because each is
	// as large as the cluster's metadata.
	list, err := history.Describe(ctx, cmp.Or(r.Point, math.MaxInt64), func(p tier.Stored) bool {
		return r.At.IsZero() && r.allows(p) && !p.Partial && (r.Point != 0 || !history.Abandoned(p.Number))
	})
	if err == nil && r.Point != 0 && !slices.ContainsFunc(list, r.allows) {
		list, err = history.Describe(ctx, math.MaxInt64, nil)
	}
	if err != nil {
		return nil, err
	}
	chosen, err := pick(list, history, &r.Options)
	if err != nil {
		return nil, err
	}
	r.noteForks(history, chosen)
	return r.backup.reader.Open(ctx, r.backup.store, chosen.Number)
}

func (o *Options) allows(point tier.Stored) bool {
	return (o.Point == 0 || point.Number == o.Point) && (o.At.IsZero() || int64(point.Time) <= o.At.UnixMilli())
}

// noteForks reports the histories of the backup to which the chosen restore point does not belong.
func (r *restoreRun) noteForks(history *points.History, chosen tier.Stored) {
	for _, f := range history.Forks {
		i, _ := slices.BinarySearch(history.Numbers, f.Last+1)
		if i == 0 || history.Numbers[i-1] <= f.After {
			continue
		}
		if f.After < chosen.Number && chosen.Number <= f.Last {
			r.note("point %d belongs to a history that the cluster has left; the current history continues after "+
				"point %d", chosen.Number, f.Last)
		} else if chosen.Number > f.Last {
			r.note("the backup has two histories after point %d: the current one ends with point %d, and the one "+
				"that the cluster has left ends with point %d", f.After, history.Numbers[len(history.Numbers)-1],
				history.Numbers[i-1])
		}
	}
}

// latest returns the last of the given restore points or, for --at, the one with the latest time. The two differ if a
// clock was wrong.
func (o *Options) latest(list []tier.Stored) tier.Stored {
	chosen := list[len(list)-1]
	for _, p := range slices.Backward(list) {
		if !o.At.IsZero() && p.Time > chosen.Time {
			chosen = p
		}
	}
	return chosen
}

// abandonedHistoryError returns the error for options that select a restore point of an abandoned history without
// naming that restore point explicitly.
func abandonedHistoryError(chosen tier.Stored, allowed []tier.Stored, history *points.History, o *Options) error {
	current := "  the current history has no such point"
	others := slices.DeleteFunc(allowed, func(p tier.Stored) bool { return history.Abandoned(p.Number) })
	if len(others) > 0 {
		p := o.latest(others)
		current = fmt.Sprintf("  --point %d (%s) is in the current history", p.Number, timeOf(p))
	}
	return errorOf(ErrOptions, "the backup has two histories, because the cluster's metadata was restored or a clone "+
		"has used the store; select a point:\n  --point %d (%s) is in the history that the cluster has left\n%s",
		chosen.Number, timeOf(chosen), current)
}

// pick returns the newest restore point that the options allow.
func pick(list []tier.Stored, history *points.History, o *Options) (tier.Stored, error) {
	if len(list) == 0 {
		return tier.Stored{}, errorOf(ErrNotFound, "there is no restore point at --from: the source cluster needs "+
			"backup.enable=true")
	}
	allowed := slices.DeleteFunc(slices.Clone(list), func(p tier.Stored) bool { return !o.allows(p) })
	if len(allowed) == 0 {
		first, last := list[0], list[len(list)-1]
		return tier.Stored{}, errorOf(ErrNotFound, "no restore point matches: the backup has points %d (%s) to %d "+
			"(%s); see odradek backup list", first.Number, timeOf(first), last.Number, timeOf(last))
	}
	chosen := o.latest(allowed)
	if o.Point == 0 && history.Abandoned(chosen.Number) {
		return tier.Stored{}, abandonedHistoryError(chosen, allowed, history, o)
	}
	if !chosen.Partial || o.AllowPartial {
		return chosen, nil
	}
	problem, fix := "is partial, because a partition was offline", "use --allow-partial to restore it anyway"
	if chosen.Time == record.NoTimestamp {
		problem, fix = "is corrupt, or its encryption key is missing", "select another point with --point"
	}
	for _, p := range slices.Backward(list) {
		if p.Number < chosen.Number && !p.Partial {
			fix += fmt.Sprintf("; the newest complete point before it is --point %d (%s)", p.Number, timeOf(p))
			break
		}
	}
	return tier.Stored{}, fmt.Errorf("restore point %d %s: %s", chosen.Number, problem, fix)
}

// interruptedRestorePoint returns the restore point from which one of the requested topics is already being restored,
// or nil. Since that restore began, newer restore points and the target cluster's own backup may have appeared.
func (r *restoreRun) interruptedRestorePoint(ctx context.Context) (*points.Point, error) {
	rejected := map[tier.Source]bool{} // without the topic
	for i := 0; i < len(r.inProgress) && !r.SecurityOnly; i++ {
		t := &r.inProgress[i]
		s := tier.Source{Store: t.Source.Store, Point: t.Source.Point}
		if t.Source.Prefix != r.backup.url.Prefix || cmp.Or(r.backup.store, s.Store) != s.Store || rejected[s] ||
			cmp.Or(r.Point, s.Point) != s.Point || len(r.Topics) > 0 && !r.selects(t.Name) {
			continue
		}
		rejected[s] = true
		point, err := r.backup.reader.Open(ctx, s.Store, s.Point)
		if err != nil {
			return nil, fmt.Errorf("cannot continue the restore of topic %s (delete the topic to start again): %w",
				t.Name, err)
		}
		ours, err := r.continuesRestore(ctx, point)
		if err != nil || ours {
			return point, err
		}
	}
	return nil, nil
}

func (r *restoreRun) selects(name string) bool {
	return slices.ContainsFunc(r.Topics, func(s plan.Selection) bool { return cmp.Or(s.To, s.From) == name })
}

// continuesRestore reports whether the options would create a topic that is already being restored from the given
// restore point.
func (r *restoreRun) continuesRestore(ctx context.Context, point *points.Point) (bool, error) {
	catalog, err := point.Catalog(ctx)
	if points.IsDamaged(err) {
		catalog, err = point.RecoverCatalog(ctx)
	}
	if err != nil || !r.allows(point.Stored) {
		return false, err
	}
	return slices.ContainsFunc(r.inProgress, func(t tiermsg.RestoreResult) bool {
		source, ok := catalog.TopicByID(t.Source.Topic)
		if !ok || t.Source.Store != point.Root.Store || t.Source.Point != point.Number {
			return false
		}
		if len(r.Topics) == 0 {
			return source.Name == t.Name
		}
		return slices.ContainsFunc(r.Topics, func(s plan.Selection) bool {
			return s.From == source.Name && cmp.Or(s.To, s.From) == t.Name
		})
	}), nil
}
