package image

import (
	"slices"

	"odradek/core/stream"
	"odradek/core/tier"
)

// replayTier applies a record of tiered storage or backup.
func (d *Draft) replayTier(r Record) error {
	s := &d.img.tier
	switch r := r.(type) {
	case *TierStoreRecord:
		s.store = &r.Store
	case *BackupRecord:
		s.backup = &r.Backup
	case *TierPointerRecord:
		return d.replayTierPointer(r)
	case *TierTombstoneRecord:
		if !r.Remove {
			put(&s.tombstones, &d.own.tombstones, uuidKey(r.Topic), r.Tombstone)
		} else if !remove(&s.tombstones, &d.own.tombstones, uuidKey(r.Topic)) {
			return inconsistent("topic %s has no tombstone", r.Topic)
		}
	case *RestoreRecord:
		t, found := lookup(&d.img.topicIDs, uuidKey(r.TopicID))
		if !found {
			return inconsistent("no topic with ID %s exists", r.TopicID)
		}
		for i := range t.Partitions {
			d.suspendBounds(stream.ID{Topic: t.ID, Partition: int32(i)})
		}
		put(&s.restores, &d.own.restores, uuidKey(r.TopicID), &r.Restore)
		d.addSource(r.Restore.Source)
	case *EndRestoreRecord:
		for _, id := range r.TopicIDs {
			if !remove(&s.restores, &d.own.restores, uuidKey(id)) {
				return inconsistent("topic %s is not being restored", id)
			}
		}
	default:
		return inconsistent("this record type cannot be applied")
	}
	return nil
}

// addSource adds a restore point to Backup.Sources if a topic is being restored from it and it belongs to this
// cluster's own object store.
func (d *Draft) addSource(source tier.Source) {
	if b := *d.img.Backup(); source.Store == d.img.TierStore().ID && !slices.Contains(b.Sources, source.Point) {
		b.Sources = append(slices.Clone(b.Sources), source.Point)
		d.img.tier.backup = &b
	}
}

func (d *Draft) replayTierPointer(r *TierPointerRecord) error {
	t, found := lookup(&d.img.topicIDs, uuidKey(r.TopicID))
	if !found || r.PartitionID < 0 || int(r.PartitionID) >= len(t.Partitions) || t.Partitions[r.PartitionID] == nil {
		return inconsistent("no topic with ID %s and partition %d exists", r.TopicID, r.PartitionID)
	}
	s, k := &d.img.tier, partitionKey{uuidKey(r.TopicID), r.PartitionID}
	if old, ok := lookup(&s.pointers, k); ok && old.Borrowed > 0 {
		s.borrowers--
	}
	if r.Pointer.Borrowed > 0 {
		s.borrowers++
	}
	put(&s.pointers, &d.own.pointers, k, &r.Pointer)
	if r.Pointer.Tiered {
		d.suspendBounds(stream.ID{Topic: r.TopicID, Partition: r.PartitionID})
	}
	return nil
}

// removeFromTier removes the tier pointers and the restore state of a deleted topic. If the topic had either, it adds a
// tombstone, so that the topic's objects are deleted later. A topic that is being restored can have objects without a
// pointer, because the restore writes a partition's first manifest before it commits the pointer.
func (d *Draft) removeFromTier(t *Topic) {
	s, stored := &d.img.tier, false
	for i := 0; i < len(t.Partitions) && s.pointers.n > 0; i++ {
		k := partitionKey{uuidKey(t.ID), int32(i)}
		p, ok := lookup(&s.pointers, k)
		if !ok {
			continue
		}
		if p.Borrowed > 0 {
			s.borrowers--
		}
		stored = remove(&s.pointers, &d.own.pointers, k)
	}
	if restoring := remove(&s.restores, &d.own.restores, uuidKey(t.ID)); stored || restoring {
		put(&s.tombstones, &d.own.tombstones, uuidKey(t.ID), tier.Tombstone{Topic: t.ID, Point: d.img.Backup().Number})
	}
}

// abandonRestorePoint abandons the restore point in progress if brokers are still recording its partition offsets.
// Offsets that were recorded by different leaders of a partition, or for different sets of partitions, would not be
// consistent.
func (d *Draft) abandonRestorePoint() {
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
