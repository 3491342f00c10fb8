package jobs

import (
	"errors"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/object"
)

// confirm reads the footers of the objects that replace local segments, before the broker deletes those segments. This
// proves that the objects are in the store that the broker currently uses, and that the broker can decrypt them.
func (t *task) confirm() error {
	index, err := t.index()
	if err != nil {
		return err
	}
	r := t.job.Ranges[0]
	if t.job.Discards {
		return t.checkDiscarded(index, object.Range{From: r.From, To: r.To})
	} else if t.job.All {
		return t.uploadFollowerCopy(index, object.Range{From: r.From, To: r.To})
	}
	at := r.From
	for n := 0; at < r.To && n < objectsPerJob; n++ {
		e, err := index.Find(t.ctx, at)
		if err == nil {
			err = index.Intact(object.Range{From: at, To: e.End})
		}
		if err == nil {
			err = t.bucket.Check(t.ctx, t.partition, e, false)
		}
		if err != nil && at == r.From {
			return err
		} else if err != nil {
			break
		}
		at = e.End
	}
	t.result.Offset = at
	return nil
}

// uploadFollowerCopy uploads a follower's copy of damaged offsets. Only the leader can add the new objects to the
// manifest.
func (t *task) uploadFollowerCopy(index *object.Index, local object.Range) error {
	for _, d := range index.Damaged {
		d.From, d.To = max(d.From, local.From), min(d.To, local.To)
		if d.From >= d.To {
			continue
		}
		if _, err := t.putBySegment(d); err != nil {
			return err
		}
	}
	return nil
}

// checkDiscarded lists the offsets of a restarting replica that have no readable object, whether or not the manifest
// lists them as damaged.
func (t *task) checkDiscarded(index *object.Index, local object.Range) error {
	for at := local.From; at < local.To; {
		r := object.Range{From: at}
		e, err := index.Find(t.ctx, at)
		if err == nil {
			r.To = e.End
			if err = index.Intact(r); err == nil {
				err = t.bucket.Check(t.ctx, t.partition, e, false)
			}
		} else if i := slices.IndexFunc(index.Damaged, func(d object.Range) bool { return d.To > at }); i >= 0 {
			r.To = index.Damaged[i].To
		} else {
			return err
		}
		r.To = min(r.To, local.To)
		switch at = r.To; {
		case err == nil:
			continue
		case object.IsMissing(err) && t.job.All:
			if r.From, err = t.uploadDiscarded(index, r); err != nil {
				return err
			}
		case !isUnreadable(err):
			return err
		}
		if r.From < r.To {
			t.result.Lost = append(t.result.Lost, contract.OffsetRange{From: r.From, To: r.To})
		}
	}
	return nil
}

// uploadDiscarded uploads the part of r that is below the job's Offset, and returns the first offset that it has not
// uploaded. It skips records that it cannot read, and those of a history that an unclean election has replaced.
func (t *task) uploadDiscarded(index *object.Index, r object.Range) (record.Offset, error) {
	if r.To = min(r.To, t.job.Offset); r.From >= r.To || !sameEpochs(index.Epochs, t.job.Epochs, r) {
		return r.From, nil
	}
	_, err := t.putBySegment(r)
	if _, local := errors.AsType[*localError](err); local {
		return r.From, nil
	}
	return r.To, err
}
