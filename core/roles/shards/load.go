package shards

import (
	"fmt"
	"slices"

	"odradek/core/base/fault"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/record"
)

// loadShard reads the next chunk of a coordinator's log. It activates the coordinator once all records from before this
// leadership are replayed.
func (h *Host) loadShard(s *Shard) {
	if s.loading || s.Serves || s.ended || s.Broken {
		return
	}
	if s.loadedTo >= s.from {
		s.Serves, s.LoadTook = true, int64(h.Now.Mono)-s.Began
		h.callShard(s, func(in *coordinator.In, out *coordinator.Out) { s.Machine.Loaded(in, out) })
		return
	}
	s.loading, s.complete = true, s.Rep.Ends.Written >= s.from
	h.Load(contract.Job{Stream: s.Rep.ID, From: s.loadedTo, Plain: true},
		env.Continuation{Kind: env.LoadShard, Whose: s})
}

// Ended reports whether the replica's role has changed since the shard began, so that its reads no longer count.
func (s *Shard) Ended() bool { return s.ended }

// OnLoaded handles a chunk of a coordinator's log.
func (h *Host) OnLoaded(s *Shard, loaded *contract.Loaded) {
	s.loading = false
	if s.ended || h.Halted || h.Stop != env.Serving {
		return
	}
	if more := h.replayShard(s, loaded); more {
		h.loadShard(s)
	}
}

// replayShard replays a chunk of the log, and reports whether to read the next one now. If the data has not been
// written yet, OnWritten resumes the load.
func (h *Host) replayShard(s *Shard, loaded *contract.Loaded) (more bool) {
	if loaded.Err != errcode.None {
		if i := slices.IndexFunc(s.Rep.Lost, func(r contract.OffsetRange) bool { return r.To > s.loadedTo }); i >= 0 {
			h.onLostRange(s, s.Rep.Lost[i])
			s.loadedTo = s.Rep.Lost[i].To
			return true
		}
		if !s.complete && loaded.Lost == nil { // the read may have overtaken the creation of the partition's directory
			return s.Rep.Ends.Written >= s.from
		}
		h.markBroken(s, loaded.Err.String())
		return false
	}
	if len(loaded.Bytes) == 0 {
		if !s.complete { // the last batches may have been written after the read
			return s.Rep.Ends.Written >= s.from
		}
		h.onSkipped(s, s.from)
		s.loadedTo = s.from // compaction has left nothing at the end
		return true
	}
	it := record.Batches(loaded.Bytes)
	for it.Next() && s.loadedTo < s.from {
		h.onSkipped(s, it.Batch.BaseOffset)
		var owner []byte
		var err error
		if f := fault.Catch(func() { err = replayBatch(s, &it.Batch, &owner) }); f != nil {
			h.handlePanic(s, string(owner), f)
			return false
		}
		if err != nil {
			h.markBroken(s, err.Error())
			return false
		}
		s.loadedTo = it.Batch.NextOffset()
	}
	if err := it.Err(); err != nil {
		h.markBroken(s, err.Error())
		return false
	}
	return true
}

// markBroken keeps a partition out of service, because its coordinator has only part of the state.
func (h *Host) markBroken(s *Shard, why string) {
	s.Broken = true
	h.Note(s.of.unreadable, env.Number("partition", s.Rep.ID.Partition), env.Number("offset", s.loadedTo),
		env.Text("reason", why), env.Text("meaning", s.of.unserved))
}

// replayBatch replays one batch. It sets *owner to the owner of the current record, to attribute a panic.
func replayBatch(s *Shard, b *record.Batch, owner *[]byte) error {
	if err := b.CheckCRC(); err != nil {
		return err
	}
	by := coordinator.NoProducer
	if b.Attributes&record.AttrTransactional != 0 {
		by = coordinator.Producer{ID: b.ProducerID, Epoch: b.ProducerEpoch}
		s.trackPending(b, by)
	}
	records := b.Records(nil, nil)
	for records.Next() {
		r, at := &records.Record, b.BaseOffset+record.Offset(records.Record.OffsetDelta)
		if b.Control() {
			kind, err := record.ParseControlKey(r.Key)
			if err != nil {
				return err
			}
			*owner = nil
			if kind == record.ControlCommit || kind == record.ControlAbort {
				s.Machine.Mark(at, by, kind == record.ControlCommit)
			}
			continue
		}
		*owner = coordinator.Owner(r.Key)
		if _, givenUp := s.of.disabledNames[string(*owner)]; givenUp {
			s.partial = true
			continue
		}
		if err := s.Machine.Replay(at, by, r.Key, r.Value); err != nil {
			return fmt.Errorf("cannot load the record at offset %d: %w", at, err)
		}
	}
	return records.Err()
}
