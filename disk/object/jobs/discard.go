package jobs

import (
	"errors"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
)

// checkDiscarded lists the offsets of a restarting replica that have no readable object, whether or not the manifest
// lists them as damaged.
func (t *task) checkDiscarded(index *object.Index, local object.Range) error {
	at, whole, bytes := local.From, t.job.Discard.ReadsContent, int64(0)
	for n := 0; at < local.To && n < objectsPerJob && bytes < t.Limits.Bytes(bytesPerJob); n++ {
		r := object.Range{From: at}
		e, err := index.Find(t.ctx, at)
		if err == nil {
			if r.To = e.End; whole || t.job.All {
				bytes += e.Size
			}
			if err = index.Intact(r); err == nil {
				err = t.bucket.Check(t.ctx, t.partition, e, whole)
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
	t.result.Offset = at
	return nil
}

// uploadDiscarded uploads the committed and decided part of r, and returns the first offset that it has not
// uploaded. It skips records that it cannot read, and those of a history that an unclean election has replaced.
func (t *task) uploadDiscarded(index *object.Index, r object.Range) (record.Offset, error) {
	d, stored, local := t.job.Discard, stream.NewEpochs(index.Epochs), stream.NewEpochs(t.job.Epochs)
	end := d.Decided
	if last := local.At(d.LogEnd - 1); last != record.NoEpoch && last == stored.At(d.LogEnd-1) {
		end = max(end, d.Closed)
	}
	if r.To = min(r.To, end); r.From >= r.To || !sameEpochs(index.Epochs, t.job.Epochs, r) {
		return r.From, nil
	}
	_, err := t.putBySegment(r)
	if _, unreadable := errors.AsType[*localError](err); unreadable {
		return r.From, nil
	}
	return r.To, err
}
