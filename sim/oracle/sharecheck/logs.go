package sharecheck

import (
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// committedLog is a partition of the source, dead-letter or state topic.
type committedLog struct {
	*oracle.TrackedLog
	start record.Offset
	ledTo map[record.NodeID]record.Offset // each node's high watermark when it last led
}

// log returns the state of a log, or nil if share groups do not use it.
func (c *Checker) log(tracked *oracle.TrackedLog) *committedLog {
	for _, l := range c.logs {
		if l.TrackedLog == tracked {
			return l
		}
	}
	if !slices.Contains(topics, tracked.Topic) {
		return nil
	}
	l := &committedLog{TrackedLog: tracked, ledTo: map[record.NodeID]record.Offset{}}
	if l.Topic == SourceTopic {
		c.sources[l.ID.Partition].log = l
	}
	c.logs = append(c.logs, l)
	return l
}

func (c *Checker) followLogs(s *oracle.Step) {
	for _, change := range c.tracker.Changes {
		switch l := c.log(change.Log); {
		case l == nil:
		case change.Kind == oracle.BatchCommitted:
			c.onCommitted(l, &change.Entry.Batch)
		case change.Kind == oracle.LeaderObserved:
			state, _ := s.Core.Look(l.ID)
			l.ledTo[s.Node] = state.HighWatermark
			c.onLogStart(l, state.LogStart)
		}
	}
}

func (c *Checker) onLogStart(l *committedLog, start record.Offset) {
	if start <= l.start {
		return
	}
	l.start = start
	if l.Topic == SourceTopic {
		c.sources[l.ID.Partition].deletedBelow = int64(start)
	} else if l.Topic == stateTopic {
		c.checkPruned(l)
	}
}

func (c *Checker) onCommitted(l *committedLog, b *record.Batch) {
	for records := b.Records(c.codec, nil); records.Next(); {
		switch r := &records.Record; l.Topic {
		case SourceTopic:
			c.sources[l.ID.Partition].add(b, r)
		case DeadLetterTopic:
			c.onDeadLetter(l.ID.Partition, r)
		default:
			c.onStateRecord(l.ID, b.BaseOffset+record.Offset(r.OffsetDelta), r)
		}
	}
}

// source holds every record that was ever committed to a partition of the source topic.
type source struct {
	index        int32
	log          *committedLog
	records      []sourceRecord // by offset
	lastOfKey    map[string]int64
	open         map[record.ProducerID]int64 // the first offsets of the open transactions
	deletedBelow int64
}

type sourceRecord struct {
	key, value       string
	producer         record.ProducerID
	batchStart       int64
	batchTime        record.UnixMillis
	control, aborted bool
	compacted        bool // a replica has written a compacted segment without it
}

func (s *source) end() int64 { return int64(len(s.records)) }

func (s *source) add(b *record.Batch, r *record.Record) {
	first, open := s.open[b.ProducerID]
	if marker, ok := b.Marker(); ok {
		for o := first; open && o < s.end(); o++ {
			if s.records[o].producer == b.ProducerID {
				s.records[o].aborted = !marker.Commit
			}
		}
		delete(s.open, b.ProducerID)
	} else if !open && b.Attributes&record.AttrTransactional != 0 {
		s.open[b.ProducerID] = s.end()
	}
	s.lastOfKey[string(r.Key)] = s.end()
	s.records = append(s.records, sourceRecord{key: string(r.Key), value: string(r.Value), producer: b.ProducerID,
		batchStart: int64(b.BaseOffset), batchTime: b.MaxTimestamp, control: b.Control()})
}

// followTransactions records the transactional batches that a node has appended, or has loaded as open. Its last stable
// offset stays below them until their marker is committed, even if they are deleted.
func (proc *process) followTransactions(s *oracle.Step) {
	if ev := s.Event; ev.Kind == contract.EvOpened || ev.Kind == contract.EvTruncated && len(ev.Opened.Lost) == 0 {
		proc.tracked[ev.Stream] = nil
		for i := range ev.Opened.Producers {
			if e := &ev.Opened.Producers[i]; e.Open {
				proc.tracked[ev.Stream] = append(proc.tracked[ev.Stream], e.TxnFirst)
			}
		}
	}
	for i := range s.Effects.Disk {
		switch op := &s.Effects.Disk[i]; {
		case op.Kind == contract.DiskCreate:
			proc.tracked[op.Stream] = nil
		case op.Kind == contract.DiskAppend && op.Batch.Attributes&record.AttrTransactional != 0:
			proc.tracked[op.Stream] = append(proc.tracked[op.Stream], op.Batch.BaseOffset)
		}
	}
}

// unstable reports whether an offset is in or after a transaction that is open on a node. As in Kafka, a replica that
// has not tracked the transaction knows it only from its log, in which it may be deleted or already have a marker.
func (s *source) unstable(proc *process, offset int64) bool {
	for producer, first := range s.open { // any order: one suffices
		marked := slices.ContainsFunc(s.log.Replica(proc.node, math.MaxInt64), func(b record.Batch) bool {
			return b.BaseOffset >= s.log.End && b.Control() && b.ProducerID == producer
		})
		for o := first; o <= offset; o++ {
			if s.records[o].producer == producer && (o >= min(s.deletedBelow, offset) && !marked ||
				slices.Contains(proc.tracked[s.log.ID], record.Offset(o))) {
				return true
			}
		}
	}
	return false
}

// Compacted records which records are missing in a compacted segment that begins at an offset.
func (c *Checker) Compacted(id stream.ID, base record.Offset, file []byte) {
	at := slices.IndexFunc(c.sources, func(s *source) bool { return s.log != nil && s.log.ID == id })
	if at < 0 {
		return
	}
	s, kept, end := c.sources[at], map[record.Offset]bool{}, base
	for it := record.Batches(file); it.Next(); end = it.Batch.NextOffset() {
		for records := it.Batch.Records(c.codec, nil); records.Next(); {
			kept[it.Batch.BaseOffset+record.Offset(records.Record.OffsetDelta)] = true
		}
	}
	for o := int64(base); o < min(int64(end), s.end()); o++ {
		if r := &s.records[o]; !kept[record.Offset(o)] && (r.aborted || s.lastOfKey[r.key] > o) {
			r.compacted = true
		}
	}
}

// removed reports whether deletion or compaction has removed a record.
func (s *source) removed(offset int64) bool {
	return offset < s.deletedBelow || s.records[offset].compacted
}

// Compactable reports whether a batch of a compacted source topic has lost a record to compaction or deletion.
func (c *Checker) Compactable(topic string, partition int32, base record.Offset, records int32) bool {
	if topic != SourceTopic || !c.rules.Compacted {
		return false
	}
	s := c.sources[partition]
	for o := int64(base); o < min(int64(base)+int64(records), s.end()); o++ {
		if s.removed(o) {
			return true
		}
	}
	return false
}
