package records

import (
	"odradek/core/base/coder"
	"odradek/core/record"
)

// The record types of share groups (KIP-932).
const (
	TypeShareMember         = 10
	TypeShareGroup          = 11
	TypeShareTargetMetadata = 12 // the value is a TargetMetadata
	TypeShareTarget         = 13 // the value is a TargetAssignment
	TypeShareAssignment     = 14
	TypeSharePartitions     = 15
)

// IsShare reports whether a record type belongs to share groups.
func IsShare(recordType int16) bool {
	return recordType >= TypeShareMember && recordType <= TypeSharePartitions
}

// ShareMember is Kafka's ShareGroupMemberMetadataValue.
type ShareMember struct {
	RackID               *string
	ClientID, ClientHost string
	Topics               []string
}

// Code implements Value.
func (r *ShareMember) Code(c *coder.Coder) {
	c.NullString(&r.RackID)
	c.String(&r.ClientID)
	c.String(&r.ClientHost)
	c.Strings(&r.Topics)
	c.End()
}

// ShareGroup is Kafka's ShareGroupMetadataValue.
type ShareGroup struct {
	Epoch int32
	Hash  int64 // the hash of the subscribed topics' metadata
}

// Code implements Value.
func (r *ShareGroup) Code(c *coder.Coder) {
	coder.Int32(c, &r.Epoch)
	coder.Int64(c, &r.Hash)
	c.End()
}

// ShareAssignment is Kafka's ShareGroupCurrentMemberAssignmentValue.
type ShareAssignment struct {
	Epoch, PreviousEpoch int32
	State                int8 // always 0, which means stable
	Assigned             []TopicPartitions
}

// Code implements Value.
func (r *ShareAssignment) Code(c *coder.Coder) {
	coder.Int32(c, &r.Epoch)
	coder.Int32(c, &r.PreviousEpoch)
	c.Int8(&r.State)
	coder.Array(c, &r.Assigned, minTopicBytes, codeTarget)
	c.End()
}

// SharePartitions is Kafka's ShareGroupStatePartitionMetadataValue. It lists the partitions for which the share
// coordinators store, or may store, delivery state for the group.
type SharePartitions struct {
	Initializing, Initialized []ShareTopic
	Deleting                  []ShareTopic // these topics are stored without partitions
}

// ShareTopic is a topic in SharePartitions.
type ShareTopic struct {
	ID         record.UUID
	Name       string
	Partitions []int32
}

// Code implements Value.
func (r *SharePartitions) Code(c *coder.Coder) {
	for _, list := range []*[]ShareTopic{&r.Initializing, &r.Initialized, &r.Deleting} {
		coder.Array(c, list, minTopicBytes, func(c *coder.Coder, t *ShareTopic) {
			c.UUID(&t.ID)
			c.String(&t.Name)
			if list != &r.Deleting {
				coder.Array(c, &t.Partitions, 4, coder.Int32[int32])
			}
			c.End()
		})
	}
	c.End()
}
