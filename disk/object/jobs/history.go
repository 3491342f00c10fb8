package jobs

import (
	"slices"

	"odradek/disk/object"
)

// Each restore point contains a description of its predecessor. Restore point numbers are grouped into blocks of these
// sizes, and the first restore point of a block also describes all of the previous block. A reader can therefore list
// all restore points with few downloads, and each one is described at most three times.
var blockSizes = []int64{256, 16}

// pointLinks is what a point object records about itself and about earlier points.
type pointLinks struct {
	object.PointInfo
	earlier []object.PointInfo
}

// loadPointLinks returns the links of a restore point. It fails if the restore point does not exist or cannot be read.
func (t *task) loadPointLinks(number int64) (*pointLinks, error) {
	const infoBytes = 80
	key := t.root.PointKey(number)
	if l, ok := t.summaries.Get(key).(*pointLinks); ok {
		return l, nil
	}
	p, err := object.Load[object.Point](t.ctx, t.bucket, key)
	if err != nil {
		return nil, err
	}
	l := &pointLinks{p.PointInfo, p.Earlier}
	t.summaries.Put(key, l, int64(len(l.earlier)+1)*infoBytes)
	return l, nil
}

// describeEarlier returns the descriptions of retained restore points to include in a new restore point, oldest first.
func (t *task) describeEarlier(number, previous int64) (infos []object.PointInfo, err error) {
	floor := previous
	for _, size := range blockSizes {
		if number/size != previous/size {
			floor = previous / size * size
			break
		}
	}
	floor = max(floor, t.job.Backup.Oldest, 1)
	for at := previous; at >= floor; {
		l, err := t.loadPointLinks(at)
		if err != nil {
			if err = ignoreUnreadable(err); err != nil {
				return nil, err
			}
			break
		}
		if len(infos) == 0 {
			infos = append(infos, l.PointInfo)
		}
		for _, info := range slices.Backward(l.earlier) {
			if info.Number >= floor && info.Number < infos[len(infos)-1].Number {
				infos = append(infos, info)
			}
		}
		if oldest := infos[len(infos)-1].Number; oldest == at || oldest == floor {
			break
		} else {
			at = oldest
		}
	}
	slices.Reverse(infos)
	return infos, nil
}
