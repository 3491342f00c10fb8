package registry

import (
	"context"
	"errors"
	"fmt"

	"odradek/clientlib"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/internal/services/registry/state"
	"odradek/net/codec"
)

const fetchBytes = 1 << 20

// reader applies the records of the schemas topic to the state. It reloads the topic from the beginning if the log no
// longer matches the records that it has applied.
type reader struct {
	store *Store
	state *state.State
	codec codec.Codec

	topicID   record.UUID
	verified  leadership // the leader whose log is known to contain the last batch
	last      batchID
	next      int64
	complete  bool // the reader has reached the end since it last started from the beginning
	changed   bool // the state has changed since the last published view
	following bool
}

// batchID distinguishes a batch from another one that was later written at the same offset.
type batchID struct {
	offset record.Offset
	epoch  record.Epoch
	crc    uint32
}

func idOf(b *record.Batch) batchID { return batchID{b.BaseOffset, b.LeaderEpoch, b.CRC} }

// readToEnd applies all committed records, and publishes the result.
func (r *reader) readToEnd(ctx context.Context) error {
	s := r.store
	topic, exists := s.node.Image().Topic(s.cfg.Topic)
	if !exists {
		if err := s.confirmAbsent(ctx); err != nil {
			return err
		}
		r.restart("the topic was deleted")
		r.publish()
		return nil
	}
	if topic.ID != r.topicID {
		r.restart("the topic was recreated")
		r.topicID = topic.ID
	}
	// During the initial load, compaction can remove a record that was superseded after the reader fetched the end
	// offset. The reader therefore reads to the end a second time.
	for done := false; !done; done, r.complete = r.complete, true {
		if err := r.readToCurrentEnd(ctx); err != nil {
			return err
		}
	}
	r.publish()
	if !r.following {
		r.following = true
		s.running.Go(s.follow)
		if s.cfg.Listener != "" { // an earlier release or another registry may have assigned the IDs
			s.running.Go(s.recordAssignedIDs)
		}
	}
	return nil
}

func (r *reader) readToCurrentEnd(ctx context.Context) error {
	leader, err := r.store.leader()
	if err != nil {
		return err
	}
	end, err := r.store.listOffset(ctx, leader, clientlib.OffsetLatest)
	if err == nil {
		err = r.store.confirmLeader(ctx, leader)
	}
	if err == nil {
		err = r.verify(ctx, leader, end)
	}
	for err == nil && r.next < end {
		err = r.readMore(ctx, leader)
	}
	return err
}

func (r *reader) publish() {
	if r.changed {
		r.changed = false
		view := r.state.View()
		if previous := r.store.view.Swap(view); r.store.loaded.Load() && view.Floor() > previous.Floor() {
			r.store.log.Warn("schema-ids-skipped", "next", int64(view.Floor())+1)
		}
	}
}

// verify detects that a restore or an unclean election has removed records that the reader has applied.
func (r *reader) verify(ctx context.Context, leader leadership, end int64) error {
	if end < r.next {
		r.restart(fmt.Sprintf("the log was truncated from offset %d to %d", r.next, end))
	}
	if leader != r.verified && r.next > 0 {
		data, err := r.store.fetch(ctx, r.store.reads, int64(r.last.offset), 1, 0)
		if err != nil && clientlib.Code(err) != errcode.OffsetOutOfRange {
			return err
		}
		if batches := record.StoredBatches(data); !batches.Next() || idOf(&batches.Batch) != r.last {
			r.restart(fmt.Sprintf("the batch at offset %d was replaced or compacted", r.last.offset))
		}
	}
	r.verified = leader
	return nil
}

func (r *reader) restart(reason string) {
	if r.next > 0 {
		r.store.log.Warn("schemas-reloading", "topic", r.store.cfg.Topic, "reason", reason)
		r.state.Reset()
		r.changed = true
	}
	r.next, r.last, r.complete = 0, batchID{}, false
}

func (r *reader) readMore(ctx context.Context, leader leadership) error {
	s, from := r.store, r.next
	data, err := s.fetch(ctx, s.reads, from, fetchBytes, 0)
	if current, _ := s.leader(); current != leader {
		return errors.New("the leader changed")
	}
	if clientlib.Code(err) == errcode.OffsetOutOfRange {
		if start, _ := s.listOffset(ctx, leader, clientlib.OffsetEarliest); start > from {
			r.restart("records were deleted before this node read them")
			r.advance(start)
			return nil
		}
	}
	if err != nil {
		return err
	}
	batches := record.StoredBatches(data)
	for batches.Next() {
		b := &batches.Batch
		if r.complete && !b.Legacy && (int64(b.BaseOffset) > r.next || b.Count <= b.LastOffsetDelta) {
			r.restart("records were compacted before this node read them") // they may have included tombstones
			return nil
		}
		if err := r.apply(b); err != nil {
			return fmt.Errorf("the batch at offset %d of %s is corrupt: %w", b.BaseOffset, s.cfg.Topic, err)
		}
	}
	if batches.Err() == nil && r.next == from {
		return fmt.Errorf("the leader returned no records for offset %d of %s", from, s.cfg.Topic)
	}
	return batches.Err()
}

func (r *reader) apply(b *record.Batch) error {
	if err := b.CheckCRC(); err != nil {
		return err
	}
	if !b.Control() && b.Count > 0 {
		records := b.Records(&r.codec, nil)
		for records.Next() {
			r.applyRecord(int64(b.BaseOffset)+int64(records.Record.OffsetDelta), &records.Record)
		}
		if err := records.Err(); err != nil {
			return err
		}
	}
	r.last = idOf(b)
	r.advance(int64(b.NextOffset()))
	return nil
}

func (r *reader) applyRecord(offset int64, stored *record.Record) {
	entry := state.Record{Key: stored.Key, Value: stored.Value}
	for _, header := range stored.Headers {
		if string(header.Key) == state.WriteIDHeader {
			entry.WriteID = string(header.Value)
		}
	}
	log, topic := r.store.log, r.store.cfg.Topic
	if err := r.state.Apply(offset, entry); errors.Is(err, state.ErrIDConflict) {
		log.Warn("schema-id-conflict", "topic", topic, "offset", offset, "reason", err.Error())
	} else if err != nil {
		log.Warn("schema-record-skipped", "topic", topic, "offset", offset, "reason", err.Error())
	}
}

func (r *reader) advance(next int64) {
	r.next, r.changed = max(r.next, next), true
	r.state.Advance(next)
}
