package image

import (
	"iter"

	"odradek/core/record"
	"odradek/core/tier"
)

// TierStore returns the state of the cluster's object store. The caller must not modify it.
func (img *Image) TierStore() *tier.Store { return &tier.Store{} }

// TierPointer returns a partition's pointer, which is zero if it has none.
func (img *Image) TierPointer(topic record.UUID, partition int32) tier.Pointer { return tier.Pointer{} }

// Tombstones yields the deleted topics that may still have objects, in a fixed order.
func (img *Image) Tombstones() iter.Seq[tier.Tombstone] { return func(func(tier.Tombstone) bool) {} }

// Backup returns the state of restore points. The caller must not modify it. Images between which it has not changed
// return the same pointer.
func (img *Image) Backup() *tier.Backup { return &tier.Backup{} }

// Restoring returns the restore of a topic, or nil. The caller must not modify it.
func (img *Image) Restoring(topic record.UUID) *tier.Restore { return nil }

// Borrows reports whether a topic is being restored or has borrowed objects.
func (img *Image) Borrows() bool { return false }

// BrokerWithoutBackup returns an unfenced broker that has registered without backup.enable, or nil.
func (img *Image) BrokerWithoutBackup() *Broker { return nil }
