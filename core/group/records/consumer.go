package records

import (
	"odradek/core/base/coder"
	"odradek/core/record"
)

// Epoch is the first field of GroupMetadata, TargetMetadata and CurrentAssignment.
type Epoch int32

// Code implements Value.
func (e *Epoch) Code(c *coder.Coder) { coder.Int32(c, e) }

// GroupMetadata is Kafka's ConsumerGroupMetadataValue.
type GroupMetadata struct {
	Epoch int32
	Hash  int64 // the hash of the subscribed topics' metadata
}

// Code implements Value.
func (r *GroupMetadata) Code(c *coder.Coder) {
	coder.Int32(c, &r.Epoch)
	c.Tags(1, func(uint32) bool {
		c.OmitIf(r.Hash == 0)
		coder.Int64(c, &r.Hash)
		return true
	})
}

// Subscriber holds the leading fields of MemberMetadata.
type Subscriber struct {
	InstanceID, RackID   *string
	ClientID, ClientHost string
	Topics               []string
}

// Code implements Value.
func (r *Subscriber) Code(c *coder.Coder) {
	c.NullString(&r.InstanceID)
	c.NullString(&r.RackID)
	c.String(&r.ClientID)
	c.String(&r.ClientHost)
	c.Strings(&r.Topics)
}

// MemberMetadata is Kafka's ConsumerGroupMemberMetadataValue.
type MemberMetadata struct {
	Subscriber
	Regex              string // nullable in Kafka; null reads as ""
	RebalanceTimeoutMs int32
	Assignor           *string
	Classic            *ClassicMember // nil for a member of the consumer protocol
}

// Code implements Value.
func (r *MemberMetadata) Code(c *coder.Coder) {
	r.Subscriber.Code(c)
	c.String(&r.Regex)
	coder.Int32(c, &r.RebalanceTimeoutMs)
	c.NullString(&r.Assignor)
	if c.Reading() {
		r.Classic = &ClassicMember{} // this is Kafka's default, so null is always encoded explicitly
	}
	c.Tags(1, func(uint32) bool {
		coder.NullStruct(c, &r.Classic, (*ClassicMember).code)
		return true
	})
}

// ClassicMember describes a member that uses the classic protocol.
type ClassicMember struct {
	SessionTimeoutMs int32
	Protocols        []ClassicProtocol
}

// ClassicProtocol is one protocol that a ClassicMember supports.
type ClassicProtocol struct {
	Name     string
	Metadata []byte // aliases the decoded value
}

func (m *ClassicMember) code(c *coder.Coder) {
	coder.Int32(c, &m.SessionTimeoutMs)
	coder.Array(c, &m.Protocols, 3, func(c *coder.Coder, p *ClassicProtocol) {
		c.String(&p.Name)
		c.SharedBytes(&p.Metadata)
		c.End()
	})
	c.End()
}

// TargetMetadata is Kafka's ConsumerGroupTargetAssignmentMetadataValue.
type TargetMetadata struct{ Epoch int32 }

// Code implements Value.
func (r *TargetMetadata) Code(c *coder.Coder) {
	coder.Int32(c, &r.Epoch)
	c.EndUnchecked()
}

// TopicPartitions are partitions of one topic.
type TopicPartitions struct {
	TopicID    record.UUID
	Partitions []int32
	// Epochs has the member epoch in which each partition was assigned (KIP-1251), or is nil. Only
	// CurrentAssignment stores it.
	Epochs []int32
}

// minTopicBytes is the encoded size of TopicPartitions without partitions.
const minTopicBytes = 18

func (t *TopicPartitions) code(c *coder.Coder) {
	c.UUID(&t.TopicID)
	coder.Array(c, &t.Partitions, 4, coder.Int32[int32])
}

func codeTarget(c *coder.Coder, t *TopicPartitions) {
	t.code(c)
	c.End()
}

func codeAssigned(c *coder.Coder, t *TopicPartitions) {
	t.code(c)
	c.Tags(1, func(uint32) bool {
		epochs := t.Epochs
		c.OmitIf(epochs == nil)
		if coder.Array(c, &epochs, 4, coder.Int32[int32]); c.Reading() && len(epochs) == len(t.Partitions) {
			t.Epochs = epochs
		}
		return true
	})
}

// TargetAssignment is Kafka's ConsumerGroupTargetAssignmentMemberValue.
type TargetAssignment struct{ Topics []TopicPartitions }

// Code implements Value.
func (r *TargetAssignment) Code(c *coder.Coder) {
	coder.Array(c, &r.Topics, minTopicBytes, codeTarget)
	c.EndUnchecked()
}

// CurrentAssignment is Kafka's ConsumerGroupCurrentMemberAssignmentValue.
type CurrentAssignment struct {
	Epoch, PreviousEpoch int32
	State                int8
	Assigned, Revoking   []TopicPartitions
}

// Code implements Value.
func (r *CurrentAssignment) Code(c *coder.Coder) {
	coder.Int32(c, &r.Epoch)
	coder.Int32(c, &r.PreviousEpoch)
	c.Int8(&r.State)
	coder.Array(c, &r.Assigned, minTopicBytes, codeAssigned)
	coder.Array(c, &r.Revoking, minTopicBytes, codeAssigned)
	c.EndUnchecked()
}

// RegularExpression is Kafka's ConsumerGroupRegularExpressionValue.
type RegularExpression struct {
	Topics             []string // the topics that match the expression
	Version, Timestamp int64    // the metadata version and the time at which the topics were resolved
}

// Code implements Value.
func (r *RegularExpression) Code(c *coder.Coder) {
	c.Strings(&r.Topics)
	coder.Int64(c, &r.Version)
	coder.Int64(c, &r.Timestamp)
	c.EndUnchecked()
}
