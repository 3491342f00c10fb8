package sharecheck

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// committedLog finds the committed batches of a partition among those that its replicas append.
type committedLog struct {
	id         stream.ID
	topic      string
	tails      [][]record.Batch // for each node ID, the batches at or after the offset end
	start, end record.Offset
}

func (c *Checker) log(s *oracle.Step, id stream.ID) *committedLog {
	if id == stream.Metadata {
		return nil
	}
	for _, l := range c.logs {
		if l.id == id {
			return l
		}
	}
	state, _ := s.Core.Look(id)
	if state.Topic != SourceTopic && state.Topic != DeadLetterTopic && state.Topic != stateTopic {
		return nil
	}
	l := &committedLog{id: id, topic: state.Topic}
	c.logs = append(c.logs, l)
	return l
}

func (c *Checker) followLogs(s *oracle.Step) {
	for i := range s.Effects.Disk {
		if op := &s.Effects.Disk[i]; op.Kind == contract.DiskAppend {
			if l := c.log(s, op.Stream); l != nil {
				l.append(s.Node, op.Batch)
			}
		}
	}
	for _, l := range c.logs {
		if int(s.Node) >= len(l.tails) {
			continue
		}
		state, ok := s.Core.Look(l.id)
		if !ok || !state.Leading && len(l.tails[s.Node]) == 0 {
			continue
		}
		c.commit(l, &l.tails[s.Node], state.HighWatermark)
		if state.LogStart <= l.start {
			continue
		}
		if l.start = state.LogStart; l.topic == SourceTopic {
			c.sources[l.id.Partition].deletedBelow = int64(l.start)
		} else if l.topic == stateTopic {
			c.checkPruned(l)
		}
	}
}

// append replaces whatever the node had from the batch's offset onward.
func (l *committedLog) append(node record.NodeID, b record.Batch) {
	for int(node) >= len(l.tails) {
		l.tails = append(l.tails, nil)
	}
	b.Data = slices.Clone(b.Data)
	replaced := func(old record.Batch) bool { return old.BaseOffset >= b.BaseOffset }
	l.tails[node] = append(slices.DeleteFunc(l.tails[node], replaced), b)
}

func (c *Checker) commit(l *committedLog, tail *[]record.Batch, highWatermark record.Offset) {
	for ; len(*tail) > 0 && (*tail)[0].NextOffset() <= highWatermark; *tail = (*tail)[1:] {
		b := &(*tail)[0]
		if b.BaseOffset != l.end {
			continue
		}
		l.end = b.NextOffset()
		for records := b.Records(c.codec, nil); records.Next(); {
			switch r := &records.Record; l.topic {
			case SourceTopic:
				c.sources[l.id.Partition].add(b, r)
			case DeadLetterTopic:
				c.onDeadLetter(l.id.Partition, r)
			default:
				c.onStateRecord(l.id, b.BaseOffset+record.Offset(r.OffsetDelta), r)
			}
		}
	}
}

// source holds every record that was ever committed to a partition of the source topic.
type source struct {
	index        int32
	compacted    bool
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

// unstable reports whether an offset is in or after an open transaction. Deleted records do not hold
// back later ones, because a replica whose log begins after them has never seen them.
func (s *source) unstable(offset int64) bool {
	for producer, first := range s.open { // any order: one suffices
		for o := max(first, min(s.deletedBelow, offset)); o <= offset; o++ {
			if s.records[o].producer == producer {
				return true
			}
		}
	}
	return false
}

// hasMarker reports whether a node has an uncommitted marker for a source partition. The outcome of that transaction is
// final, and a leader that has restarted does not wait for the marker's commit, as in Kafka.
func (c *Checker) hasMarker(node record.NodeID, s *source) bool {
	return slices.ContainsFunc(c.logs, func(l *committedLog) bool {
		return l.topic == SourceTopic && l.id.Partition == s.index && int(node) < len(l.tails) &&
			slices.ContainsFunc(l.tails[node], func(b record.Batch) bool {
				_, open := s.open[b.ProducerID]
				return open && b.Control()
			})
	})
}

// followsOpen reports whether an open transaction began at or before an offset, even with deleted records.
func (s *source) followsOpen(offset int64) bool {
	for _, first := range s.open { // any order: one suffices
		if first <= offset {
			return true
		}
	}
	return false
}

// removable reports whether deletion has removed a record, or compaction may have.
func (s *source) removable(offset int64) bool {
	r := &s.records[offset]
	return offset < s.deletedBelow || s.compacted && (r.aborted || s.lastOfKey[r.key] > offset)
}

// Compactable reports whether compaction may have changed a committed batch of the source topic.
func (c *Checker) Compactable(topic string, partition int32, base record.Offset, records int32) bool {
	if topic != SourceTopic || !c.rules.Compacted {
		return false
	}
	s := c.sources[partition]
	for o := int64(base); o < min(int64(base)+int64(records), s.end()); o++ {
		if s.removable(o) {
			return true
		}
	}
	return false
}
