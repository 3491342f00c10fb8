package txn

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/limit"
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// In transaction version 0, the client adds partitions itself. In version 2, the partition leader adds them on the
// first write.
const (
	versionClientAdds int16 = 0
	versionBrokerAdds int16 = 2
)

// addPartitions adds partitions to a transaction, or only verifies that it contains them. A client's request has one
// transaction. A broker's request, from version 4 on, can have several, which Split passes here one at a time.
func (s *Shard) addPartitions(in *coordinator.In, token uint64, q *kmsg.AddPartitionsToTxnRequest, out *coordinator.Out) {
	t, version := singleTransaction(q)
	codes := s.addOrVerify(in, t, version, out)
	reply(out, token, coordinator.ScopeOf(t.TransactionalID), addPartitionsResponse(q, t, codes))
}

// singleTransaction returns the single transaction in a request, and the transaction version that the request implies.
func singleTransaction(
	q *kmsg.AddPartitionsToTxnRequest,
) (t *kmsg.AddPartitionsToTxnRequestTransaction, version int16) {
	if q.Version >= 4 {
		return &q.Transactions[0], versionBrokerAdds
	}
	t = &kmsg.AddPartitionsToTxnRequestTransaction{TransactionalID: q.TransactionalID, ProducerID: q.ProducerID,
		ProducerEpoch: q.ProducerEpoch}
	for _, topic := range q.Topics {
		t.Topics = append(t.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic(topic))
	}
	return t, versionClientAdds
}

// addPartitionsResponse builds the response in the format of the request's version.
func addPartitionsResponse(q *kmsg.AddPartitionsToTxnRequest, t *kmsg.AddPartitionsToTxnRequestTransaction,
	codes func(topicPartition) errcode.Code) kmsg.Response {
	resp := q.ResponseKind().(*kmsg.AddPartitionsToTxnResponse)
	if q.Version >= 4 {
		resp.Transactions = []kmsg.AddPartitionsToTxnResponseTransaction{transactionResult(t, codes)}
		return resp
	}
	for _, topic := range transactionResult(t, codes).Topics {
		r := kmsg.AddPartitionsToTxnResponseTopic{Topic: topic.Topic}
		for _, p := range topic.Partitions {
			code := downgradeFenced(errcode.Code(p.ErrorCode), q.Version < 2)
			r.Partitions = append(r.Partitions, kmsg.AddPartitionsToTxnResponseTopicPartition{Partition: p.Partition,
				ErrorCode: int16(code)})
		}
		resp.Topics = append(resp.Topics, r)
	}
	return resp
}

// Unknown returns an error response if a request lists partitions that cannot be added, and otherwise nil. Any broker
// can return this error, because every coordinator would return the same.
func Unknown(img *image.Image, request kmsg.Request) kmsg.Response {
	q, ok := request.(*kmsg.AddPartitionsToTxnRequest)
	if !ok {
		return nil
	}
	t, version := singleTransaction(q)
	if _, rejected := classifyPartitions(img, t, version); len(rejected) > 0 {
		return addPartitionsResponse(q, t, notAttempted(rejected))
	}
	return nil
}

// transactionResult returns the error code of each requested partition of a transaction.
func transactionResult(t *kmsg.AddPartitionsToTxnRequestTransaction,
	code func(topicPartition) errcode.Code) kmsg.AddPartitionsToTxnResponseTransaction {
	r := kmsg.AddPartitionsToTxnResponseTransaction{TransactionalID: t.TransactionalID}
	for _, topic := range t.Topics {
		a := kmsg.AddPartitionsToTxnResponseTransactionTopic{Topic: topic.Topic}
		for _, p := range topic.Partitions {
			a.Partitions = append(a.Partitions, kmsg.AddPartitionsToTxnResponseTransactionTopicPartition{Partition: p,
				ErrorCode: int16(code(topicPartition{topic.Topic, p}))})
		}
		r.Topics = append(r.Topics, a)
	}
	return r
}

// addOrVerify adds or verifies the partitions of one transaction. It adds either all of them or none.
func (s *Shard) addOrVerify(in *coordinator.In, q *kmsg.AddPartitionsToTxnRequestTransaction, version int16,
	out *coordinator.Out) func(topicPartition) errcode.Code {
	places, rejected := classifyPartitions(in.Image, q, version)
	if len(rejected) > 0 {
		return notAttempted(rejected)
	}
	producer := coordinator.Producer{ID: record.ProducerID(q.ProducerID), Epoch: q.ProducerEpoch}
	if !q.VerifyOnly {
		code := s.add(in, q.TransactionalID, producer, places, version, out)
		return func(topicPartition) errcode.Code { return code }
	}
	t, code := s.transactionFor(q.TransactionalID, producer)
	return func(p topicPartition) errcode.Code {
		if code != errNone || t.has(p) {
			return code
		}
		return errcode.TransactionAbortable
	}
}

// notAttempted returns the errors of the rejected partitions, and OPERATION_NOT_ATTEMPTED for all others.
func notAttempted(rejected map[topicPartition]errcode.Code) func(topicPartition) errcode.Code {
	return func(p topicPartition) errcode.Code {
		if code, ok := rejected[p]; ok {
			return code
		}
		return errcode.OperationNotAttempted
	}
}

// classifyPartitions separates the partitions that can be added from those that are rejected.
func classifyPartitions(img *image.Image, q *kmsg.AddPartitionsToTxnRequestTransaction,
	version int16) (places []topicPartition,
	rejected map[topicPartition]errcode.Code) {
	rejected = map[topicPartition]errcode.Code{}
	for _, t := range q.Topics {
		for _, p := range t.Partitions {
			at := topicPartition{t.Topic, p}
			switch {
			case version == versionClientAdds && config.InternalTopic(t.Topic):
				rejected[at] = errcode.TopicAuthorizationFailed // clients must use AddOffsetsToTxn
			case !exists(img, at):
				rejected[at] = errcode.UnknownTopicOrPartition
			default:
				places = append(places, at)
			}
		}
	}
	return places, rejected
}

func exists(img *image.Image, p topicPartition) bool {
	t, ok := img.Topic(p.topic)
	return ok && p.partition >= 0 && int(p.partition) < len(t.Partitions)
}

func (t *transaction) has(p topicPartition) bool {
	_, found := slices.BinarySearchFunc(t.partitions, p, comparePartitions)
	return found
}

// transactionFor returns the transaction of an ID if the producer owns it and may change it now.
func (s *Shard) transactionFor(id string, producer coordinator.Producer) (*transaction, errcode.Code) {
	t := s.ids[id]
	switch {
	case id == "":
		return nil, errcode.InvalidRequest
	case t == nil:
		return nil, errcode.InvalidProducerIDMapping
	case t.isNextProducer(producer):
		return nil, errcode.ConcurrentTransactions
	case producer.ID != t.producer:
		return nil, errcode.InvalidProducerIDMapping
	case producer.Epoch != t.epoch:
		return nil, errcode.ProducerFenced
	case t.state.decided():
		return nil, errcode.ConcurrentTransactions
	}
	return t, errNone
}

// add adds partitions to a transaction, and starts the transaction if it is not open.
func (s *Shard) add(in *coordinator.In, id string, producer coordinator.Producer, places []topicPartition,
	version int16,
	out *coordinator.Out) errcode.Code {
	t, code := s.transactionFor(id, producer)
	if code != errNone {
		return code
	}
	isNew := t.state != Ongoing
	if !isNew && !slices.ContainsFunc(places, func(p topicPartition) bool { return !t.has(p) }) {
		return errNone
	}
	if isNew && s.open >= s.config.MaxOpen {
		out.Limit = limit.Reached{Name: "open transactions of a coordinator", Value: s.config.MaxOpen,
			Remedy: "list them with odradek txn list, and lower the transaction.timeout.ms of their producers"}
		return errcode.ConcurrentTransactions // retriable, because other transactions will end
	}
	d := t.storedState
	d.partitions = slices.Concat(t.partitions, places)
	slices.SortFunc(d.partitions, comparePartitions)
	d.partitions = slices.Compact(d.partitions)
	d.state, d.previousProducer, d.version, d.updated = Ongoing, t.producer, version, in.Wall
	if isNew {
		d.began = in.Wall
	}
	if code := s.store(in, id, &d, 0, out); code != errNone {
		return code
	}
	if isNew {
		s.setTimeout(t, in.Mono+int64(t.timeoutMs)*millisecond, out)
	}
	return errNone
}

// addOffsets adds the partition of __consumer_offsets that stores a group's offsets.
func (s *Shard) addOffsets(in *coordinator.In, token uint64, q *kmsg.AddOffsetsToTxnRequest, out *coordinator.Out) {
	code := errcode.CoordinatorNotAvailable
	if t, ok := in.Image.Topic(config.GroupsTopic); ok && len(t.Partitions) > 0 {
		at := topicPartition{config.GroupsTopic, coordinator.PartitionFor(q.Group, int32(len(t.Partitions)))}
		producer := coordinator.Producer{ID: record.ProducerID(q.ProducerID), Epoch: q.ProducerEpoch}
		code = s.add(in, q.TransactionalID, producer, []topicPartition{at}, versionClientAdds, out)
	}
	resp := q.ResponseKind().(*kmsg.AddOffsetsToTxnResponse)
	resp.ErrorCode = int16(downgradeFenced(code, q.Version < 2))
	reply(out, token, coordinator.ScopeOf(q.TransactionalID), resp)
}
