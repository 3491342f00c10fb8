package jobs

import "odradek/disk/object"

// confirm reads the footers of the objects that replace local segments, before the broker deletes those segments. This
// proves that the objects are in the store that the broker currently uses, and that the broker can decrypt them.
func (t *task) confirm() error {
	index, err := t.index()
	if err != nil {
		return err
	}
	r := t.job.Ranges[0]
	if t.job.Discard != nil {
		return t.checkDiscarded(index, object.Range{From: r.From, To: r.To})
	} else if t.job.All {
		return t.uploadFollowerCopy(index, object.Range{From: r.From, To: r.To})
	}
	at := r.From
	for n := 0; at < r.To && n < t.Limits.Of(objectsPerJob); n++ {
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
