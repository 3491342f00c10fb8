package image

import (
	"cmp"
	"iter"
	"slices"

	"odradek/core/record"
	"odradek/core/tier"
)

// Features that only appear in the registrations of brokers, and are never finalized.
const (
	TieringMarker = "odradek.tier.system.enable" // the broker has remote.log.storage.system.enable
	BackupMarker  = "odradek.backup.enable"      // the broker has backup.enable
)

// tierState is the part of a metadata image that describes the object store. It is zero in a cluster that uses none.
type tierState struct {
	store      *tier.Store
	backup     *tier.Backup
	pointers   table[partitionKey, *tier.Pointer]
	tombstones table[uuidKey, tier.Tombstone]
	restores   table[uuidKey, *tier.Restore]
	borrowers  int // the number of partitions that still read objects of the restore point that they were restored from
}

type partitionKey struct {
	topic     uuidKey
	partition int32
}

func (k partitionKey) bucket() uint8 { return k.topic.bucket() + uint8(k.partition) }
func (k partitionKey) compare(o partitionKey) int {
	return cmp.Or(k.topic.compare(o.topic), cmp.Compare(k.partition, o.partition))
}

// These empty values are returned for a metadata image without an object store or without restore points.
var (
	noStore  = tier.Store{}
	noBackup = tier.Backup{}
)

// TierStore returns the state of the cluster's object store. The caller must not modify it.
func (img *Image) TierStore() *tier.Store { return cmp.Or(img.tier.store, &noStore) }

// TierPointer returns the pointer that describes a partition's data in the object store. It returns the zero value if
// the partition has none.
func (img *Image) TierPointer(topic record.UUID, partition int32) tier.Pointer {
	if p, ok := lookup(&img.tier.pointers, partitionKey{uuidKey(topic), partition}); ok {
		return *p
	}
	return tier.Pointer{}
}

// Tombstones yields the deleted topics that may still have objects, in a fixed order.
func (img *Image) Tombstones() iter.Seq[tier.Tombstone] { return values(&img.tier.tombstones) }

// HasTombstone reports whether a deleted topic may still have objects.
func (img *Image) HasTombstone(topic record.UUID) bool {
	_, ok := lookup(&img.tier.tombstones, uuidKey(topic))
	return ok
}

// Backup returns the state of the restore points. The caller must not modify it. Two metadata images return the same
// pointer if the state has not changed between them.
func (img *Image) Backup() *tier.Backup { return cmp.Or(img.tier.backup, &noBackup) }

// Restoring returns the state of a topic's restore, or nil if the topic is not being restored. The caller must not
// modify it.
func (img *Image) Restoring(topic record.UUID) *tier.Restore {
	r, _ := lookup(&img.tier.restores, uuidKey(topic))
	return r
}

// Restores yields the topics that are being restored, by ID.
func (img *Image) Restores() iter.Seq2[*Topic, *tier.Restore] {
	return func(yield func(*Topic, *tier.Restore) bool) {
		for id, r := range entriesOf(&img.tier.restores) {
			if t, _ := lookup(&img.topicIDs, id); !yield(t, r) {
				return
			}
		}
	}
}

// Borrows reports whether any topic still depends on the restore point that it was restored from: the restore is in
// progress, or a partition still reads objects of that restore point.
func (img *Image) Borrows() bool { return img.tier.restores.n > 0 || img.tier.borrowers > 0 }

// SameTier reports whether two metadata images share all state of the object store, apart from the pointers.
func (img *Image) SameTier(other *Image) bool {
	a, b := &img.tier, &other.tier
	return a.store == b.store && a.backup == b.backup && sameTable(&a.tombstones, &b.tombstones) &&
		sameTable(&a.restores, &b.restores)
}

// BrokerWithoutBackup returns an unfenced broker that has registered without backup.enable, or nil.
func (img *Image) BrokerWithoutBackup() *Broker {
	for b := range img.Brokers() {
		if !b.Fenced && !Offers(b.Features, BackupMarker) {
			return b
		}
	}
	return nil
}

// Offers reports whether the features of a registration include level 1 of a feature.
func Offers(features []FeatureRange, name string) bool {
	return slices.ContainsFunc(features, func(f FeatureRange) bool {
		return f.Name == name && f.Min <= 1 && f.Max >= 1
	})
}

// tierRecords yields the snapshot records of tierState. They must follow the topic records, because replaying the
// creation of a topic would abandon the restore point in progress.
func (img *Image) tierRecords(yield func(Record) bool) bool {
	s := &img.tier
	// The restores come first, so that replaying them cannot add to Backup.Sources.
	for id, r := range entriesOf(&s.restores) {
		if !yield(&RestoreRecord{record.UUID(id), *r}) {
			return false
		}
	}
	if s.store != nil && !yield(&TierStoreRecord{*s.store}) || s.backup != nil && !yield(&BackupRecord{*s.backup}) {
		return false
	}
	for k, p := range entriesOf(&s.pointers) {
		if !yield(&TierPointerRecord{record.UUID(k.topic), k.partition, *p}) {
			return false
		}
	}
	for t := range img.Tombstones() {
		if !yield(&TierTombstoneRecord{Tombstone: t}) {
			return false
		}
	}
	return true
}
