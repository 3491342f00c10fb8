package image

import (
	"odradek/core/base/coder"
	"odradek/core/record"
)

// TopicRecord creates a topic without partitions.
type TopicRecord struct {
	Name    string
	ID      record.UUID
	Bounded bool // of our own: its partitions begin with committed bounds of deletion
}

// Type returns TypeTopic.
func (*TopicRecord) Type() Type { return TypeTopic }

func (r *TopicRecord) code(c *coder.Coder, _ int16) {
	c.String(&r.Name)
	c.UUID(&r.ID)
	c.TagsAndOwn(0, func(uint32) bool {
		c.OmitIf(!r.Bounded)
		c.Bool(&r.Bounded)
		return true
	})
}

// RemoveTopicRecord removes a topic with its partitions and configs.
type RemoveTopicRecord struct{ TopicID record.UUID }

// Type returns TypeRemoveTopic.
func (*RemoveTopicRecord) Type() Type { return TypeRemoveTopic }

func (r *RemoveTopicRecord) code(c *coder.Coder, _ int16) { c.UUID(&r.TopicID); c.End() }

// The directory ids that are none: Kafka reserves them for a replica of a time without directories,
// for one whose broker has yet to choose, and for one whose directory has failed.
var (
	DirMigrating  = record.UUID{}
	DirUnassigned = record.UUID{15: 1}
	DirLost       = record.UUID{15: 2}
)

// PartitionRecord creates a partition, or replaces it whole.
type PartitionRecord struct {
	PartitionID      int32
	TopicID          record.UUID
	Replicas         []record.NodeID
	Isr              []record.NodeID
	RemovingReplicas []record.NodeID
	AddingReplicas   []record.NodeID
	Leader           record.NodeID
	LeaderEpoch      record.Epoch
	PartitionEpoch   int32
	Directories      []record.UUID   // versions 1+: one for each replica, or none
	RecoveryState    int8            // 0 recovered, 1 recovering from an unclean election
	Elr              []record.NodeID // versions 2+, nil: null
	LastKnownElr     []record.NodeID // versions 2+, nil: null
	Unflushed        []record.NodeID // of our own, nil: none
}

// Type returns TypePartition.
func (*PartitionRecord) Type() Type { return TypePartition }

func (r *PartitionRecord) code(c *coder.Coder, version int16) {
	coder.Int32(c, &r.PartitionID)
	c.UUID(&r.TopicID)
	c.Nodes(&r.Replicas)
	c.Nodes(&r.Isr)
	c.Nodes(&r.RemovingReplicas)
	c.Nodes(&r.AddingReplicas)
	coder.Int32(c, &r.Leader)
	coder.Int32(c, &r.LeaderEpoch)
	coder.Int32(c, &r.PartitionEpoch)
	if version >= 1 {
		c.UUIDs(&r.Directories)
	} else {
		c.Lacks(len(r.Directories) > 0, "Directories")
	}
	c.TagsAndOwn(3, func(tag uint32) bool {
		switch {
		case tag == 0:
			c.OptInt8(&r.RecoveryState, 0)
		case tag == 1 && version >= 2:
			c.OptNodes(&r.Elr)
		case tag == 2 && version >= 2:
			c.OptNodes(&r.LastKnownElr)
		case tag == coder.OwnTag:
			c.OptNodes(&r.Unflushed)
		default:
			c.Lacks(r.Elr != nil || r.LastKnownElr != nil, "ELR")
			return false
		}
		return true
	})
}

// LeaderSame and RecoverySame leave a field of a partition as it is.
const (
	LeaderSame   record.NodeID = -2
	RecoverySame int8          = -1
)

// PartitionChangeRecord changes a partition. Nil slices leave their field as it is, empty ones empty it. NewPartitionChange gives one
// that changes nothing.
type PartitionChangeRecord struct {
	PartitionID      int32
	TopicID          record.UUID
	Isr              []record.NodeID
	Leader           record.NodeID // LeaderSame; any other, even the present leader, raises the leader epoch
	Replicas         []record.NodeID
	RemovingReplicas []record.NodeID
	AddingReplicas   []record.NodeID
	RecoveryState    int8            // RecoverySame
	Elr              []record.NodeID // versions 2+
	LastKnownElr     []record.NodeID // versions 2+
	Directories      []record.UUID   // versions 1+
	Unflushed        []record.NodeID // of our own
}

// NewPartitionChange returns a record that changes nothing yet but the partition epoch.
func NewPartitionChange() *PartitionChangeRecord {
	return &PartitionChangeRecord{Leader: LeaderSame, RecoveryState: RecoverySame}
}

// Type returns TypePartitionChange.
func (*PartitionChangeRecord) Type() Type { return TypePartitionChange }

func (r *PartitionChangeRecord) code(c *coder.Coder, version int16) {
	coder.Int32(c, &r.PartitionID)
	c.UUID(&r.TopicID)
	c.TagsAndOwn(9, func(tag uint32) bool { return r.tag(c, version, tag) })
}

func (r *PartitionChangeRecord) tag(c *coder.Coder, version int16, tag uint32) bool {
	switch {
	case tag == 0:
		c.OptNodes(&r.Isr)
	case tag == 1:
		c.OmitIf(r.Leader == LeaderSame)
		coder.Int32(c, &r.Leader)
	case tag == 2:
		c.OptNodes(&r.Replicas)
	case tag == 3:
		c.OptNodes(&r.RemovingReplicas)
	case tag == 4:
		c.OptNodes(&r.AddingReplicas)
	case tag == 5:
		c.OptInt8(&r.RecoveryState, RecoverySame)
	case tag == 6 && version >= 2:
		c.OptNodes(&r.Elr)
	case tag == 7 && version >= 2:
		c.OptNodes(&r.LastKnownElr)
	case tag == 8 && version >= 1:
		c.OptUUIDs(&r.Directories)
	case tag == coder.OwnTag:
		c.OptNodes(&r.Unflushed)
	default:
		c.Lacks(version < 2 && (r.Elr != nil || r.LastKnownElr != nil), "ELR")
		c.Lacks(version < 1 && r.Directories != nil, "Directories")
		return false
	}
	return true
}

// ClearElrRecord clears the ELR and last known ELR of a topic's partitions; "" is all topics.
type ClearElrRecord struct{ TopicName string }

// Type returns TypeClearElr.
func (*ClearElrRecord) Type() Type { return TypeClearElr }

func (r *ClearElrRecord) code(c *coder.Coder, _ int16) { c.String(&r.TopicName); c.End() }

// ResourceType is the kind of thing that a config belongs to.
type ResourceType int8

// The resources that have configs.
const (
	ResourceTopic         ResourceType = 2
	ResourceBroker        ResourceType = 4
	ResourceClientMetrics ResourceType = 16
	ResourceGroup         ResourceType = 32
)

// ConfigRecord sets one config of a resource; a nil Value deletes it. ResourceBroker with name "" is every broker's default.
type ConfigRecord struct {
	ResourceType ResourceType
	ResourceName string
	Name         string
	Value        *string
}

// Type returns TypeConfig.
func (*ConfigRecord) Type() Type { return TypeConfig }

func (r *ConfigRecord) code(c *coder.Coder, _ int16) {
	c.Int8((*int8)(&r.ResourceType))
	c.String(&r.ResourceName)
	c.String(&r.Name)
	c.NullString(&r.Value)
	c.End()
}
