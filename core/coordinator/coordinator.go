// Package coordinator is what the coordinators of groups and of transactions have in common: a
// Machine keeps the state of one partition of an internal topic, and whoever leads that partition
// calls it. It knows neither groups nor transactions.
//
// A machine decides, and then writes: it makes all its checks first, and after its first Write it
// may not refuse any more. What it writes is replayed at once, so live state and the state that the
// next leader loads come about in the same way. Only the loss of leadership takes a write back, and
// with it goes the machine.
package coordinator

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/prng"
	"odradek/core/record"
)

// Machine is the state of one led partition. The calls after Loaded come only when the whole log up
// to the beginning of this leadership is replayed.
type Machine interface {
	// Replay applies one record; stored state changes nowhere else but here and in Mark. A nil
	// value is a tombstone. Key and value are the machine's for this call only. An error keeps the
	// partition out of service.
	Replay(at record.Offset, p Producer, key, value []byte) error
	// Mark applies the end of a transaction, a control record in the machine's own log, and returns
	// the scopes whose stored state it changed.
	Mark(at record.Offset, p Producer, commit bool) []uint64
	// Loaded begins the service.
	Loaded(in *In, out *Out)
	Request(in *In, r *Request, out *Out)
	// Committed tells that a Write with this Notify is committed.
	Committed(in *In, notify uint64, out *Out)
	// Answered brings the answer to a Call; nil if none came.
	Answered(in *In, call uint64, resp kmsg.Response, out *Out)
	// Due tells that a timer's time has come; it counts as cancelled from here on.
	Due(in *In, timer uint64, out *Out)
	// TopicChanged tells that a topic was made, grown or deleted. A deleted one is no longer in the
	// image, hence the name.
	TopicChanged(in *In, id record.UUID, name string, out *Out)
	// Resigned answers the requests that wait for members. The machine is not called again.
	Resigned(out *Out)
}

// Request is a client's request. Its body has its version.
type Request struct {
	Token    uint64 // names it in the Reply
	Patient  bool   // no other request waits behind it: its answer may wait for what is about to happen
	ClientID string
	access.Subject
	Body kmsg.Request
}

// Part is what one machine is asked of a request.
type Part struct {
	Partition int32 // of the internal topic
	Request   kmsg.Request
}

// Owner returns whose state a stored record is: all keys of these topics begin with the version, and
// then with the name of the group or the transactional id.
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

// In is what a decision depends on besides the machine's own state.
type In struct {
	Mono     int64 // nanoseconds; only differences count
	Wall     record.UnixMillis
	Image    *image.Image
	Config   *config.Node // with the dynamic configs of Image
	Random   *prng.Source
	Epoch    record.Epoch      // leader epoch of the partition: the coordinator epoch of markers
	Refused  errcode.Code      // not None: nothing may be written now
	MaxBatch int32             // largest batch that the topic takes
	NextID   record.ProducerID // free to be taken; NoProducer: none at hand
	Rules    Rules
	// Explain takes why a group rebalances, or else loses a member; nil: nobody asks.
	Explain func(group, member string, rebalances bool, because string)

	// Whose is set by the machine where it works for several, or where nobody is named: the group, or
	// the transactional id, whose state it looks at. An error in the code then costs nobody else the
	// service.
	Whose string
}

// Rules says what clients may do.
type Rules interface {
	// MayDescribe reports whether a client may know of a topic.
	MayDescribe(s *access.Subject, topic string) bool
	// MayCreate reports whether a client may create a topic.
	MayCreate(s *access.Subject, topic string) bool
}

// Refusal is what a client hears if these records cannot be written as one batch now; None if they
// can.
func (in *In) Refusal(pairs ...Pair) errcode.Code {
	if in.Refused != errcode.None {
		return ClientError(in.Refused)
	}
	if Size(pairs) > int(in.MaxBatch) {
		return errcode.UnknownServerError
	}
	return errcode.None
}

// ClientError translates why a batch could not be appended into what clients of a coordinator
// understand.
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

// Producer is who wrote a batch: a transaction, or nobody.
type Producer struct {
	ID    record.ProducerID
	Epoch int16
}

// NoProducer stands in batches that belong to no transaction.
var NoProducer = Producer{ID: record.NoProducer, Epoch: record.NoProducerEpoch}
