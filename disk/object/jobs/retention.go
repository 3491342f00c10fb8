package jobs

import (
	"errors"
	"math"
	"slices"

	"odradek/disk/object"
)

// pointExpiry is one execution of TierExpirePoints. A listing may be stale, so expiry considers both the listed restore
// points and those that later restore points describe.
type pointExpiry struct {
	*task
	points       []object.PointInfo // ascending; deletePoints removes the expired ones
	otherObjects []pointObject      // all listed objects except the point objects
	listedPoints map[int64]bool     // the restore points that appear in the listing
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
	x := pointExpiry{task: t, listedPoints: map[int64]bool{}}
	if err := runSteps(x.list, x.deletePoints); err != nil {
		return err
	}
	// The restore point in job.Point was stored and confirmed. A later one may have been abandoned, in which case it
	// does not show which objects the partial restore points after it depend on.
	if len(x.points) > 0 {
		t.result.Point = min(x.points[0].Number, t.job.Point)
	}
	packs, catalogs := x.earliestNeeded()
	for _, o := range x.otherObjects {
		if o.kind == object.KindCatalog && o.number < catalogs || o.kind != object.KindCatalog && o.number < packs {
			if err := t.bucket.Delete(t.ctx, o.key); err != nil {
				return err
			}
		}
	}
	return nil
}

// deletePoints deletes the expired restore points, oldest first. It keeps those from which a remaining restore point
// borrows objects.
func (x *pointExpiry) deletePoints() error {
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
		} else if len(kept) > 0 && !x.listedPoints[p.Number] {
			continue // probably already deleted: later restore points describe it for as long as the source is kept
		} else if err := x.bucket.Delete(x.ctx, x.root.PointKey(p.Number)); err != nil {
			return err
		}
	}
	x.points = append(kept, x.points...)
	return nil
}

func (x *pointExpiry) expired(p *object.PointInfo) bool { return p.Number < x.job.Point }

func (x *pointExpiry) list() error {
	var numbers []int64
	if err := x.bucket.Each(x.ctx, x.root.PointsKey(), false, func(info object.Info) (bool, error) {
		if number, kind, ok := x.root.ParsePointKey(info.Key); ok && kind == object.KindPoint {
			x.listedPoints[number], numbers = true, append(numbers, number)
		} else if ok {
			x.otherObjects = append(x.otherObjects, pointObject{info.Key, number, kind})
		}
		return true, nil
	}); err != nil {
		return err
	}
	return x.describe(insertNumber(numbers, x.job.Backup.Newest.Number))
}

func insertNumber(numbers []int64, n int64) []int64 {
	if i, found := slices.BinarySearch(numbers, n); !found && n > 0 {
		return slices.Insert(numbers, i, n)
	}
	return numbers
}

// describe fills in x.points, starting with the newest restore point. It downloads a restore point only if no later one
// describes it, or if it is the earliest one that they describe.
func (x *pointExpiry) describe(numbers []int64) error {
	known := map[int64]object.PointInfo{}
	for len(numbers) > 0 {
		number := numbers[len(numbers)-1]
		numbers = numbers[:len(numbers)-1]
		info, described := known[number]
		continued := false
		if n := len(numbers); n > 0 {
			_, continued = known[numbers[n-1]]
		}
		if !described || !continued && number > x.job.Backup.Oldest {
			switch l, err := x.loadPointLinks(number); {
			case err == nil:
				info, described = l.PointInfo, true
				for _, e := range l.earlier {
					if e.Number >= x.job.Backup.Oldest && e.Number < number {
						known[e.Number], numbers = e, insertNumber(numbers, e.Number)
					}
				}
			case !isUnreadable(err):
				return err
			// An unreadable restore point may depend on any pack or catalog until it expires.
			case !described && x.listedPoints[number]:
				info, described = object.PointInfo{}, true
				info.Number = number
			}
		}
		if described {
			x.points = append(x.points, info)
		}
	}
	slices.Reverse(x.points)
	return nil
}

// earliestNeeded returns the earliest restore points whose packs and catalogs must be kept.
func (x *pointExpiry) earliestNeeded() (packs, catalogs int64) {
	started := x.job.Backup.Number
	switch {
	case len(x.points) == 0 && x.job.Point > started: // backup is disabled
		return math.MaxInt64, math.MaxInt64
	case len(x.points) == 0: // the next restore point may link to the packs of any abandoned one
		return 0, 0
	}
	packs, catalogs = started, started
	for i := range x.points {
		packs, catalogs = min(packs, x.points[i].Packs), min(catalogs, x.points[i].Catalogs)
	}
	return packs, catalogs
}
