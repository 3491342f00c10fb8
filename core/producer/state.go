package producer

import (
	"fmt"
	"math"
	"slices"

	"odradek/core/errcode"
	"odradek/core/record"
)

// MaxIDs bounds the producers that have an open transaction in one partition.
const MaxIDs = 1 << 16

// DefaultExpiryMs is producer.id.expiration.ms: 24 hours.
const DefaultExpiryMs int64 = 86400000

// Kind is what is to be done with a batch.
type Kind uint8

// The kinds of Verdict.
const (
	Append    Kind = iota + 1 // it is the next, or no idempotent one
	Duplicate                 // it was appended before: answer with where
	Refused                   // Code, Message
)

// Verdict is the answer of Check. For a Duplicate, Base, Last and Timestamp are those of the batch as it was appended.
type Verdict struct {
	Kind      Kind
	Base      record.Offset
	Last      record.Offset
	Timestamp record.UnixMillis
	Code      errcode.Code
	Message   string
}

// State is what one partition knows of its idempotent producers. The zero value knows none.
//
// Invariants: byID[id] is the place in slots of the entry of that id; the slots of those without an open transaction form one list from oldest to newest by last
// use, and lastUse does not fall along it. A producer with an open transaction is never forgotten.
type State struct {
	slots          []slot
	byID           map[record.ProducerID]int32
	listed         int   // length of the list
	oldest, newest int32 // places in slots; meaningless while listed is 0
	free           []int32
	open           map[int32]record.UnixMillis // since when a transaction is open, by place in slots
	lowest         record.ProducerID           // a lower bound of the IDs, which Lowest makes exact
	forgottenBelow record.ProducerID           // no producer with this or a higher ID was removed since Restore
}

// slot holds one entry and its place in the list of use. The neighbour of the last one is none.
type slot struct {
	entry        Entry
	listed       bool
	lastUse      record.UnixMillis // broker's time of the last append
	older, newer int32
}

const none int32 = -1

// Check says what is to be done with a batch of a client; it changes nothing. The rules are Kafka's (4.2.1: UnifiedLog's
// analyzeAndValidateProducerState, ProducerAppendInfo.checkProducerEpoch and checkSequence):
//
//   - a batch equal in epoch, first and last sequence to one of the last five is a duplicate;
//   - an unknown producer id may begin with any sequence (its state may have expired, or its records been deleted);
//   - a lower epoch is INVALID_PRODUCER_EPOCH, a higher one must begin with sequence 0;
//   - otherwise the first sequence must follow the last, 2³¹−1 being followed by 0, or it is OUT_OF_ORDER_SEQUENCE_NUMBER.
//
// A repetition older than the last five is out of order too: Kafka has not answered DUPLICATE_SEQUENCE_NUMBER since 1.1. A control
// batch (a transaction marker) has no sequence: only its epoch counts.
func (s *State) Check(b *record.Batch) Verdict {
	if !b.Idempotent() {
		return Verdict{Kind: Append}
	}
	at, known := s.byID[b.ProducerID]
	if !known {
		return Verdict{Kind: Append}
	}
	e := &s.slots[at].entry
	if b.ProducerEpoch < e.Epoch {
		return refused(errcode.InvalidProducerEpoch,
			"producer %d sent epoch %d, which is older than its current epoch %d on this partition",
			b.ProducerID, b.ProducerEpoch, e.Epoch)
	}
	if b.Control() {
		return Verdict{Kind: Append}
	}
	if b.ProducerEpoch > e.Epoch {
		if b.BaseSequence != 0 {
			return refused(errcode.OutOfOrderSequenceNumber,
				"producer %d started epoch %d with sequence number %d, expected 0",
				b.ProducerID, b.ProducerEpoch, b.BaseSequence)
		}
		return e.checkTransactional(b)
	}
	first, last := b.BaseSequence, b.LastSequence()
	for i := range e.Batches[:e.Count] {
		if a := &e.Batches[i]; a.FirstSequence == first && a.LastSequence == last {
			return Verdict{Kind: Duplicate, Base: a.BaseOffset, Last: a.LastOffset, Timestamp: a.Timestamp}
		}
	}
	if next := e.nextSequence(); first != next {
		return refused(errcode.OutOfOrderSequenceNumber, "producer %d (epoch %d) sent sequence number %d, expected %d",
			b.ProducerID, b.ProducerEpoch, first, next)
	}
	return e.checkTransactional(b)
}

// SkipsAhead reports whether batches of the producer are missing before this one.
func (s *State) SkipsAhead(b *record.Batch) bool {
	e, known := s.Lookup(b.ProducerID)
	if !known || b.ProducerEpoch != e.Epoch {
		return known && b.ProducerEpoch > e.Epoch && b.BaseSequence > 0
	}
	gap := (b.BaseSequence - e.nextSequence()) & math.MaxInt32 // sequence numbers wrap around
	return gap > 0 && gap < math.MaxInt32/2
}

// checkTransactional rejects a batch outside the producer's open transaction, even if the batch starts a new epoch.
func (e *Entry) checkTransactional(b *record.Batch) Verdict {
	if e.Open && b.Attributes&record.AttrTransactional == 0 {
		return refused(errcode.InvalidTxnState, "producer %d sent a non-transactional batch while it has an open "+
			"transaction on this partition: commit or abort the transaction first", b.ProducerID)
	}
	return Verdict{Kind: Append}
}

// CheckMarker says what is to be done with a marker. byEpoch: each end of a transaction raises the producer's epoch (KIP-890), so that one that came before is known by it. It is a Duplicate, and
// what is open at its epoch is the next transaction.
func (s *State) CheckMarker(id record.ProducerID, epoch int16, m record.Marker, byEpoch bool) Verdict {
	at, known := s.byID[id]
	if !known {
		return Verdict{Kind: Append}
	}
	e := &s.slots[at].entry
	switch {
	case e.Marked && m.CoordinatorEpoch < e.CoordinatorEpoch:
		return refused(errcode.TransactionCoordinatorFenced,
			"the transaction marker has coordinator epoch %d, but the current coordinator epoch for producer %d is %d",
			m.CoordinatorEpoch, id, e.CoordinatorEpoch)
	case byEpoch && epoch <= e.Epoch:
		return Verdict{Kind: Duplicate}
	case epoch < e.Epoch:
		return refused(errcode.InvalidProducerEpoch,
			"the transaction marker has producer epoch %d, but the current epoch of producer %d is %d", epoch, id,
			e.Epoch)
	}
	return Verdict{Kind: Append}
}

// Opens reports whether a batch would begin a transaction.
func (s *State) Opens(b *record.Batch) bool {
	at, known := s.byID[b.ProducerID]
	return b.Attributes&record.AttrTransactional != 0 && !b.Control() && (!known || !s.slots[at].entry.Open)
}

// Continues reports whether a batch belongs to a transaction that is open here: one of the same producer and epoch.
func (s *State) Continues(id record.ProducerID, epoch int16) bool {
	at, known := s.byID[id]
	return known && s.slots[at].entry.Open && s.slots[at].entry.Epoch == epoch
}

func refused(code errcode.Code, format string, args ...any) Verdict {
	return Verdict{Kind: Refused, Code: code, Message: fmt.Sprintf(format, args...)}
}

// nextSequence is the sequence that must follow: 0 where only the epoch is known.
func (e *Entry) nextSequence() int32 {
	if e.Count == 0 {
		return 0
	}
	return record.AddSequence(e.Batches[e.Count-1].LastSequence, 1)
}

// Appended remembers a batch to which offsets are assigned, and returns what it did to its producer's transaction; wall is the broker's time. It is for every batch that enters the log, by
// whatever way: a follower's and recovery's batches were checked by a leader, so nothing is checked here, and a gap or a lower epoch
// is taken as it comes.
func (s *State) Appended(b *record.Batch, wall record.UnixMillis) TxnChange {
	if !b.Idempotent() {
		return TxnChange{}
	}
	if b.Resets() {
		*s = State{forgottenBelow: math.MaxInt64}
	}
	at := s.take(b.ProducerID)
	change := s.slots[at].entry.Enter(b)
	switch change.Kind {
	case TxnBegan:
		s.opened(at, wall)
	case TxnCommitted, TxnAborted:
		delete(s.open, at)
	}
	s.list(at, wall)
	return change
}

func (s *State) opened(at int32, wall record.UnixMillis) {
	if s.open == nil {
		s.open = map[int32]record.UnixMillis{}
	}
	s.open[at] = wall
}

// Longest returns the producer whose transaction has been open for the longest time, and since when. A restart begins anew.
func (s *State) Longest() (e Entry, since record.UnixMillis, ok bool) {
	for at, began := range s.open { // any order: of two of one time the lower id is taken
		if x := &s.slots[at].entry; !ok || began < since || began == since && x.ID < e.ID {
			e, since, ok = *x, began, true
		}
	}
	return e, since, ok
}

// Len is the number of producer ids known.
func (s *State) Len() int { return len(s.byID) }

// Knows reports whether the partition has the state of a producer.
func (s *State) Knows(id record.ProducerID) bool {
	_, known := s.byID[id]
	return known
}

// MayHaveForgotten reports whether a producer's state may have been removed since the last Restore.
func (s *State) MayHaveForgotten(id record.ProducerID) bool { return id < s.forgottenBelow }

// Lowest returns the lowest known producer ID, if there is one.
func (s *State) Lowest() (record.ProducerID, bool) {
	if !s.Knows(s.lowest) {
		s.lowest = math.MaxInt64
		for id := range s.byID { // any order: finds the minimum
			s.lowest = min(s.lowest, id)
		}
	}
	return s.lowest, s.Len() > 0
}

// RenewLowest restarts the idle time of the producer with the lowest ID.
func (s *State) RenewLowest(wall record.UnixMillis) {
	if id, ok := s.Lowest(); ok {
		s.list(s.take(id), wall)
	}
}

// Lookup returns what is known of one producer id.
func (s *State) Lookup(id record.ProducerID) (Entry, bool) {
	at, known := s.byID[id]
	if !known {
		return Entry{}, false
	}
	return s.slots[at].entry, true
}

// Entries returns all that is known, by rising producer id: what a snapshot holds.
func (s *State) Entries() []Entry {
	ids := make([]record.ProducerID, 0, len(s.byID))
	for id := range s.byID { // any order: sorted below
		ids = append(ids, id)
	}
	slices.Sort(ids)
	entries := make([]Entry, len(ids))
	for i, id := range ids {
		entries[i] = s.slots[s.byID[id]].entry
	}
	return entries
}

// Restore forgets everything and takes entries as what is known. They count as used at wall: a restart gives an idle producer a new
// term, where Kafka goes by the timestamps in its batches, which a producer may set as it likes.
func (s *State) Restore(entries []Entry, wall record.UnixMillis) {
	*s = State{slots: make([]slot, 0, len(entries))}
	for _, i := range byLastOffset(entries) {
		at := s.take(entries[i].ID)
		s.slots[at].entry = entries[i]
		if entries[i].Open {
			s.opened(at, wall)
		}
		s.list(at, wall)
	}
}

// ForgetBatches removes a producer's batches below an offset. If these were all its batches and it has no open
// transaction, ForgetBatches removes the producer and returns true.
func (s *State) ForgetBatches(id record.ProducerID, below record.Offset) (removed bool) {
	at, known := s.byID[id]
	if !known || s.slots[at].entry.Count == 0 {
		return false
	}
	e := &s.slots[at].entry
	e.Count = int8(len(slices.DeleteFunc(e.Batches[:e.Count], func(a Appended) bool { return a.LastOffset < below })))
	if e.Count > 0 || e.Open {
		return false
	}
	s.forget(at)
	return true
}

// Expire forgets the producers that have appended nothing for afterMs or longer at the time wall, and says how many those were. A
// clock set back expires nobody.
func (s *State) Expire(wall record.UnixMillis, afterMs int64) int {
	return s.Evict(wall-record.UnixMillis(afterMs), s.Len())
}

// NextExpiry returns the time at which Expire(…, afterMs) will forget something, if there is anything to forget.
func (s *State) NextExpiry(afterMs int64) (record.UnixMillis, bool) {
	if s.listed == 0 {
		return 0, false
	}
	return s.slots[s.oldest].lastUse + record.UnixMillis(afterMs), true
}

// take returns the slot of a producer, and adds one if necessary. The caller must call list afterwards.
func (s *State) take(id record.ProducerID) int32 {
	if at, known := s.byID[id]; known {
		s.unlink(at)
		return at
	}
	if s.byID == nil {
		s.byID = map[record.ProducerID]int32{}
	}
	var at int32
	if n := len(s.free); n > 0 {
		at = s.free[n-1]
		s.free = s.free[:n-1]
	} else {
		at = s.newSlot()
	}
	s.slots[at] = slot{entry: Entry{ID: id, Epoch: record.NoProducerEpoch}}
	s.byID[id] = at
	s.lowest = min(s.lowest, id)
	return at
}

// list makes an id the newest, unless it has a transaction open.
func (s *State) list(at int32, wall record.UnixMillis) {
	slot := &s.slots[at]
	if slot.entry.Open {
		return
	}
	slot.listed, slot.lastUse, slot.older, slot.newer = true, wall, none, none
	if s.listed == 0 {
		s.oldest = at
	} else {
		slot.older = s.newest
		s.slots[s.newest].newer = at
		// The wall clock may be set back; Invariant: lastUse does not fall along the list.
		slot.lastUse = max(wall, s.slots[s.newest].lastUse)
	}
	s.newest = at
	s.listed++
}

func (s *State) forget(at int32) {
	s.forgottenBelow = max(s.forgottenBelow, s.slots[at].entry.ID+1)
	s.unlink(at)
	delete(s.byID, s.slots[at].entry.ID)
	s.free = append(s.free, at)
}

// unlink takes a slot out of the list of use, if it is there.
func (s *State) unlink(at int32) {
	slot := &s.slots[at]
	if !slot.listed {
		return
	}
	slot.listed = false
	s.listed--
	if slot.older == none {
		s.oldest = slot.newer
	} else {
		s.slots[slot.older].newer = slot.newer
	}
	if slot.newer == none {
		s.newest = slot.older
	} else {
		s.slots[slot.newer].older = slot.older
	}
}
