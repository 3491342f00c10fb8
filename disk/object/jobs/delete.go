package jobs

import (
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
)

func (t *task) expire() error {
	e, err := t.edit()
	if err != nil {
		return err
	}
	p, dropped := &e.pointer, int64(0)
	if t.job.All {
		p.LogStart, e.epochs = p.End, stream.Epochs{} // the log may have diverged from these epochs
	}
	if err := e.dropWhile(func(o tier.Oldest) bool {
		if o.End > p.LogStart && o.Time >= t.job.Before && dropped+o.Bytes > t.job.Excess {
			return false
		}
		if t.job.Offset > 0 && o.End > max(p.LogStart, t.job.Offset) {
			return false
		}
		p.LogStart, dropped = max(p.LogStart, o.End), dropped+o.Bytes
		return true
	}); err != nil {
		return err
	}
	if dropped == 0 && p.LogStart == t.job.Pointer.LogStart && countOffsets(clampRanges(e.damaged, p)) == p.Damaged {
		return nil
	}
	return e.commit()
}

func (t *task) purge() error {
	t.result.Purged = t.job.Purged
	pointer := t.job.Pointer
	if t.job.Point != 0 {
		point, err := t.points(t.Prefix).Open(t.ctx, t.job.Store, t.job.Point)
		if err != nil { // The restore point has expired or is about to. A later job will specify the next one.
			return ignoreUnreadable(err)
		}
		partition, _ := point.Partition(t.job.Stream)
		pointer = partition.Pointer
	}
	if pointer.Sequence <= t.job.Purged {
		return nil
	}
	names, err := t.pendingDeletions(pointer.Manifest, t.job.Purged)
	if err != nil {
		return err
	}
	for _, name := range slices.Backward(names) {
		if listed, err := t.mustKeepObject(name); err != nil {
			return err
		} else if listed {
			continue
		}
		if err := t.bucket.Delete(t.ctx, t.partition.Key(name)); err != nil {
			return err
		}
	}
	t.result.Purged = pointer.Sequence
	return nil
}

// mustKeepObject reports whether a segment object must not be deleted although it is a pending deletion. There are two
// cases:
//
//   - The current manifest lists the object. An audit that rebuilds a lost manifest does not know the pending deletions
//     of earlier manifests, and may have used the object to replace a lost one.
//   - The object may contain tiered offsets whose newer object is lost. A later audit finds it as an unreferenced
//     object, and either adds it to the manifest again or determines that it can be deleted.
func (t *task) mustKeepObject(name object.Name) (bool, error) {
	offset := max(record.Offset(name.Number), t.job.Pointer.LogStart)
	if name.Kind != object.KindSegment || offset >= t.job.Pointer.End {
		return false, nil
	}
	var entry *object.Entry
	index, err := t.index()
	if err == nil {
		entry, err = index.Find(t.ctx, offset)
	}
	if index != nil && t.job.Pointer.Tiered && index.Intact(object.Range{From: offset, To: t.job.Pointer.End}) != nil {
		if keep, err := t.mayContainLost(index, name, offset); keep || err != nil {
			return keep, err
		}
	}
	if object.IsMissing(err) {
		return false, nil
	}
	return err == nil && entry.Name() == name, err
}

// mayContainLost reports whether a segment object may contain lost offsets from an offset on.
func (t *task) mayContainLost(index *object.Index, name object.Name, from record.Offset) (bool, error) {
	end := from + 1
	o, err := object.Probe[object.Footer](t.ctx, t.bucket, t.partition.Key(name))
	if err == nil {
		end = o.Footer.End
	}
	return end > from && index.Intact(object.Range{From: from, To: end}) != nil, ignoreUnreadable(err)
}

// pendingDeletions returns the objects that a manifest and its predecessors have superseded, newest first. Each old
// manifest precedes the other objects that its successor superseded. A purge deletes from the end of the list, so after
// an interruption the chain of manifests still leads to the remaining objects.
//
// The result omits the deletions of the oldest manifest if an earlier purge has processed that manifest. The sequence
// number alone does not prove this, because the core may commit a manifest under a higher number than the one in its
// name.
func (t *task) pendingDeletions(name tier.Name, purged int64) (names []object.Name, err error) {
	for unpurged := 0; name != (tier.Name{}); {
		m, err := t.oldManifest(name)
		if isUnreadable(err) {
			return names[:unpurged], nil
		} else if err != nil {
			return nil, err
		}
		if unpurged = len(names); m.Previous != (tier.Name{}) {
			names = append(names, object.ManifestName(m.Previous))
		}
		if names = append(names, m.Pending...); name.Sequence > purged {
			unpurged = len(names)
		}
		if m.Previous.Sequence >= name.Sequence {
			break
		}
		name = m.Previous
	}
	return names, nil
}

// oldManifest reads a manifest without adding it to the cache, where it would only evict current manifests.
func (t *task) oldManifest(name tier.Name) (*object.Manifest, error) {
	key := t.partition.Key(object.ManifestName(name))
	if m, cached := t.bucket.Cache.Get(key).(*object.Manifest); cached {
		return m, nil
	}
	m, _, err := object.Fetch[object.Manifest](t.ctx, t.bucket, key)
	return m, err
}

func (t *task) dropTopic() error {
	return t.bucket.Each(t.ctx, t.root.TopicKey(t.job.Stream.Topic), false, func(info object.Info) (bool, error) {
		t.result.Count++
		return true, t.bucket.Delete(t.ctx, info.Key)
	})
}
