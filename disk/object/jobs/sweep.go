package jobs

import (
	"slices"

	"odradek/core/record"
	"odradek/core/tier"
	"odradek/disk/object"
)

// sweep deletes unknown objects. Most are left by uploads whose pointer was never committed. But the metadata may be
// older than the store, so being unknown is not enough. See contract.TierSweep for the evidence that an object needs.
func (t *task) sweep() error {
	a := t.newAuditor()
	if err := run(a.listOwn, a.readManifest, a.readPages, a.findOrphans); err != nil {
		return err
	}
	if a.rebuilt || a.lostPages {
		return &object.Missing{Key: "the manifest in " + t.partition.Folder(), Err: object.ErrNotFound}
	}
	// A later leader may be about to commit its objects.
	swept := slices.DeleteFunc(slices.Clone(a.orphans), func(n object.Name) bool { return n.Epoch > t.job.Epoch })
	accounted, err := a.accountsForPoints(swept)
	if t.done.Audit.Deferred = !accounted; accounted && err == nil {
		err = a.deleteSegments(swept)
	}
	// Manifests and pages have no records, but a review needs them to adopt the segment objects that remain.
	remain := slices.ContainsFunc(a.orphans, func(n object.Name) bool { return n.Kind == object.KindSegment })
	for _, name := range swept {
		if err == nil && accounted && name.Kind != object.KindSegment && (!remain || t.job.All) {
			err = a.deleteOrphan(name)
		}
	}
	a.countOrphans()
	return err
}

func (a *auditor) deleteSegments(names []object.Name) error {
	parted := false // The histories have diverged, so the kept objects that follow need no download.
	for _, name := range names {
		kept := name.Epoch < a.job.Pointer.Fence && record.Offset(name.Number) >= a.job.Pointer.LogStart
		if name.Kind != object.KindSegment || kept && parted {
			continue
		}
		dispensable, err := a.dispensable(name)
		if parted = parted || kept && !dispensable; dispensable {
			err = a.deleteOrphan(name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (a *auditor) deleteOrphan(name object.Name) error {
	a.done.Count++
	a.orphans = slices.DeleteFunc(a.orphans, func(n object.Name) bool { return n == name })
	return a.bucket.Delete(a.ctx, a.partition.Key(name))
}

// accountsForPoints reports whether the chain of manifests reaches back to the oldest restore point. Only then do the
// pending deletions name everything that the points need.
func (a *auditor) accountsForPoints(swept []object.Name) (bool, error) {
	if a.job.Point == 0 || len(swept) == 0 {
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
	if unreadable(err) {
		return nil
	}
	return err
}

// dispensable reports whether each batch of an unknown object has another copy, or was deleted on purpose.
func (a *auditor) dispensable(name object.Name) (bool, error) {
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
			stored.To = max(rest.From, local.From)
			if same, err := a.sameInLog(&e, object.Range{From: stored.To, To: rest.To}); !same {
				return false, err
			}
		}
	}
	if stored.From < stored.To && stored.To > p.End {
		return false, nil
	}
	return a.sameInStore(&e, a.all, stored)
}
