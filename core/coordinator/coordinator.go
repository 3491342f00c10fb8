// Package coordinator defines the interface that the group and transaction coordinators share. A Machine holds the
// state of one partition of an internal topic, and the leader of that partition drives it. Start with Machine, In and
// Out.
//
// A Machine validates a request completely before it writes, and must not reject the request after its first Write.
// Each write is replayed immediately, so the live state is built by the same code as the state that the next leader
// loads. Only a loss of leadership reverts a write, and that also discards the Machine.
package coordinator

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/base/timer"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
)

// Machine is the state machine of one partition that this node leads. The methods after Loaded are called only once the
// log has been replayed up to the start of this leadership.
type Machine interface {
	// Replay applies one record. Only Replay and Mark may change persistent state. A nil value is a tombstone. The key
	// and value are valid only during the call. An error keeps the partition out of service.
	Replay(at record.Offset, p Producer, key, value []byte) error
	// Mark applies a transaction marker in the coordinator's own log, and returns the scopes whose state it changed.
	Mark(at record.Offset, p Producer, commit bool) []uint64
	// Loaded is called when loading is complete, before the first request.
	Loaded(in *In, out *Out)
	Request(in *In, r *Request, out *Out)
	// Committed is called when a Write with this Notify value is committed.
	Committed(in *In, notify uint64, out *Out)
	// Answered delivers the response to a Call, or nil if the request failed.
	Answered(in *In, call uint64, resp kmsg.Response, out *Out)
	// Due is called when a timer fires. The timer is no longer set afterwards.
	Due(in *In, timer uint64, out *Out)
	// TopicChanged is called when a topic was created, expanded or deleted. It takes the name because a deleted topic
	// is no longer in the metadata image.
	TopicChanged(in *In, id record.UUID, name string, out *Out)
	// Resigned responds to all pending requests. It is the last call to the Machine.
	Resigned(out *Out)
}

// Request is a client request. Its version is set in Body.
type Request struct {
	Token    uint64 // identifies the request in the Reply
	Patient  bool   // true if no other request is queued behind this one, so the response may wait
	Conn     uint64 // identifies the connection; a later connection to this node has a higher number
	ClientID string
	access.Subject
	Body kmsg.Request
}

// Part is the part of a request that one coordinator handles.
type Part struct {
	Partition int32 // the partition of the internal topic
	Request   kmsg.Request
}

// Owner returns the group or transactional ID that a stored record belongs to. Every key in these topics starts with a
// version, followed by that name.
func Owner(key []byte) []byte {
	if len(key) < 4 {
		return nil
	}
	n := int(binary.BigEndian.Uint16(key[2:]))
	if n > len(key)-4 {
		return nil
	}
	return key[4 : 4+n]
}

// In holds the inputs of a decision other than the Machine's own state.
type In struct {
	Mono     int64 // monotonic time in nanoseconds
	Wall     record.UnixMillis
	Image    *image.Image
	Config   *config.Node // the node's configuration, including the dynamic configs in Image
	Random   *prng.Source
	Epoch    record.Epoch      // the partition's leader epoch, used as the coordinator epoch of markers
	Refused  errcode.Code      // the error that prevents writes at the moment, or None
	MaxBatch int32             // the topic's maximum batch size
	NextID   record.ProducerID // an unused producer ID, or NoProducer if none is available
	Rules    Rules
	Jumps    *timer.Jumps // of the wall clock
	// DeletionsPaused is set while Image may be older than the shard's log, and so lack topics that still exist.
	DeletionsPaused bool
	// ExpiryPaused is set while the other nodes have not confirmed this node's clock.
	ExpiryPaused bool
	// Explain, if not nil, receives the reason why a group rebalances or loses a member.
	Explain func(group, member string, rebalances bool, because string)

	// Whose is the group ID or transactional ID that the Machine is working on. The Machine sets it when a call
	// involves several IDs or does not specify one, so that a panic disables only the affected group or transactional
	// ID.
	Whose string
}

// WallForExpiry returns the time with which to compare state that expires after a period. See env.Env.ExpiryTimeFor.
func (in *In) WallForExpiry(periodMs int64) record.UnixMillis {
	if in.ExpiryPaused {
		return 0
	}
	return in.Wall - record.UnixMillis(in.Jumps.Gain(in.Mono/1_000_000, periodMs))
}

// Rules authorizes the actions that a coordinator takes on behalf of clients.
type Rules interface {
	// MayDescribe reports whether a client may describe a topic.
	MayDescribe(s *access.Subject, topic string) bool
	// MayCreate reports whether a client may create a topic.
	MayCreate(s *access.Subject, topic string) bool
}

// Refusal returns the error for the client if the records cannot be written as one batch now, or None if they can.
func (in *In) Refusal(pairs ...Pair) errcode.Code {
	if in.Refused != errcode.None {
		return ClientError(in.Refused)
	}
	if Size(pairs) > int(in.MaxBatch) {
		return errcode.UnknownServerError
	}
	return errcode.None
}

// ClientError maps an append error to an error that the clients of a coordinator understand.
func ClientError(refused errcode.Code) errcode.Code {
	switch refused {
	case errcode.NotEnoughReplicas, errcode.NotEnoughReplicasAppend, errcode.UnknownTopicOrPartition,
		errcode.RequestTimedOut:
		return errcode.CoordinatorNotAvailable
	case errcode.NotLeaderOrFollower, errcode.KafkaStorageError:
		return errcode.NotCoordinator
	case errcode.MessageTooLarge, errcode.RecordListTooLarge:
		return errcode.UnknownServerError
	}
	return refused
}

// Producer identifies the transactional producer that wrote a batch.
type Producer struct {
	ID    record.ProducerID
	Epoch int16
}

// NoProducer is the Producer of batches outside transactions.
var NoProducer = Producer{ID: record.NoProducer, Epoch: record.NoProducerEpoch}
