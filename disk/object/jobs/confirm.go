package jobs

import (
	"slices"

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
		return t.uploadMissing(index, object.Range{From: r.From, To: r.To})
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

// uploadMissing uploads a lagging follower's copy of the offsets that have no readable object, whether or not the
// manifest lists them as damaged. It skips the records of a history that an unclean election has replaced. Without
// All, it only reports the first such offsets.
func (t *task) uploadMissing(index *object.Index, local object.Range) error {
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
		if r.To = min(r.To, local.To); object.IsMissing(err) {
			switch {
			case !sameEpochs(index.Epochs, t.job.Epochs, r):
				err = nil
			case t.job.All:
				_, err = t.putBySegment(r)
			default:
				err = &object.Missing{Key: "a segment object in " + t.partition.Folder(), Lost: r, Err: err}
			}
		}
		if at = r.To; err != nil {
			return err
		}
	}
	return nil
}
