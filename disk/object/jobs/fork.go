package jobs

import (
	"slices"

	"odradek/disk/object"
)

// markFork records that the points since the newest one of this history belong to another. While those points exist,
// later points replace the marker if it is lost, because a restore would otherwise take them for this history's.
func (t *task) markFork() error {
	b := t.job.Backup
	if !b.Forked() {
		return nil
	}
	after := b.Newest.Number
	if after > b.Fork {
		marked, err := t.hasForkMarker()
		if marked || err != nil {
			return err
		}
		if after, err = t.lastPointBeforeFork(); err != nil {
			return ignoreUnreadable(err)
		}
	}
	if after >= b.Fork {
		return nil
	}
	return t.save(t.root.ForkKey(after, b.Fork), &object.Fork{})
}

func (t *task) hasForkMarker() (found bool, err error) {
	err = t.bucket.Each(t.ctx, t.root.PointFolder(t.job.Backup.Fork), false, func(info object.Info) (bool, error) {
		_, kind, _ := t.root.ParsePointKey(info.Key)
		found = kind == object.KindFork
		return !found, nil
	})
	return found, err
}

// lastPointBeforeFork follows the links of this history back across the fork. If all of its earlier points have
// expired, it returns a number below the oldest point.
func (t *task) lastPointBeforeFork() (int64, error) {
	b := t.job.Backup
	for at := b.Newest.Number; ; {
		l, err := t.linksOf(at)
		if err != nil {
			return 0, err
		}
		for _, earlier := range slices.Backward(l.earlier) {
			if at = earlier.Number; at <= b.Fork {
				return at, nil
			}
		}
		if at >= l.Number { // it describes no earlier point
			return b.Oldest - 1, nil
		}
	}
}
