package jobs

import (
	"slices"

	"odradek/disk/object"
)

// markFork writes a fork marker, which records that the restore points after the newest one of this history belong to
// another history. While those restore points exist, markFork rewrites the marker if it is lost. A restore would
// otherwise treat them as part of this history.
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

// lastPointBeforeFork returns the last restore point of this history that precedes the fork. It follows the references
// from each restore point to earlier ones. If all earlier restore points have expired, it returns a number below the
// oldest one.
func (t *task) lastPointBeforeFork() (int64, error) {
	b := t.job.Backup
	for at := b.Newest.Number; ; {
		l, err := t.loadPointLinks(at)
		if err != nil {
			return 0, err
		}
		for _, earlier := range slices.Backward(l.earlier) {
			if at = earlier.Number; at <= b.Fork {
				return at, nil
			}
		}
		if at >= l.Number { // this restore point references no earlier one
			return b.Oldest - 1, nil
		}
	}
}
