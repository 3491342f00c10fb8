package points

import (
	"context"
	"errors"
	"slices"

	"odradek/core/record"
	"odradek/core/tier"
	"odradek/disk/object"
)

// History is the listing of a store's points.
type History struct {
	Numbers []int64 // ascending
	Damaged []int64 // ascending: the points that lacked records when they were stored
	// Forks are the ranges of points that are not ancestors of the newest history, latest first. The cluster has left
	// them because its metadata was restored, or a clone has written them.
	Forks []Fork

	reader *Reader
	store  record.UUID
}

// Fork is the points above After up to Last.
type Fork struct{ After, Last int64 }

// History lists the points of a store, and downloads none.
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
		// A history that was left may itself have left points to which the cluster has returned.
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

// Describe returns the points up to a number, oldest first. It begins with the newest, and ends with the first for
// which enough is true. It downloads only those that no later point describes.
//
// A point that is corrupt is listed as partial, with the time NoTimestamp. So is one whose key is not configured, if a
// later point is readable.
func (h *History) Describe(ctx context.Context, upTo int64, enough func(tier.Stored) bool) (list []tier.Stored,
	err error) {
	known, readable := map[int64]tier.Stored{}, false
	for i, number := range slices.Backward(h.Numbers) {
		stored, described := known[number]
		// Of the points that a later one describes, the earliest one describes the most.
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
