package jobs

import (
	"slices"

	"odradek/core/record"
	"odradek/core/tier"
	"odradek/disk/object"
)

// sweep deletes unknown objects, which are objects that no manifest references. Most of them come from uploads whose
// tier pointer was never committed. However, the metadata may be older than the store, so an unknown object can hold
// the only copy of its records. contract.TierSweep lists the conditions under which an object may be deleted.
func (t *task) sweep() error {
	a := t.newAuditor()
	if err := runSteps(a.listPartition, a.readManifest, a.readPages, a.findOrphans); err != nil {
		return err
	}
	if a.manifestLost || a.lostPages {
		return &object.Missing{Key: "the manifest in " + t.partition.Folder(), Err: object.ErrNotFound}
	}
	// Skip the objects of later leader epochs, because that leader may be about to commit them.
	candidates := slices.DeleteFunc(slices.Clone(a.orphans), func(n object.Name) bool { return n.Epoch > t.job.Epoch })
	chainComplete, err := a.manifestsReachOldestPoint(candidates)
	if t.result.Audit.Deferred = !chainComplete; chainComplete && err == nil {
		err = a.deleteSegments(candidates)
	}
	// Manifests and pages contain no records, but a review needs them to adopt any remaining segment objects.
	segmentsRemain := slices.ContainsFunc(a.orphans, func(n object.Name) bool { return n.Kind == object.KindSegment })
	for _, name := range candidates {
		if err == nil && chainComplete && name.Kind != object.KindSegment && (!segmentsRemain || t.job.All) {
			err = a.deleteOrphan(name)
		}
	}
	a.countOrphans()
	return err
}

func (a *auditor) deleteSegments(names []object.Name) error {
	diverged := false // once the histories have diverged, later fenced objects are kept without a download
	for _, name := range names {
		fenced := name.Epoch < a.job.Pointer.Fence && record.Offset(name.Number) >= a.job.Pointer.LogStart
		if name.Kind != object.KindSegment || fenced && diverged {
			continue
		}
		deletable, err := a.canDelete(name)
		if diverged = diverged || fenced && !deletable; deletable {
			err = a.deleteOrphan(name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (a *auditor) deleteOrphan(name object.Name) error {
	a.result.Count++
	a.orphans = slices.DeleteFunc(a.orphans, func(n object.Name) bool { return n == name })
	return a.bucket.Delete(a.ctx, a.partition.Key(name))
}

// manifestsReachOldestPoint reports whether the chain of manifests reaches back to the oldest restore point. Only in
// that case do the manifests and their pending deletions list every object that the restore points depend on.
func (a *auditor) manifestsReachOldestPoint(candidates []object.Name) (bool, error) {
	if a.job.Point == 0 || len(candidates) == 0 {
		return true, nil
	}
	point, err := a.points(a.Prefix).Open(a.ctx, a.job.Store, a.job.Point)
	if err != nil {
		return false, ignoreUnreadable(err)
	}
	oldest, _ := point.Partition(a.job.Stream)
	for name := a.job.Pointer.Manifest; name != (tier.Name{}); {
		m, err := a.oldManifest(name)
		if err != nil {
			return false, ignoreUnreadable(err)
		}
		if name == oldest.Pointer.Manifest {
			return true, nil
		}
		if m.Previous.Sequence >= name.Sequence {
			return false, nil
		}
		name = m.Previous
	}
	return oldest.Pointer.Manifest == tier.Name{}, nil
}

func ignoreUnreadable(err error) error {
	if isUnreadable(err) {
		return nil
	}
	return err
}

// canDelete reports whether each batch of an unknown object has another copy or was deleted intentionally.
func (a *auditor) canDelete(name object.Name) (bool, error) {
	if a.job.All {
		return true, nil
	}
	o, err := object.Probe[object.Footer](a.ctx, a.bucket, a.partition.Key(name))
	if err != nil {
		return false, ignoreUnreadable(err)
	}
	p, e := &a.job.Pointer, o.Footer.Entry(name, o.Envelope.Header.Tail(), o.Size)
	e.Restored = true // it may be a copy, whose footer names another topic
	rest := e.Range()
	if name.Epoch >= p.Fence {
		rest.From = max(rest.From, p.LogStart)
	}
	stored := rest
	if len(a.job.Ranges) > 0 && rest.From < rest.To {
		if local := a.job.Ranges[0]; local.From < rest.To && rest.To <= local.To {
			inLog := object.Range{From: max(rest.From, local.From), To: rest.To}
			// If compaction has changed the log, the listed objects may still have the same batches. A fenced object
			// that differs from the log is kept, because it may belong to another history.
			if same, err := a.sameInLog(&e, inLog); same {
				stored.To = inLog.From
			} else if err != nil || name.Epoch < p.Fence {
				return false, err
			}
		}
	}
	if stored.From < stored.To && stored.To > p.End {
		return false, nil
	}
	return a.sameInStore(&e, a.all, stored)
}
