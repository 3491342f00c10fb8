package image

import (
	"odradek/core/base/coder"
	"odradek/core/record"
	"odradek/core/tier"
)

// These are the record types of tiered storage and backup. Apache Kafka and earlier releases halt when they read one,
// so a controller writes them only while tier.Feature is finalized.
const (
	TypeTierStore Type = 10_000 + iota
	TypeTierPointer
	TypeTierTombstone
	TypeBackup
	TypeRestore
	TypeEndRestore
)

// tierKinds describes the record types from TypeTierStore on, in the same way as kinds.
var tierKinds = [...]kind{
	{"TierStore", 0, func() Record { return &TierStoreRecord{} }},
	{"TierPointer", 0, func() Record { return &TierPointerRecord{} }},
	{"TierTombstone", 0, func() Record { return &TierTombstoneRecord{} }},
	{"Backup", 0, func() Record { return &BackupRecord{} }},
	{"Restore", 0, func() Record { return &RestoreRecord{} }},
	{"EndRestore", 0, func() Record { return &EndRestoreRecord{} }},
}

// TierStoreRecord replaces the state of the cluster's object store.
type TierStoreRecord struct{ tier.Store }

// Type returns TypeTierStore.
func (*TierStoreRecord) Type() Type { return TypeTierStore }

func (r *TierStoreRecord) code(c *coder.Coder, _ int16) { tier.CodeStore(c, &r.Store) }

// TierPointerRecord replaces the pointer that describes a partition's data in the object store.
type TierPointerRecord struct {
	TopicID     record.UUID
	PartitionID int32
	Pointer     tier.Pointer
}

// Type returns TypeTierPointer.
func (*TierPointerRecord) Type() Type { return TypeTierPointer }

func (r *TierPointerRecord) code(c *coder.Coder, _ int16) {
	c.UUID(&r.TopicID)
	coder.Int32(c, &r.PartitionID)
	tier.CodePointer(c, &r.Pointer)
	c.End()
}

// TierTombstoneRecord removes a tombstone or, in a snapshot, adds one.
type TierTombstoneRecord struct {
	tier.Tombstone
	Remove bool
}

// Type returns TypeTierTombstone.
func (*TierTombstoneRecord) Type() Type { return TypeTierTombstone }

func (r *TierTombstoneRecord) code(c *coder.Coder, _ int16) {
	c.UUID(&r.Topic)
	coder.Int64(c, &r.Point)
	c.Bool(&r.Remove)
	c.End()
}

// BackupRecord replaces the state of restore points.
type BackupRecord struct{ tier.Backup }

// Type returns TypeBackup.
func (*BackupRecord) Type() Type { return TypeBackup }

func (r *BackupRecord) code(c *coder.Coder, _ int16) { tier.CodeBackup(c, &r.Backup) }

// RestoreRecord marks a topic as being restored. It follows the topic's partitions, in the same batch.
type RestoreRecord struct {
	TopicID record.UUID
	Restore tier.Restore
}

// Type returns TypeRestore.
func (*RestoreRecord) Type() Type { return TypeRestore }

func (r *RestoreRecord) code(c *coder.Coder, _ int16) {
	c.UUID(&r.TopicID)
	tier.CodeRestore(c, &r.Restore)
	c.End()
}

// EndRestoreRecord ends the restore of topics. A single record lists all topics of the restore, so that it ends
// atomically.
type EndRestoreRecord struct{ TopicIDs []record.UUID }

// Type returns TypeEndRestore.
func (*EndRestoreRecord) Type() Type { return TypeEndRestore }

func (r *EndRestoreRecord) code(c *coder.Coder, _ int16) { c.UUIDs(&r.TopicIDs); c.End() }
