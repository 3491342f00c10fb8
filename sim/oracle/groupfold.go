package oracle

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/record"
)

// groupState is the group state in one partition of __consumer_offsets, computed in the simplest way: the last record
// of each key wins. It knows Kafka's record schemas and shares no code with the coordinator.
type groupState struct {
	groups    map[string]*kmsg.GroupMetadataValue
	offsets   map[offsetKey]storedOffset
	consumers map[string]*storedConsumerGroup

	txnProducer record.ProducerID // producer of the transaction being read, or NoProducer
	pending     map[record.ProducerID]map[offsetKey]storedOffset
}

// offsetKey identifies a committed offset.
type offsetKey struct {
	group, topic string
	partition    int32
}

type storedOffset struct {
	kmsg.OffsetCommitValue
	at record.Offset
}

func newGroupState() *groupState {
	return &groupState{groups: map[string]*kmsg.GroupMetadataValue{}, offsets: map[offsetKey]storedOffset{},
		consumers:   map[string]*storedConsumerGroup{},
		txnProducer: record.NoProducer, pending: map[record.ProducerID]map[offsetKey]storedOffset{}}
}

// storedRecord is a decoded record of the log. For record types other than groups and offsets, neither group nor key is
// set.
type storedRecord struct {
	at        record.Offset
	group     string
	key       offsetKey // set for an offset commit
	offset    bool
	consumers bool // the group uses server-side assignment
}

// read applies one record.
func (f *groupState) read(at record.Offset, key, value []byte) (r storedRecord, err error) {
	r.at = at
	if len(key) < 2 {
		return r, nil
	}
	switch kind := binary.BigEndian.Uint16(key); kind {
	case 3, 5, 6, 7, 8, 16:
		r.consumers = true
		r.group, err = f.readConsumers(kind, key, value)
	case 0, 1:
		var k kmsg.OffsetCommitKey
		if err := k.ReadFrom(key); err != nil {
			return r, err
		}
		r.group, r.key, r.offset = k.Group, offsetKey{k.Group, k.Topic, k.Partition}, true
		if value == nil {
			delete(f.offsets, r.key)
			for _, pending := range f.pending { // any order: the deletions are independent
				delete(pending, r.key)
			}
			return r, nil
		}
		o := storedOffset{at: at}
		err = o.ReadFrom(value)
		if f.txnProducer != record.NoProducer {
			if f.pending[f.txnProducer] == nil {
				f.pending[f.txnProducer] = map[offsetKey]storedOffset{}
			}
			f.pending[f.txnProducer][r.key] = o
			return r, err
		}
		f.offsets[r.key] = o
	case 2:
		var k kmsg.GroupMetadataKey
		if err := k.ReadFrom(key); err != nil {
			return r, err
		}
		if r.group = k.Group; value == nil {
			delete(f.groups, k.Group)
			return r, nil
		}
		v := new(kmsg.GroupMetadataValue)
		err = v.ReadFrom(value)
		f.groups[k.Group] = v
	}
	return r, err
}

// readBatch applies the records of a batch.
func (f *groupState) readBatch(b *record.Batch) error {
	if m, ends := b.Marker(); ends {
		f.applyMarker(b.ProducerID, m.Commit)
		return nil
	}
	f.begin(b)
	records := b.Records(nil, nil)
	for records.Next() {
		r := &records.Record
		if _, err := f.read(b.BaseOffset+record.Offset(r.OffsetDelta), r.Key, r.Value); err != nil {
			return err
		}
	}
	return records.Err()
}

// begin records the transaction, if any, to which a batch belongs.
func (f *groupState) begin(b *record.Batch) {
	if f.txnProducer = record.NoProducer; b.Attributes&record.AttrTransactional != 0 {
		f.txnProducer = b.ProducerID
	}
}

// applyMarker ends a transaction. On a commit, each of its offsets takes effect unless a later commit has overwritten
// it.
func (f *groupState) applyMarker(of record.ProducerID, commit bool) {
	for offsetID, o := range f.pending[of] { // any order: the offsets are independent
		if was, exists := f.offsets[offsetID]; commit && (!exists || o.at > was.at) {
			f.offsets[offsetID] = o
		}
	}
	delete(f.pending, of)
}

// appendStored formats the whole state in the same way as a coordinator formats its own.
func (f *groupState) appendStored(dst []byte) []byte {
	var ids []string
	places := map[string][]offsetKey{}
	for id := range f.groups { // any order: sorted below
		ids = append(ids, id)
	}
	for offsetID := range f.offsets { // any order: sorted below
		ids = append(ids, offsetID.group)
		places[offsetID.group] = append(places[offsetID.group], offsetID)
	}
	for _, pending := range f.pending { // any order: sorted below
		for offsetID := range pending { // any order: sorted below
			ids = append(ids, offsetID.group)
			if _, committed := f.offsets[offsetID]; !committed && !slices.Contains(places[offsetID.group], offsetID) {
				places[offsetID.group] = append(places[offsetID.group], offsetID)
			}
		}
	}
	for id := range f.consumers { // any order: sorted below
		ids = append(ids, id)
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if g := f.groups[id]; g != nil {
			dst = appendGroup(dst, id, g)
		}
		if g := f.consumers[id]; g != nil {
			dst = g.appendStored(dst, id)
		}
		slices.SortFunc(places[id], func(a, b offsetKey) int {
			return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.partition, b.partition))
		})
		for _, offsetID := range places[id] {
			dst = f.appendOffset(dst, offsetID)
		}
	}
	return dst
}

func appendGroup(dst []byte, id string, g *kmsg.GroupMetadataValue) []byte {
	since := g.CurrentStateTimestamp
	if g.Version < 2 {
		since = -1
	}
	dst = fmt.Appendf(dst, "group %q generation %d type %q protocol %q leader %q since %d\n", id, g.Generation,
		g.ProtocolType, orEmpty(g.Protocol), orEmpty(g.Leader), since)
	for i := range g.Members {
		m := &g.Members[i]
		rebalance := m.RebalanceTimeoutMillis
		if rebalance < 0 {
			rebalance = m.SessionTimeoutMillis
		}
		dst = fmt.Appendf(dst, "member %q of %q instance %q client %q host %q rebalance %d session %d ", m.MemberID, id,
			orEmpty(m.InstanceID), m.ClientID, m.ClientHost, rebalance, m.SessionTimeoutMillis)
		dst = fmt.Appendf(dst, "subscription %x assignment %x\n", m.Subscription, m.Assignment)
	}
	return dst
}

func (f *groupState) appendOffset(dst []byte, offsetID offsetKey) []byte {
	if o, exists := f.offsets[offsetID]; exists {
		dst = o.append(dst, offsetID, record.NoProducer)
	}
	var by []record.ProducerID
	for id, pending := range f.pending { // any order: sorted below
		if _, exists := pending[offsetID]; exists {
			by = append(by, id)
		}
	}
	slices.SortFunc(by,
		func(a, b record.ProducerID) int {
			return cmp.Compare(f.pending[a][offsetID].at, f.pending[b][offsetID].at)
		})
	for _, id := range by {
		o := f.pending[id][offsetID]
		dst = o.append(dst, offsetID, id)
	}
	return dst
}

func (o *storedOffset) append(dst []byte, offsetID offsetKey, by record.ProducerID) []byte {
	expires, epoch := int64(-1), int32(-1)
	if o.Version == 1 {
		expires = o.ExpireTimestamp
	}
	if o.Version >= 3 {
		epoch = o.LeaderEpoch
	}
	return fmt.Appendf(dst, "offset %s producer %d: %d epoch %d at %d time %d expires %d topic %s metadata %q\n",
		fmt.Sprintf("%q %s-%d", offsetID.group, offsetID.topic, offsetID.partition), by, o.Offset, epoch, o.at,
		o.CommitTimestamp, expires, record.UUID(o.TopicID), o.Metadata)
}

func orEmpty(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// subscribes reports whether any member of a stored generation subscribes to a topic. Members that are not consumers
// subscribe to none.
func subscribes(g *kmsg.GroupMetadataValue, topic string) bool {
	for i := range g.Members {
		meta := kmsg.NewConsumerMemberMetadata()
		if meta.ReadFrom(g.Members[i].Subscription) == nil && slices.Contains(meta.Topics, topic) {
			return true
		}
	}
	return false
}

// AssignedIn decodes the partitions in a member's stored assignment.
func AssignedIn(assignment []byte) (list []proto.TopicPartition) {
	a := kmsg.NewConsumerMemberAssignment()
	if len(assignment) == 0 || a.ReadFrom(assignment) != nil {
		return nil
	}
	for _, t := range a.Topics {
		for _, p := range t.Partitions {
			list = append(list, proto.TopicPartition{Topic: t.Topic, Partition: p})
		}
	}
	return list
}
