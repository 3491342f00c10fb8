package points

import (
	"context"
	"errors"
	"slices"

	"odradek/core/record"
	"odradek/core/tier"
	"odradek/disk/object"
)

// History lists the restore points of a store.
type History struct {
	Numbers []int64 // ascending
	Damaged []int64 // ascending: the restore points that lacked records when they were stored
	// Forks are the ranges of restore points that are not part of the newest history, latest first. Either the cluster
	// abandoned them when its metadata was restored, or a clone of the cluster wrote them.
	Forks []Fork

	reader *Reader
	store  record.UUID
}

// Fork is the range of restore points from After+1 to Last.
type Fork struct{ After, Last int64 }

// History lists the restore points of a store without downloading them.
func (r *Reader) History(ctx context.Context, store record.UUID) (*History, error) {
	h, root := &History{reader: r, store: store}, object.Root{Prefix: r.Prefix, Store: store}
	var forks []Fork
	err := r.Bucket.Each(ctx, root.PointsKey(), false, func(info object.Info) (bool, error) {
		switch number, kind, _ := root.ParsePointKey(info.Key); kind {
		case object.KindPoint:
			h.Numbers = append(h.Numbers, number)
		case object.KindDamage:
			h.Damaged = append(h.Damaged, number)
		case object.KindFork:
			if after, ok := object.ParseForkKey(info.Key); ok {
				forks = append(forks, Fork{after, number})
			}
		}
		return true, nil
	})
	for _, f := range slices.Backward(forks) {
		// Ignore a fork that an abandoned history recorded, because the cluster may have returned to those restore
		// points.
		if !h.Abandoned(f.Last+1) && !h.Abandoned(f.Last) {
			h.Forks = append(h.Forks, f)
		}
	}
	return h, err
}

// Abandoned reports whether a point belongs to one of the Forks.
func (h *History) Abandoned(number int64) bool {
	return slices.ContainsFunc(h.Forks, func(f Fork) bool { return f.After < number && number <= f.Last })
}

// Describe returns the restore points with numbers up to upTo, oldest first. It searches from the newest one backwards,
// and stops at the first one for which enough returns true. It downloads only the restore points that no later one
// describes.
//
// A corrupt restore point is listed as partial, with the time NoTimestamp. The same applies to one whose encryption key
// is not configured, provided that a later one is readable.
func (h *History) Describe(ctx context.Context, upTo int64, enough func(tier.Stored) bool) (list []tier.Stored,
	err error) {
	known, readable := map[int64]tier.Stored{}, false
	for i, number := range slices.Backward(h.Numbers) {
		stored, described := known[number]
		// Download the earliest restore point that a later one describes, because it describes further ones.
		_, continued := known[h.Numbers[max(i-1, 0)]]
		if number > upTo {
			continue
		} else if !described || !continued && (enough == nil || !enough(stored)) {
			switch p, err := h.reader.Open(ctx, h.store, number); {
			case errors.Is(err, object.ErrNotFound): // it has just expired
				continue
			case object.IsMissing(err), object.IsUnknownKey(err) && readable:
				stored = tier.Stored{Number: number, Time: record.NoTimestamp, Partial: true}
			case err != nil:
				return nil, err
			default:
				stored, readable = p.Stored, true
				for _, earlier := range p.content.Earlier {
					known[earlier.Number] = earlier.Stored
				}
			}
		}
		if list = append(list, stored); enough != nil && enough(stored) {
			break
		}
	}
	slices.Reverse(list)
	return list, nil
}
