package jobs

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"odradek/disk/object"
)

// expiry is one execution of TierExpirePoints.
//
// A listing may be stale, so the points are those that it has and those that the newest point describes. A call lists
// the keys only up to the oldest point that remains.
type expiry struct {
	*task
	points []object.PointInfo // ascending; the expired ones are removed
	listed []pointObject      // packs, parts and catalogs
	seen   map[int64]bool     // the points that the listing has
}

type pointObject struct {
	key    string
	number int64
	kind   object.Kind
}

func ignoreNotFound(err error) error {
	if errors.Is(err, object.ErrNotFound) {
		return nil
	}
	return err
}

func (t *task) expirePoints() error {
	x := expiry{task: t, seen: map[int64]bool{}}
	newest, err := t.loadPoint(t.job.Backup.Newest.Number)
	if err != nil {
		return err
	}
	if newest != nil {
		x.points = slices.DeleteFunc(append(slices.Clone(newest.Earlier), newest.PointInfo),
			func(p object.PointInfo) bool { return p.Number < t.job.Backup.Oldest })
	}
	if err := x.list(); err != nil {
		return err
	}
	if err := x.deletePoints(); err != nil {
		return err
	}
	// An abandoned point can have its object. A partial point after it keeps cuts that are older than its own, so it
	// must not become the oldest point, which limits the purges.
	if len(x.points) > 1 && newest != nil && x.points[1].Partial {
		isFirst := func(p object.PointInfo) bool { return p.Number == x.points[0].Number }
		if !isFirst(newest.PointInfo) && !slices.ContainsFunc(newest.Earlier, isFirst) {
			if err := t.bucket.Delete(t.ctx, t.root.PointKey(x.points[0].Number)); err != nil {
				return err
			}
			x.points = x.points[1:]
		}
	}
	if len(x.points) > 0 {
		t.done.Point = x.points[0].Number
	}
	packs, catalogs := x.needed()
	for _, o := range x.listed {
		if o.kind == object.KindCatalog && o.number < catalogs || o.kind != object.KindCatalog && o.number < packs {
			if err := t.bucket.Delete(t.ctx, o.key); err != nil {
				return err
			}
		}
	}
	return nil
}

// deletePoints deletes the expired points, oldest first, except the sources of those that remain.
func (x *expiry) deletePoints() error {
	sources := map[int64]bool{}
	for _, p := range slices.Backward(x.points) {
		if !x.expired(&p) || sources[p.Number] {
			for _, number := range p.Sources {
				sources[number] = number >= x.job.Backup.Oldest
			}
		}
	}
	var kept []object.PointInfo
	for ; len(x.points) > 0 && x.expired(&x.points[0]); x.points = x.points[1:] {
		if p := x.points[0]; sources[p.Number] {
			kept = append(kept, p)
		} else if len(kept) > 0 && !x.seen[p.Number] {
			continue // later points describe it for as long as the source stays, so it is probably deleted already
		} else if err := x.bucket.Delete(x.ctx, x.root.PointKey(p.Number)); err != nil {
			return err
		}
	}
	x.points = append(kept, x.points...)
	return nil
}

// expired is also true for a point that the metadata has dropped, because purges no longer spare its objects.
func (x *expiry) expired(p *object.PointInfo) bool {
	return p.Number < x.job.Point && (p.Time < x.job.Before || p.Number < x.job.Backup.Oldest)
}

// list stops at the first point that remains, unless the newest point is unknown, and with it what the others need.
func (x *expiry) list() error {
	described := len(x.points) > 0
	return x.bucket.Each(x.ctx, x.root.PointsKey(), false, func(info object.Info) (bool, error) {
		number, kind, ok := x.root.ParsePointKey(info.Key)
		if !ok || kind != object.KindPoint {
			if ok {
				x.listed = append(x.listed, pointObject{info.Key, number, kind})
			}
			return true, nil
		}
		x.seen[number] = true
		i, known := slices.BinarySearchFunc(x.points, number, func(p object.PointInfo, n int64) int {
			return cmp.Compare(p.Number, n)
		})
		if !known {
			p, err := object.Load[object.Point](x.ctx, x.bucket, info.Key)
			switch {
			case err == nil:
				x.points = slices.Insert(x.points, i, p.PointInfo)
			case object.IsMissing(err) && number < x.job.Point: // nothing can be restored from it
				return true, x.bucket.Delete(x.ctx, info.Key)
			case object.IsMissing(err):
				return true, nil
			default:
				return false, err
			}
		}
		return !described || x.expired(&x.points[i]), nil
	})
}

// needed returns the earliest points whose packs and catalogs must stay.
func (x *expiry) needed() (packs, catalogs int64) {
	started := x.job.Backup.Number
	switch {
	case len(x.points) == 0 && x.job.Point > started: // backup is disabled
		return math.MaxInt64, math.MaxInt64
	case len(x.points) == 0: // the next point may continue the packs of any abandoned one
		return 0, 0
	}
	packs, catalogs = started, started
	for i := range x.points {
		packs, catalogs = min(packs, x.points[i].Packs), min(catalogs, x.points[i].Catalogs)
	}
	return packs, catalogs
}
