package model

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"unicode/utf16"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/mark"
)

// This file models the transaction coordinator (KIP-98, KIP-360, KIP-890). The state of a transactional ID is its
// latest record in __transaction_state. A request must see a state that the ID had while the request was in flight. If
// the request changes that state, the next record must be the change.

const (
	txnStateTopic = "__transaction_state"
	onTxnID       = kmsg.ACLResourceTypeTransactionalId
	lastTxnEpoch  = math.MaxInt16 - 1 // the highest epoch that a producer receives
)

// These are the states of a transactional ID.
const (
	txnEmpty kmsg.TransactionState = iota
	txnOngoing
	txnPrepareCommit
	txnPrepareAbort
	txnCompleteCommit
	txnCompleteAbort
)

var txnStateNames = [...]string{"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort",
	"Dead", "PrepareEpochFence"}

type txnValue = kmsg.TxnMetadataValue

// txnRecord is a record of __transaction_state. Its value is nil if the ID does not exist.
type txnRecord struct {
	offset int64
	id     string
	value  *txnValue
}

// txnMember is a partition of a transaction.
type txnMember struct {
	id        string
	producer  int64
	epoch     int16
	partition partitionName
}

// txnTerm is a leader epoch of a partition of __transaction_state.
type txnTerm struct {
	partition int32
	epoch     record.Epoch
}

// txnRetry identifies the InitProducerId request that last bumped an epoch. Only that coordinator remembers it.
type txnRetry struct {
	txnTerm
	producer int64
	epoch    int16
}

// txnResult is the result of a request for one transactional ID.
type txnResult struct {
	ErrorCode int16
	Producer  int64
	Epoch     int16
}

func txnError(code errcode.Code) txnResult { return txnResult{int16(code), -1, -1} }

func txnPartitions(v *txnValue) (list []partitionName) {
	for i := 0; v != nil && i < len(v.Topics); i++ {
		for _, p := range v.Topics[i].Partitions {
			list = append(list, partitionName{topic: v.Topics[i].Topic, partition: p})
		}
	}
	return list
}

// bumpedEpoch returns the epoch of a transaction that ends with a bump. The highest epoch cannot be raised.
func bumpedEpoch(v *txnValue) int16 { return min(v.ProducerEpoch, lastTxnEpoch) + 1 }

func isEnding(v *txnValue) bool { return v.State == txnPrepareCommit || v.State == txnPrepareAbort }

// partitionOfKey returns the partition of an internal topic to which Java's hash code of a key maps.
func partitionOfKey(img *image.Image, topic, key string) partitionName {
	name, hash := partitionName{topic: topic}, int32(0)
	for _, unit := range utf16.Encode([]rune(key)) {
		hash = 31*hash + int32(unit)
	}
	if t, ok := img.Topic(topic); ok {
		name.partition = max(hash, -hash, 0) % int32(len(t.Partitions))
	}
	return name
}

// coordinates applies the rules for a coordinator that is elsewhere, is loading or cannot write. It reports whether
// this broker is the coordinator.
func (r *replicaView) coordinates(c *errorCauses) bool {
	if c.must(r.part == nil || !r.Present || r.Offline || !r.leads(), errcode.NotCoordinator) {
		return false
	}
	served, ok := r.logs.loaded[r.term()]
	c.may(!ok || served >= r.from.Ms || r.reelected(), errcode.CoordinatorLoadInProgress)
	c.may(r.reelected() || r.Truncating || r.has(Stopping) || r.dirFailed || r.dirExhausted, errcode.NotCoordinator)
	c.may(r.underMinISR(len(r.part.Replicas)) || r.dirFailed || r.dirExhausted || r.suspect ||
		r.elapsedMs() >= r.logs.host.Settings(r.image).CommitTimeoutMs,
		errcode.CoordinatorNotAvailable)
	if !ok && c.got == 0 && !r.reelected() {
		r.logs.loaded[r.term()] = r.to.Ms
	}
	return true
}

func (r *replicaView) term() txnTerm { return txnTerm{r.id.Partition, r.part.LeaderEpoch} }

// txnHistory returns the records of an ID that were current at some time during the request.
func (r *replicaView) txnHistory(id string) []txnRecord {
	history := []txnRecord{{offset: -1}}
	for _, s := range r.states {
		if s.id == id && s.offset < r.before {
			history[0] = s
		} else if s.id == id {
			history = append(history, s)
		}
	}
	return history
}

// txnRule returns the result of a request in the state last, and the change that the request must have written, if any.
// next is the record that followed, from which a rule may take a new producer ID.
type txnRule func(r *replicaView, last, next *txnValue) (result txnResult, change *txnValue)

// decide returns the result of a request that may change a transactional ID. Clients of versions below fencedSince do
// not know PRODUCER_FENCED.
func (x *LogExchange) decide(id string, got txnResult, fencedSince int16, rule txnRule) txnResult {
	name := partitionOfKey(x.newest(), txnStateTopic, id)
	return resultFor(x, name, got, func(r *replicaView) txnResult {
		c := errorCauses{got: got.ErrorCode}
		c.must(id == "", errcode.InvalidRequest)
		if r.coordinates(&c); c.code() != 0 {
			return txnError(errcode.Code(c.code()))
		}
		history := append(r.txnHistory(id), txnRecord{offset: math.MaxInt32})
		var first txnResult
		for i := range history[1:] {
			basis, next := history[i], history[i+1].value
			want, change := rule(r, basis.value, cmp.Or(next, &txnValue{ProducerID: -1, NextProducerID: -1}))
			if want.ErrorCode == int16(errcode.ProducerFenced) && x.version() < fencedSince {
				want.ErrorCode = int16(errcode.InvalidProducerEpoch)
			}
			if change != nil {
				basis = history[i+1]
				// A new producer ID comes from the controller, which may be unavailable.
				if got.ErrorCode == int16(errcode.CoordinatorLoadInProgress) && change.ProducerEpoch == math.MaxInt16 &&
					x.lacksProducerIDs() {
					return got
				}
			}
			if change != nil && !isSameTxn(change, next) || want.ErrorCode == 0 && !r.committed(basis.offset+1) {
				want = txnError(errcode.CoordinatorNotAvailable)
			}
			if want == got {
				return got
			} else if i == 0 {
				first = want
			}
		}
		return first
	})
}

func (x *LogExchange) lacksProducerIDs() bool {
	return x.causes.AwaitsFirstIDs || x.logs.exempt(x.causes.LacksProducerIDs, mark.ExemptNoProducerIDs)
}

func isSameTxn(want, got *txnValue) bool {
	covers := func(a, b *txnValue) bool {
		return !slices.ContainsFunc(txnPartitions(b), func(p partitionName) bool {
			return !slices.Contains(txnPartitions(a), p)
		})
	}
	return got != nil && want.State == got.State && want.ProducerID == got.ProducerID && covers(want, got) &&
		want.ProducerEpoch == got.ProducerEpoch && want.TimeoutMillis == got.TimeoutMillis && covers(got, want)
}

// isSuccessor reports whether a producer has the new ID that takes effect when the transaction completes.
func isSuccessor(v *txnValue, producer int64, epoch int16) bool {
	return isEnding(v) && v.NextProducerID >= 0 && producer == v.NextProducerID && epoch == 0
}

// ownerError returns the error for a producer that may not change a transaction now.
func ownerError(v *txnValue, producer int64, epoch int16) errcode.Code {
	switch {
	case v != nil && isSuccessor(v, producer, epoch):
		return errcode.ConcurrentTransactions
	case v == nil || v.ProducerID != producer:
		return errcode.InvalidProducerIDMapping
	case v.ProducerEpoch != epoch:
		return errcode.ProducerFenced
	case isEnding(v):
		return errcode.ConcurrentTransactions
	}
	return errcode.None
}

func (x *LogExchange) initProducerID() kmsg.Response {
	req, actual := x.request().(*kmsg.InitProducerIDRequest), x.actual.(*kmsg.InitProducerIDResponse)
	got, issued := txnResult{actual.ErrorCode, actual.ProducerID, actual.ProducerEpoch}, x.logs.cluster.issued
	want, id := txnResult{Producer: max(got.Producer, 0)}, req.TransactionalID
	switch {
	case id != nil && !x.may(kmsg.ACLOperationWrite, onTxnID, *id):
		want = txnError(errcode.TxnIDAuthorizationFailed)
	case id == nil && !x.may(kmsg.ACLOperationIdempotentWrite, onCluster, clusterName) && x.mayWriteNothing():
		want = txnError(errcode.ClusterAuthorizationFailed)
	case id != nil && *id == "", (req.ProducerID == -1) != (req.ProducerEpoch == -1):
		want = txnError(errcode.InvalidRequest)
	case got.ErrorCode == int16(errcode.CoordinatorLoadInProgress) && x.lacksProducerIDs():
		want = txnError(errcode.CoordinatorLoadInProgress)
	case id != nil:
		want = x.decide(*id, got, 4, func(r *replicaView, last, next *txnValue) (txnResult, *txnValue) {
			return r.initTransaction(req, last, next, got)
		})
	case issued[got.Producer]:
		want.Producer = -1 // any ID that no other producer has
	}
	if want.ErrorCode == 0 {
		issued[want.Producer] = true
	}
	return &kmsg.InitProducerIDResponse{ErrorCode: want.ErrorCode, ProducerID: want.Producer, ProducerEpoch: want.Epoch}
}

// mayWriteNothing reports whether the client may write to no topic. As in Kafka, the name "hardcode" stands for the
// topics without ACLs. A prefix stands for a longer name, which a literal ACL for the prefix itself does not cover.
func (x *LogExchange) mayWriteNothing() bool {
	for a := range x.arrival.image.ACLs() {
		name := a.ResourceName
		if a.PatternType == int8(kmsg.ACLResourcePatternTypePrefixed) {
			name += "\x00"
		}
		if a.ResourceType == int8(onTopic) && x.may(kmsg.ACLOperationWrite, onTopic, name) {
			return false
		}
	}
	return !x.may(kmsg.ACLOperationWrite, onTopic, "hardcode")
}

func (r *replicaView) initTransaction(req *kmsg.InitProducerIDRequest, last, next *txnValue, got txnResult,
) (txnResult, *txnValue) {
	settings, id, epoch := r.logs.host.Settings(r.image), req.ProducerID, req.ProducerEpoch
	change, retry := &txnValue{State: txnEmpty, TimeoutMillis: req.TransactionTimeoutMillis},
		txnRetry{r.term(), id, epoch}
	switch {
	case change.TimeoutMillis <= 0 || change.TimeoutMillis > settings.MaxTxnTimeoutMs:
		return txnError(errcode.InvalidTxnTimeout), nil
	case last == nil:
		change.ProducerID, change.ProducerEpoch = next.ProducerID, settings.FirstEpoch
	case id != -1 && id != last.ProducerID && (id != last.PreviousProducerID || epoch < lastTxnEpoch) &&
		!isSuccessor(last, id, epoch):
		return txnError(errcode.ProducerFenced), nil
	case isEnding(last):
		return txnError(errcode.ConcurrentTransactions), nil
	case last.State == txnOngoing:
		abort := *last
		abort.State, abort.ProducerEpoch = txnPrepareAbort, bumpedEpoch(last)
		return txnError(errcode.ConcurrentTransactions), &abort
	case id != -1 && epoch != last.ProducerEpoch:
		previous := id == last.ProducerID && epoch == last.ProducerEpoch-1 || id != last.ProducerID &&
			last.ProducerEpoch == 0
		if previous && (got.ErrorCode == 0 || last.State == txnEmpty && r.logs.bumps[*req.TransactionalID] == retry) {
			return txnResult{0, last.ProducerID, last.ProducerEpoch}, nil
		}
		return txnError(errcode.ProducerFenced), nil
	case last.ProducerEpoch >= lastTxnEpoch:
		change.ProducerID = next.ProducerID
	default:
		change.ProducerID, change.ProducerEpoch = last.ProducerID, last.ProducerEpoch+1
	}
	if got.ErrorCode == 0 && isSameTxn(change, next) && !r.reelected() {
		r.logs.bumps[*req.TransactionalID] = retry
	}
	return txnResult{0, change.ProducerID, change.ProducerEpoch}, change
}

// addToTxn returns the result of adding partitions to a transaction, or of verifying that it has them.
func (x *LogExchange) addToTxn(t *kmsg.AddPartitionsToTxnRequestTransaction, got int16) int16 {
	return x.decide(t.TransactionalID, txnError(errcode.Code(got)), 2,
		func(r *replicaView, last, _ *txnValue) (txnResult, *txnValue) {
			if code := ownerError(last, t.ProducerID, t.ProducerEpoch); code != errcode.None {
				return txnError(code), nil
			}
			change := *last
			change.State, change.Topics = txnOngoing, slices.Clone(last.Topics)
			for _, topic := range t.Topics {
				change.Topics = append(change.Topics,
					kmsg.TxnMetadataValueTopic{Topic: topic.Topic, Partitions: topic.Partitions})
			}
			switch {
			case isSameTxn(&change, last):
				return txnError(errcode.None), nil
			case t.VerifyOnly:
				return txnError(errcode.TransactionAbortable), nil
			case got == int16(errcode.ConcurrentTransactions) && last.State != txnOngoing &&
				r.mayHaveTooManyTransactions(t.TransactionalID):
				return txnError(errcode.ConcurrentTransactions), nil
			}
			return txnError(errcode.None), &change
		}).ErrorCode
}

type txnTopicResult = kmsg.AddPartitionsToTxnResponseTransactionTopic

func (x *LogExchange) addPartitionsToTxn() kmsg.Response {
	req, actual := x.request().(*kmsg.AddPartitionsToTxnRequest), x.actual.(*kmsg.AddPartitionsToTxnResponse)
	type result = kmsg.AddPartitionsToTxnResponseTransaction
	resp := &kmsg.AddPartitionsToTxnResponse{}
	if req.Version >= 4 { // brokers send these versions
		if resp.ErrorCode, _ = x.clusterError(kmsg.ACLOperationClusterAction); resp.ErrorCode != 0 {
			return resp
		}
		for _, t := range req.Transactions {
			got := firstWhere(actual.Transactions,
				func(a result) bool { return a.TransactionalID == t.TransactionalID })
			resp.Transactions = append(resp.Transactions,
				result{TransactionalID: t.TransactionalID, Topics: x.addPartitions(&t, got.Topics)})
		}
		return resp
	}
	t := kmsg.AddPartitionsToTxnRequestTransaction{TransactionalID: req.TransactionalID, ProducerID: req.ProducerID,
		ProducerEpoch: req.ProducerEpoch}
	for _, topic := range req.Topics {
		t.Topics = append(t.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic(topic))
	}
	got := make([]txnTopicResult, len(actual.Topics))
	for i, topic := range actual.Topics {
		for _, p := range topic.Partitions {
			got[i].Partitions = append(got[i].Partitions, kmsg.AddPartitionsToTxnResponseTransactionTopicPartition(p))
		}
	}
	for _, topic := range x.addPartitions(&t, got) {
		out := kmsg.AddPartitionsToTxnResponseTopic{Topic: topic.Topic}
		for _, p := range topic.Partitions {
			out.Partitions = append(out.Partitions, kmsg.AddPartitionsToTxnResponseTopicPartition(p))
		}
		resp.Topics = append(resp.Topics, out)
	}
	return resp
}

// addPartitions adds all partitions of one transaction or none. It verifies each partition separately.
func (x *LogExchange) addPartitions(t *kmsg.AddPartitionsToTxnRequestTransaction, actual []txnTopicResult,
) (results []txnTopicResult) {
	client, rejected := x.version() < 4, false
	var pending []func() // decides on the partitions that are not rejected
	for i, topic := range t.Topics {
		out := make([]kmsg.AddPartitionsToTxnResponseTransactionTopicPartition, len(topic.Partitions))
		for j, index := range topic.Partitions {
			var c errorCauses
			if i < len(actual) && j < len(actual[i].Partitions) {
				c.got = actual[i].Partitions[j].ErrorCode
			}
			missing := 0
			for _, img := range x.images {
				if _, p := (partitionName{topic: topic.Topic, partition: index}).in(img); p == nil {
					missing++
				}
			}
			_ = c.must(client && !x.may(kmsg.ACLOperationWrite, onTxnID, t.TransactionalID),
				errcode.TxnIDAuthorizationFailed) ||
				c.must(client && (isInternal(topic.Topic) || !x.may(kmsg.ACLOperationWrite, onTopic, topic.Topic)),
					errcode.TopicAuthorizationFailed) ||
				c.must(missing == len(x.images), errcode.UnknownTopicOrPartition)
			c.may(missing > 0, errcode.UnknownTopicOrPartition)
			if out[j].Partition, out[j].ErrorCode = index, c.code(); c.code() != 0 {
				rejected = true
				continue
			}
			pending = append(pending, func() {
				part := *t
				if t.VerifyOnly {
					part.Topics = []kmsg.AddPartitionsToTxnRequestTransactionTopic{{Topic: topic.Topic,
						Partitions: []int32{index}}}
				}
				if out[j].ErrorCode = int16(errcode.OperationNotAttempted); !rejected {
					out[j].ErrorCode = x.addToTxn(&part, c.got)
				}
			})
		}
		results = append(results, txnTopicResult{Topic: topic.Topic, Partitions: out})
	}
	for _, decide := range pending {
		decide()
	}
	return results
}

func (x *LogExchange) addOffsetsToTxn() kmsg.Response {
	req, got := x.request().(*kmsg.AddOffsetsToTxnRequest), x.actual.(*kmsg.AddOffsetsToTxnResponse).ErrorCode
	_, existed := x.images[0].Topic(coordinatorTopics[0])
	c, name := errorCauses{got: got}, partitionOfKey(x.newest(), coordinatorTopics[0], req.Group)
	_ = c.must(!x.may(kmsg.ACLOperationWrite, onTxnID, req.TransactionalID), errcode.TxnIDAuthorizationFailed) ||
		c.must(!x.may(kmsg.ACLOperationRead, kmsg.ACLResourceTypeGroup, req.Group), errcode.GroupAuthorizationFailed)
	if c.may(!existed, errcode.CoordinatorNotAvailable); c.code() != 0 {
		return &kmsg.AddOffsetsToTxnResponse{ErrorCode: c.code()}
	}
	return &kmsg.AddOffsetsToTxnResponse{ErrorCode: x.addToTxn(&kmsg.AddPartitionsToTxnRequestTransaction{
		TransactionalID: req.TransactionalID, ProducerID: req.ProducerID, ProducerEpoch: req.ProducerEpoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTransactionTopic{{Topic: name.topic,
			Partitions: []int32{name.partition}}},
	}, got)}
}

func (x *LogExchange) endTxn() kmsg.Response {
	req, actual := x.request().(*kmsg.EndTxnRequest), x.actual.(*kmsg.EndTxnResponse)
	want := txnError(errcode.TxnIDAuthorizationFailed)
	if x.may(kmsg.ACLOperationWrite, onTxnID, req.TransactionalID) {
		want = x.decide(req.TransactionalID, txnResult{actual.ErrorCode, actual.ProducerID, actual.ProducerEpoch}, 2,
			func(_ *replicaView, last, next *txnValue) (txnResult, *txnValue) {
				return endTransaction(req, last, next)
			})
	}
	return &kmsg.EndTxnResponse{ErrorCode: want.ErrorCode, ProducerID: want.Producer, ProducerEpoch: want.Epoch}
}

// endTransaction commits or aborts. From version 5 on, that bumps the epoch, so a retry has the previous epoch.
func endTransaction(req *kmsg.EndTxnRequest, last, next *txnValue) (txnResult, *txnValue) {
	bumps, prepared, result := req.Version >= 5, txnPrepareAbort, txnError(errcode.None)
	if req.Commit {
		prepared = txnPrepareCommit
	}
	code := ownerError(last, req.ProducerID, req.ProducerEpoch)
	if last == nil {
		return txnError(code), nil
	}
	same := req.ProducerID == last.ProducerID
	retry := !bumps && same && req.ProducerEpoch == last.ProducerEpoch && last.State != txnOngoing
	if bumps {
		result = txnResult{0, last.ProducerID, last.ProducerEpoch}
		rotated := !same && req.ProducerID == last.PreviousProducerID && req.ProducerEpoch == lastTxnEpoch &&
			last.ProducerEpoch == 0
		if retry = last.State > txnOngoing && (rotated || same && req.ProducerEpoch == last.ProducerEpoch-1); rotated {
			code = errcode.ProducerFenced
		}
	}
	switch {
	case retry && last.State == prepared:
		return txnError(errcode.ConcurrentTransactions), nil
	case retry && last.State == prepared+2:
		return result, nil
	case retry && bumps && req.Commit: // the coordinator has aborted the transaction (KAFKA-20785)
		return txnError(errcode.ProducerFenced), nil
	case retry:
		return txnError(errcode.InvalidTxnState), nil
	case code != errcode.None:
		return txnError(code), nil
	}
	change := *last
	if change.State = prepared; bumps {
		change.ProducerEpoch = bumpedEpoch(last)
		if result.Epoch = change.ProducerEpoch; result.Epoch > lastTxnEpoch {
			result = txnResult{Producer: next.NextProducerID}
		}
	}
	return result, &change
}

func (x *LogExchange) describeTransactions() kmsg.Response {
	type result = kmsg.DescribeTransactionsResponseTransactionState
	resp, actual := &kmsg.DescribeTransactionsResponse{}, x.actual.(*kmsg.DescribeTransactionsResponse)
	for _, id := range x.request().(*kmsg.DescribeTransactionsRequest).TransactionalIDs {
		got := firstWhere(actual.TransactionStates, func(a result) bool { return a.TransactionalID == id })
		name := partitionOfKey(x.newest(), txnStateTopic, id)
		resp.TransactionStates = append(resp.TransactionStates,
			resultFor(x, name, got, func(r *replicaView) (want result) {
				c := errorCauses{got: got.ErrorCode}
				if !c.must(!x.may(describe, onTxnID, id), errcode.TxnIDAuthorizationFailed) {
					c.must(id == "", errcode.InvalidRequest)
					r.coordinates(&c)
				}
				if c.code() != 0 {
					return result{TransactionalID: id, ErrorCode: c.code()}
				}
				for _, s := range r.txnHistory(id) {
					if want = (result{TransactionalID: id, ErrorCode: int16(errcode.TxnIDNotFound)}); s.value != nil {
						v := s.value
						want = result{TransactionalID: id, State: txnStateNames[v.State],
							TimeoutMillis:  v.TimeoutMillis,
							StartTimestamp: v.StartTimestamp, ProducerID: v.ProducerID, ProducerEpoch: v.ProducerEpoch}
						for _, t := range v.Topics {
							if x.may(describe, onTopic, t.Topic) {
								want.Topics = append(want.Topics,
									kmsg.DescribeTransactionsResponseTransactionStateTopic{
										Topic: t.Topic, Partitions: t.Partitions})
							}
						}
					}
					if format(want) == format(got) {
						break
					}
				}
				return want
			}))
	}
	return resp
}

func (x *LogExchange) listTransactions() kmsg.Response {
	type entry = kmsg.ListTransactionsResponseTransactionState
	req, actual := x.request().(*kmsg.ListTransactionsRequest), x.actual.(*kmsg.ListTransactionsResponse)
	resp, c := &kmsg.ListTransactionsResponse{}, errorCauses{got: actual.ErrorCode}
	if x.has(Withdrawn) && (!x.has(NotWithdrawn) || actual.ErrorCode == 0 && len(actual.TransactionStates) == 0 &&
		len(actual.UnknownStateFilters) == 0) {
		return resp // the new coordinators list the transactions
	}
	pattern, err := regexp.Compile("^(?:" + cmp.Or(*cmp.Or(req.TransactionalIDPattern, new(string)), ".*") + ")$")
	c.must(err != nil, errcode.InvalidRegularExpression)
	// matches applies the filters at a time on the wall clock.
	matches := func(id string, v *txnValue, wall int64) bool {
		return v != nil && err == nil && pattern.MatchString(id) && x.may(describe, onTxnID, id) &&
			(len(req.StateFilters) == 0 || slices.Contains(req.StateFilters, txnStateNames[v.State])) &&
			(len(req.ProducerIDFilters) == 0 || slices.Contains(req.ProducerIDFilters, v.ProducerID)) &&
			(req.DurationFilterMillis < 0 || wall-v.StartTimestamp > req.DurationFilterMillis)
	}
	for _, w := range x.windows {
		// For each ID, these are the entries that may be listed, and whether none may be.
		choices, optional, elsewhere := map[string][]entry{}, map[string]bool{}, false
		var ids []string
		x.views(w.name, func(r *replicaView) bool {
			own := errorCauses{got: actual.ErrorCode}
			if !r.coordinates(&own) {
				elsewhere = true
				return false
			}
			c.may(own.explained, errcode.Code(actual.ErrorCode))
			for _, s := range r.states {
				ids = append(ids, s.id)
			}
			ids = distinct(ids)
			for _, id := range ids {
				for _, s := range r.txnHistory(id) {
					early, late := matches(id, s.value, x.from.Wall), matches(id, s.value, x.to.Wall)
					if optional[id] = optional[id] || !early || !late; early || late {
						choices[id] = append(choices[id], entry{TransactionalID: id, ProducerID: s.value.ProducerID,
							TransactionState: txnStateNames[s.value.State]})
					}
				}
			}
			return false
		})
		for _, id := range ids {
			got := firstWhere(actual.TransactionStates, func(a entry) bool { return a.TransactionalID == id })
			if i := slices.IndexFunc(choices[id], func(e entry) bool { return format(e) == format(got) }); i >= 0 ||
				len(choices[id]) > 0 && (got.TransactionalID != "" || !optional[id] && !elsewhere) {
				resp.TransactionStates = append(resp.TransactionStates, choices[id][max(i, 0)])
			}
		}
	}
	if resp.ErrorCode = c.code(); resp.ErrorCode != 0 {
		resp.TransactionStates, resp.UnknownStateFilters = nil, actual.UnknownStateFilters
		return resp
	}
	resp.UnknownStateFilters = filtered(req.StateFilters, func(name *string) bool {
		return !slices.Contains(txnStateNames[:], *name)
	})
	return resp
}
