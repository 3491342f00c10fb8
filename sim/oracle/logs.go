package oracle

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/mark"
)

// Logs judges the logs of one node, over all its processes. What it remembers of each is a few
// numbers.
type Logs struct {
	findings
	rules        Rules
	node         Node
	alone        bool // there is no other node
	ledger       Ledger
	codec        record.Codec
	logs         map[stream.ID]*log
	powers       int               // power losses so far
	wall, latest record.UnixMillis // the node's clock at its last step, and the latest time that it has shown
	dirs         []contract.Dir    // of the last start
}

// log is what is known of one log.
type log struct {
	lookedUp string // the topic name for which name, topic and part were set

	name      string
	partition int32
	topic     *Topic     // nil: no client's
	part      *Partition // likewise

	// Of the process that runs.
	hw, start  record.Offset
	durable    record.Offset // what the host has told to be durable, or recovery to be committed
	behind     clock.Time    // since when it tells less than was acknowledged; 0: it does not
	producers  map[record.ProducerID]sequence
	appended   map[record.ProducerID]record.UnixMillis // when each last appended a batch
	generation stream.Generation                       // the latest that the disk has heard of
	truncating bool
	uncut      record.Offset     // what was durable before the last truncation
	truncated  stream.Generation // that a truncation began: what is told of earlier ones does not count

	// Of all processes.
	root     string                   // of the log directory that has it
	batches  map[record.Offset]uint32 // CRCs as they were served
	powers   int                      // power losses before they were
	promised record.Offset            // told to be durable
	outlive  map[record.ProducerID]lastBatch
	pointed  int // power losses before its last Checkpoint
	deleted  bool

	unexpired map[record.ProducerID]record.Offset // last offsets of the producers that the previous process had kept
}

// sequence is where a producer has come to.
type sequence struct {
	epoch int16
	next  int32
	last  record.Offset
	open  bool // a transaction is: until its end the producer does not expire
}

// NewLogs returns a judge of the logs of one of so many nodes.
func NewLogs(run Run, node Node, nodes int, rules Rules, ledger Ledger, codec record.Codec) *Logs {
	return &Logs{findings: findings{run}, rules: rules, node: node, alone: nodes == 1, ledger: ledger, codec: codec,
		logs: map[stream.ID]*log{}}
}

// PowerLost is told that the power of the node has failed.
func (l *Logs) PowerLost() { l.powers++ }

// DiskLost forgets all logs: the disk came back empty.
func (l *Logs) DiskLost() { clear(l.logs) }

// DirLost forgets the logs of a log directory that came back empty.
func (l *Logs) DirLost(lost []stream.ID) {
	for _, id := range lost {
		delete(l.logs, id)
	}
}

// log returns what is known of a log; nil for the metadata log, which others judge.
func (l *Logs) log(id stream.ID) *log {
	if id == stream.Metadata {
		return nil
	}
	o := l.logs[id]
	if o == nil {
		o = &log{name: id.String(), partition: id.Partition}
		l.logs[id] = o
	}
	return o
}

// named says which topic a log is of.
func (l *Logs) named(o *log, topic string) {
	if o.topic != nil || o.part != nil || topic != "" && o.lookedUp == topic {
		return
	}
	o.name, o.lookedUp = fmt.Sprintf("%s-%d", topic, o.partition), topic
	if o.topic = l.rules.topic(topic); o.topic != nil {
		o.part = l.ledger.Partition(topic, o.partition)
	}
}

// damaged reports whether damage has hit a log.
func (l *Logs) damaged(o *log) bool {
	return o.part != nil && l.ledger.IsDamaged(l.node.ID, o.topic.Name, o.partition)
}

// Observe is shown each Step of the node, and the newest metadata; nil: there is no other node.
func (l *Logs) Observe(s *Step, newest *image.Image) {
	l.wall, l.latest = s.Wall, max(l.latest, s.Wall)
	l.checkRefused(s)
	l.observeEvent(s)
	l.checkHandovers(s)
	for i := range s.Effects.Disk {
		op := &s.Effects.Disk[i]
		if op.Kind == contract.DiskAppend {
			l.checkTimestamps(op.Stream.String(), &op.Batch)
		}
		o := l.log(op.Stream)
		if o == nil {
			continue
		}
		switch op.Kind {
		case contract.DiskCreate:
			o.root, o.deleted = l.node.Disk.Root(int(op.Dir)), false
		case contract.DiskAppend:
			if op.Copied {
				o.forgets(&op.Batch)
			}
			l.checkAppended(o, &op.Batch, op.Copied, op.Copied && isCompacted(newest, op.Stream))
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
		l.checkEnds(s, op.Stream, o)
	}
}

// observeEvent takes in what the host has told the core of a log.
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
	case ev.Kind == contract.EvTruncated && ev.Generation < o.truncated:
		return // of a replica that has moved away since, and come back
	case ev.Kind == contract.EvTruncated:
		if o.truncating = false; len(ev.Opened.Lost) > 0 { // the disk has met damage, and cut nothing
			o.durable = max(o.durable, o.uncut)
		}
		return
	case ev.Kind == contract.EvWritten:
	case ev.Generation < o.truncated:
		return // what it tells of is being truncated
	default:
		if ev.Kind == contract.EvCheckpointed {
			o.pointed = l.powers
		}
		o.durable, o.promised = max(o.durable, ev.UpTo), max(o.promised, ev.UpTo)
	}
	l.checkEnds(s, ev.Stream, o)
}

// truncate takes note that a log loses what a follower had besides its leader, or all of it.
func (o *log) truncate(op *contract.DiskOp) {
	if op.All && o.part != nil {
		o.part.AnewFrom = max(o.part.AnewFrom, op.Base)
	}
	o.uncut = o.durable
	o.promised, o.durable = min(o.promised, op.To), min(o.durable, op.To)
	o.appended = nil
	o.producers, o.outlive, o.truncating, o.truncated = nil, nil, true, op.Generation
	if !o.isDurable() {
		o.batches = nil // who leads now has lost some of what this node served, as one of a relaxed topic may
	}
}

// drop takes note that a log goes. It may come again, as a new one.
func (o *log) drop() {
	*o = log{name: o.name, partition: o.partition, topic: o.topic, part: o.part, root: o.root, powers: o.powers,
		deleted: true, generation: o.generation, truncated: o.generation + 1}
}

// isDurable reports whether a log is of a client's topic of which nothing acknowledged is lost.
func (o *log) isDurable() bool { return o.topic != nil && o.topic.Durable }

// checkEnds: a log's ends are in order, and never go back (R6). In durable mode nothing is
// committed that was not told to be durable (R9).
func (l *Logs) checkEnds(s *Step, id stream.ID, o *log) {
	now, ok := s.Core.Look(id)
	if !ok {
		return
	}
	l.named(o, now.Topic)
	// A replica of a relaxed topic follows a leader that has lost some. One that is damaged, or
	// behind what its leader has deleted, begins anew.
	emptied := !l.alone && o.part != nil && max(o.part.Start, o.part.AnewFrom) > 0 && !now.Leading &&
		now.HighWatermark == now.LogStart
	stays := l.alone || o.isDurable() && !l.damaged(o) && !emptied
	switch {
	case now.LogStart > now.HighWatermark || now.HighWatermark > now.LogEnd || now.Durable > now.LogEnd ||
		now.Written > now.LogEnd:
		l.broken("R6",
			"%s: the log's offsets should be in ascending order, but are: log start %d, high watermark %d, synced to "+
				"disk %d, written %d, log end %d",
			o.name, now.LogStart, now.HighWatermark, now.Durable, now.Written, now.LogEnd)
	case (now.HighWatermark < o.hw || now.LogStart < o.start) && stays:
		l.broken("R6", "%s: the high watermark and log start offset must never decrease, but are now %d and %d after "+
			"being %d and %d",
			o.name, now.HighWatermark, now.LogStart, o.hw, o.start)
	case o.isDurable() && !now.Failed && now.HighWatermark > max(o.durable, now.LogStart) && (now.Leading || l.alone):
		// A follower hears of it before its own disk is done.
		l.broken("R9", "%s: the high watermark advanced to %d, although only offsets below %d are synced to disk",
			o.name,
			now.HighWatermark, o.durable)
	}
	o.hw, o.start = now.HighWatermark, now.LogStart
	if o.part != nil {
		o.part.startsAt(now.LogStart, l.run.Event())
	}
}

// checkTimestamps: the first record of a batch has the batch's base timestamp, and none a later one
// than its largest.
func (l *Logs) checkTimestamps(log string, b *record.Batch) {
	it := b.Records(l.codec, nil)
	_, horizon := b.Horizon()
	whole := b.Count == b.LastOffsetDelta+1 && !horizon // compaction has taken none, and set no other base
	for i := 0; it.Next(); i++ {
		late := b.BaseTimestamp+record.UnixMillis(it.Record.TimestampDelta) > b.MaxTimestamp
		if i == 0 && whole && it.Record.TimestampDelta != 0 || late && b.Attributes&record.AttrLogAppendTime == 0 {
			l.broken("timestamps", "%s: inconsistent timestamps: record %d of the batch at offset %d has a delta of "+
				"%d ms, the base timestamp is %d and the maximum timestamp is %d",
				log, i, b.BaseOffset, it.Record.TimestampDelta, b.BaseTimestamp, b.MaxTimestamp)
			return
		}
	}
	if err := it.Err(); err != nil {
		l.broken("timestamps", "%s: cannot read the records of the batch at offset %d: %v", log, b.BaseOffset, err)
	}
}

// isCompacted reports whether a log is of a compacted topic.
func isCompacted(newest *image.Image, id stream.ID) bool {
	if newest == nil {
		return false
	}
	t, ok := newest.TopicByID(id.Topic)
	return ok && Compacts(newest, t.Name)
}

// Compacts reports whether a topic is compacted.
func Compacts(img *image.Image, topic string) bool {
	return strings.Contains(configOf(img, topic, "cleanup.policy"), "compact")
}
