package image

import (
	"slices"

	"odradek/core/tier"
)

// replayTier takes the records of tiered storage and backup.
func (d *Draft) replayTier(r Record) error {
	s := &d.img.tier
	switch r := r.(type) {
	case *TierStoreRecord:
		s.store = &r.Store
	case *BackupRecord:
		s.backup = &r.Backup
	case *TierPointerRecord:
		return d.tierPointer(r)
	case *TierTombstoneRecord:
		if !r.Remove {
			s.tombstones.put(&d.own.tombstones, uuidKey(r.Topic), r.Tombstone)
		} else if !s.tombstones.remove(&d.own.tombstones, uuidKey(r.Topic)) {
			return inconsistent("topic %s has no tombstone", r.Topic)
		}
	case *RestoreRecord:
		if _, found := d.img.topicIDs.get(uuidKey(r.TopicID)); !found {
			return inconsistent("no topic with ID %s exists", r.TopicID)
		}
		s.restores.put(&d.own.restores, uuidKey(r.TopicID), &r.Restore)
		d.addSource(r.Restore.Source)
	case *EndRestoreRecord:
		for _, id := range r.TopicIDs {
			if !s.restores.remove(&d.own.restores, uuidKey(id)) {
				return inconsistent("topic %s is not being restored", id)
			}
		}
	default:
		return inconsistent("this record type cannot be applied")
	}
	return nil
}

// addSource records that a topic is restored from one of this cluster's own points.
func (d *Draft) addSource(source tier.Source) {
	if b := *d.img.Backup(); source.Store == d.img.TierStore().ID && !slices.Contains(b.Sources, source.Point) {
		b.Sources = append(slices.Clone(b.Sources), source.Point)
		d.img.tier.backup = &b
	}
}

func (d *Draft) tierPointer(r *TierPointerRecord) error {
	t, found := d.img.topicIDs.get(uuidKey(r.TopicID))
	if !found || r.PartitionID < 0 || int(r.PartitionID) >= len(t.Partitions) || t.Partitions[r.PartitionID] == nil {
		return inconsistent("no topic with ID %s and partition %d exists", r.TopicID, r.PartitionID)
	}
	s, k := &d.img.tier, partitionKey{uuidKey(r.TopicID), r.PartitionID}
	if old, ok := s.pointers.get(k); ok && old.Borrowed > 0 {
		s.borrowers--
	}
	if r.Pointer.Borrowed > 0 {
		s.borrowers++
	}
	s.pointers.put(&d.own.pointers, k, &r.Pointer)
	return nil
}

// removeFromTier drops the pointers and the restore of a deleted topic, and leaves a tombstone if it had either. A
// restore writes a partition's first manifest before it commits the pointer.
func (d *Draft) removeFromTier(t *Topic) {
	s, stored := &d.img.tier, false
	for i := 0; i < len(t.Partitions) && s.pointers.n > 0; i++ {
		k := partitionKey{uuidKey(t.ID), int32(i)}
		p, ok := s.pointers.get(k)
		if !ok {
			continue
		}
		if p.Borrowed > 0 {
			s.borrowers--
		}
		stored = s.pointers.remove(&d.own.pointers, k)
	}
	if restoring := s.restores.remove(&d.own.restores, uuidKey(t.ID)); stored || restoring {
		s.tombstones.put(&d.own.tombstones, uuidKey(t.ID), tier.Tombstone{Topic: t.ID, Point: d.img.Backup().Number})
	}
}

// abandonPoint ends a restore point whose cuts are being taken. Cuts of different leaders of a partition, or of
// different sets of partitions, would not be consistent.
func (d *Draft) abandonPoint() {
	if b := d.img.tier.backup; b != nil && b.Phase.Cutting() {
		abandoned := *b
		abandoned.Phase = tier.Idle
		d.img.tier.backup = &abandoned
	}
}

// EndsTier reports whether a record lowers tier.Feature to 0, which drops all state of the object store.
func EndsTier(r Record) bool {
	f, ok := r.(*FeatureLevelRecord)
	return ok && f.Name == tier.Feature && f.Level == 0
}
