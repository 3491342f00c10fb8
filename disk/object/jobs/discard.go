package jobs

import (
	"errors"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
	"odradek/disk/segment"
)

// checkDiscarded lists the offsets of a restarting replica that have no readable object, whether or not the manifest
// lists them as damaged. If a request fails after some progress, the job reports the progress instead of the error, so
// that a retry does not repeat its uploads.
func (t *task) checkDiscarded(index *object.Index, local object.Range) error {
	t.result.Offset = local.From
	for n := 0; t.result.Offset < local.To && n < objectsPerJob && t.result.Bytes < t.Limits.Bytes(bytesPerJob); n++ {
		next, err := t.checkFirstObject(index, object.Range{From: t.result.Offset, To: local.To})
		if err != nil && n == 0 {
			return err
		} else if err != nil {
			break
		}
		t.result.Offset = next
	}
	return nil
}

// checkFirstObject checks the object or the gap with which r begins, and returns the first offset that is left.
func (t *task) checkFirstObject(index *object.Index, r object.Range) (record.Offset, error) {
	e, err := index.Find(t.ctx, r.From)
	if err == nil {
		r.To = min(r.To, e.End)
		if err = index.Intact(object.Range{From: r.From, To: e.End}); err == nil {
			err = t.bucket.Check(t.ctx, t.partition, e, t.job.Discard.ReadsContent)
		}
		if t.job.Discard.ReadsContent {
			t.result.Bytes += e.Size
		}
	} else if i := slices.IndexFunc(index.Damaged, func(d object.Range) bool { return d.To > r.From }); i >= 0 {
		r.To = min(r.To, index.Damaged[i].To)
	} else {
		return 0, err
	}
	if !isUnreadable(err) {
		return r.To, err
	}
	if object.IsMissing(err) && t.job.All {
		if next, err := t.uploadDiscarded(index, r); err != nil || next > r.From {
			return next, err
		}
	}
	t.result.Lost = append(t.result.Lost, contract.OffsetRange{From: r.From, To: r.To})
	return r.To, nil
}

// uploadDiscarded uploads the committed and decided offsets of r that are in its first local segment, and returns the
// first offset that it has not uploaded. It skips records that it cannot read, and those of a history that an unclean
// election has replaced.
func (t *task) uploadDiscarded(index *object.Index, r object.Range) (record.Offset, error) {
	d, stored, local := t.job.Discard, stream.NewEpochs(index.Epochs), stream.NewEpochs(t.job.Epochs)
	end := d.Decided
	if last := local.At(d.LogEnd - 1); last != record.NoEpoch && last == stored.At(d.LogEnd-1) {
		end = max(end, d.Closed)
	}
	if r.To = min(r.To, end); r.From >= r.To || !sameEpochs(index.Epochs, t.job.Epochs, r) {
		return r.From, nil
	}
	var parts []segment.Part
	err := t.withView(t.job.Stream, r, func(v *segment.View) (err error) {
		parts, err = v.Parts(r.From, r.To)
		return err
	})
	if err != nil || len(parts) == 0 {
		return r.From, nil
	}
	entry, err := t.putSegment(object.Range{From: parts[0].From, To: parts[0].To})
	if _, unreadable := errors.AsType[*localError](err); unreadable {
		return r.From, nil
	}
	t.result.Bytes += entry.Size
	return parts[0].To, err
}
