package oracle

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// Logs checks the logs of one node across all its restarts. It keeps only a few numbers for each log.
type Logs struct {
	findings
	producerClock
	rules       Rules
	node        Node
	singleNode  bool // the cluster has a single node
	ledger      Ledger
	codec       record.Codec
	logs        map[stream.ID]*log
	powerLosses int            // number of power losses so far
	dirs        []contract.Dir // log directories at the last startup
}

// log is the oracle's state of one log.
type log struct {
	lookedUp string // the topic name for which name, topic and part were set

	id        stream.ID
	name      string
	partition int32
	topic     *Topic     // nil if it is not a client topic
	part      *Partition // nil if it is not a client topic

	// These fields describe the current process.
	hw, start          record.Offset
	durable            record.Offset     // offset that the runtime reported as durable, or recovery as committed
	generation         stream.Generation // the latest generation in a disk operation
	truncating         bool
	durableBefore      record.Offset     // durable offset before the last truncation
	truncateGeneration stream.Generation // generation of the last truncation; events of earlier ones are ignored

	// These fields persist across restarts.
	root                    string        // root of the log directory that holds it
	everDurable             record.Offset // highest offset that was reported as durable
	lastBatches             map[record.ProducerID]lastBatch
	powerLossesAtCheckpoint int // number of power losses before its last checkpoint
	deleted                 bool
	compactedTo             record.Offset // highest end offset of a compaction
	compactedAt             int64         // producerClock.elapsed at the start of the last compaction
}

// NewLogs returns the log checker for one node of a cluster with the given number of nodes.
func NewLogs(run Run, node Node, nodes int, rules Rules, ledger Ledger, codec record.Codec) *Logs {
	return &Logs{findings: findings{run}, rules: rules, node: node, singleNode: nodes == 1, ledger: ledger,
		codec: codec,
		logs:  map[stream.ID]*log{}}
}

// PowerLost is called when the node loses power.
func (l *Logs) PowerLost() { l.powerLosses++ }

// DiskLost forgets all logs, after the disk was wiped.
func (l *Logs) DiskLost() { clear(l.logs) }

// DirLost forgets the logs of a log directory that was wiped.
func (l *Logs) DirLost(lost []stream.ID) {
	for _, id := range lost {
		delete(l.logs, id)
	}
}

// RootWiped forgets all logs below a path, including those of deleted topics that the node had not yet removed.
func (l *Logs) RootWiped(root string) {
	for id, o := range l.logs { // any order: the logs are independent
		if o.root == root {
			delete(l.logs, id)
		}
	}
}

// log returns the state of a log. It returns nil for the metadata log, which Quorum checks.
func (l *Logs) log(id stream.ID) *log {
	if id == stream.Metadata {
		return nil
	}
	o := l.logs[id]
	if o == nil {
		o = &log{id: id, name: id.String(), partition: id.Partition}
		l.logs[id] = o
	}
	return o
}

// setTopic associates a log with its topic.
func (l *Logs) setTopic(o *log, topic string) {
	if o.topic != nil || o.part != nil || topic != "" && o.lookedUp == topic {
		return
	}
	o.name, o.lookedUp = fmt.Sprintf("%s-%d", topic, o.partition), topic
	if o.topic = l.rules.topic(topic); o.topic != nil {
		o.part = l.ledger.Partition(topic, o.partition)
	}
}

// Observe checks one step of the node.
func (l *Logs) Observe(s *Step) {
	l.advance(s.Wall)
	l.noteLoaded(s.Event)
	l.observeEvent(s)
	if s.Event.Kind == contract.EvBoot {
		l.dirs = s.Event.Boot.Dirs
	}
	l.noteCompactions(s.Effects.Jobs)
	for i := range s.Effects.Calls {
		l.checkProposals(s, &s.Effects.Calls[i])
	}
	for i := range s.Effects.Disk {
		op := &s.Effects.Disk[i]
		if op.Kind == contract.DiskAppend {
			l.checkTimestamps(op.Stream, &op.Batch)
		}
		o := l.log(op.Stream)
		if o == nil {
			continue
		}
		switch op.Kind {
		case contract.DiskCreate:
			o.root, o.deleted, o.lastBatches = l.node.Disk.Root(int(op.Dir)), false, nil
		case contract.DiskAppend:
			l.trackProducer(o, &op.Batch)
		case contract.DiskRoll:
			l.reach(mark.Rolled)
		case contract.DiskTruncate:
			o.truncate(op)
		case contract.DiskDelete:
			if l.checkDeleted(s, op, o); op.All {
				o.drop()
				continue
			}
		}
		o.generation = max(o.generation, op.Generation)
		l.checkOffsets(s, op.Stream, o)
	}
}

// observeEvent processes an event in which the runtime reports on a log to the core.
func (l *Logs) observeEvent(s *Step) {
	ev := s.Event
	if !slices.Contains([]contract.EventKind{contract.EvDurable, contract.EvCheckpointed, contract.EvTruncated,
		contract.EvWritten}, ev.Kind) {
		return
	}
	o := l.log(ev.Stream)
	switch {
	case o == nil:
		return
	case ev.Kind == contract.EvTruncated && ev.Generation < o.truncateGeneration:
		return // The event is from a replica that has since moved away and come back.
	case ev.Kind == contract.EvTruncated:
		if o.truncating = false; len(ev.Opened.Lost) > 0 { // The disk found corruption and truncated nothing.
			o.durable = max(o.durable, o.durableBefore)
		}
		return
	case ev.Kind == contract.EvWritten:
	case ev.Generation < o.truncateGeneration:
		return // The event refers to data that is being truncated.
	default:
		if ev.Kind == contract.EvCheckpointed {
			o.powerLossesAtCheckpoint = l.powerLosses
		}
		o.durable, o.everDurable = max(o.durable, ev.UpTo), max(o.everDurable, ev.UpTo)
	}
	l.checkOffsets(s, ev.Stream, o)
}

// truncate records that a follower truncates its divergent tail, or its whole log.
func (o *log) truncate(op *contract.DiskOp) {
	if op.All && o.part != nil {
		o.part.AnewFrom = max(o.part.AnewFrom, op.Base)
	}
	o.durableBefore = o.durable
	o.everDurable, o.durable = min(o.everDurable, op.To), min(o.durable, op.To)
	o.lastBatches, o.truncating, o.truncateGeneration = nil, true, op.Generation
}

// drop records that a log is deleted. It may later be recreated.
func (o *log) drop() {
	*o = log{id: o.id, name: o.name, partition: o.partition, topic: o.topic, part: o.part, root: o.root,
		deleted: true, generation: o.generation, truncateGeneration: o.generation + 1}
}

// isDurable reports whether a log belongs to a client topic with fsync, which never loses acknowledged records.
func (o *log) isDurable() bool { return o.topic != nil && o.topic.Durable }

// checkOffsets verifies that a log's offsets are consistent and never decrease (oracle R6). With fsync, the high
// watermark must not pass the offset reported as durable (R9).
func (l *Logs) checkOffsets(s *Step, id stream.ID, o *log) {
	now, ok := s.Core.Look(id)
	if !ok {
		return
	}
	l.setTopic(o, now.Topic)
	// Offsets may decrease in two cases. Without fsync, a replica may follow a leader that has lost data. A replica
	// that is corrupt, or behind its leader's log start offset, restarts from an empty log.
	emptied := !l.singleNode && o.part != nil && max(o.part.Start, o.part.AnewFrom) > 0 && !now.Leading &&
		now.HighWatermark == now.LogStart
	monotonic := l.singleNode || o.isDurable() && !emptied
	monotonic = monotonic && !isRejoining(cmp.Or(s.Effects.Publish, s.Image), id, now.HighWatermark, o.hw)
	switch {
	case now.LogStart > now.HighWatermark || now.HighWatermark > now.LogEnd || now.Durable > now.LogEnd ||
		now.Written > now.LogEnd:
		l.fail("R6",
			"%s: the log's offsets should be in ascending order, but are: log start %d, high watermark %d, synced to "+
				"disk %d, written %d, log end %d",
			o.name, now.LogStart, now.HighWatermark, now.Durable, now.Written, now.LogEnd)
	case (now.HighWatermark < o.hw || now.LogStart < o.start) && monotonic && !l.restartsAfterCorruption(o, &now):
		l.fail("R6", "%s: the high watermark and log start offset must never decrease, but are now %d and %d after "+
			"being %d and %d",
			o.name, now.HighWatermark, now.LogStart, o.hw, o.start)
	case o.isDurable() && !now.Failed && now.HighWatermark > max(o.durable, now.LogStart) &&
		(now.Leading || l.singleNode):
		// A follower is exempt, because it can learn the high watermark before its own fsync completes.
		l.fail("R9", "%s: the high watermark advanced to %d, although only offsets below %d are synced to disk",
			o.name,
			now.HighWatermark, o.durable)
	}
	o.hw, o.start = now.HighWatermark, now.LogStart
	if o.part != nil {
		o.part.observeStart(now.LogStart, l.run.Event())
	}
}

// checkTimestamps verifies that a batch's first record has the base timestamp, and that no record exceeds the maximum
// timestamp.
func (l *Logs) checkTimestamps(log stream.ID, b *record.Batch) {
	it := b.Records(l.codec, nil)
	_, horizon := b.Horizon()
	// Compaction has neither removed records nor replaced the base timestamp.
	whole := b.Count == b.LastOffsetDelta+1 && !horizon
	for i := 0; it.Next(); i++ {
		late := b.BaseTimestamp+record.UnixMillis(it.Record.TimestampDelta) > b.MaxTimestamp
		if i == 0 && whole && it.Record.TimestampDelta != 0 || late && b.Attributes&record.AttrLogAppendTime == 0 {
			l.fail("timestamps", "%s: inconsistent timestamps: record %d of the batch at offset %d has a delta of "+
				"%d ms, the base timestamp is %d and the maximum timestamp is %d",
				log, i, b.BaseOffset, it.Record.TimestampDelta, b.BaseTimestamp, b.MaxTimestamp)
			return
		}
	}
	if err := it.Err(); err != nil {
		l.fail("timestamps", "%s: cannot read the records of the batch at offset %d: %v", log, b.BaseOffset, err)
	}
}

// isRejoining reports whether the truncation of a mirror's rejoin explains a lower high watermark.
func isRejoining(img *image.Image, id stream.ID, now, before record.Offset) bool {
	return now < before && img != nil && slices.ContainsFunc(img.Mirrored(id.Topic).Partition(id.Partition).Cuts,
		func(c mirror.Cut) bool { return now <= c.Offset && c.Offset < before })
}

// Compacts reports whether a topic is compacted.
func Compacts(img *image.Image, topic string) bool {
	return strings.Contains(configOf(img, topic, "cleanup.policy"), "compact")
}

// restartsAfterCorruption reports whether corruption explains why a replica's offsets have decreased. A follower may
// return to an offset before the corruption, to copy the rest again. Call it last.
func (l *Logs) restartsAfterCorruption(o *log, now *LogState) bool {
	corrupt := l.corruptionOf(o)
	if l.singleNode || len(corrupt) == 0 {
		return false
	}
	return !now.Leading && corrupt.Overlaps(spanFrom(now.HighWatermark)) || l.exempt(true, mark.ExemptCorruptFiles)
}
