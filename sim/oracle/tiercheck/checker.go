package tiercheck

import (
	"fmt"
	"slices"
	"strconv"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// Replica is the state of a log as a core reports it.
type Replica struct {
	LogStart, LocalStart, HighWatermark, LogEnd record.Offset
	Leading, Corrupt                            bool
}

// Core is a node's core between two steps.
type Core interface {
	Replica(stream.ID) (Replica, bool)
	Epochs(stream.ID) []stream.EpochStart
}

// Checker keeps a model of the logs of the workload's topics, and checks the replicas against it.
type Checker struct {
	run     oracle.Run
	codec   record.Codec
	topics  []string
	tracker *oracle.Tracker
	lossy   bool // leaders may lack committed records that are not yet in the object store

	// Lag is the upload delay that applies to all segments.
	Lag Lag
	// Image is the newest committed metadata.
	Image     *image.Image
	logs      []*Log
	byID      map[stream.ID]*Log
	lastState map[replicaKey]Replica
	// beforeDelete holds the state of each replica before its latest deletion of segments.
	beforeDelete map[replicaKey]Replica
	// latest is the highest time that any node's clock has shown. As in Kafka, retention depends on
	// the leader's clock.
	latest record.UnixMillis
	// restarts holds the truncations in progress that restart a log with producer state from the object store.
	restarts map[replicaKey]stream.Generation
}

type replicaKey struct {
	node record.NodeID
	life uint32
	id   stream.ID
}

// New returns a Checker of the named topics.
func New(run oracle.Run, tracker *oracle.Tracker, codec record.Codec, topics []string, lossy bool) *Checker {
	tracker.Follow(oracle.Lossless, topics...)
	if lossy {
		tracker.Follow(oracle.Lossy, topics...)
	}
	return &Checker{run: run, tracker: tracker, codec: codec, topics: topics, lossy: lossy, Image: image.Empty(),
		byID: map[stream.ID]*Log{}, lastState: map[replicaKey]Replica{}, beforeDelete: map[replicaKey]Replica{},
		restarts: map[replicaKey]stream.Generation{}}
}

func (c *Checker) fail(oracle string, l *Log, format string, args ...any) {
	c.run.Broken(oracle, fmt.Sprintf("%s-%d: ", l.Topic, l.ID.Partition)+fmt.Sprintf(format, args...))
}

func (c *Checker) exempt(applies bool, exemption mark.Mark) bool {
	return oracle.Exempt(c.run, applies, exemption)
}

// Logs returns the logs of a topic as it exists now.
func (c *Checker) Logs(topic string) (list []*Log) {
	t, ok := c.Image.Topic(topic)
	for i := 0; ok && i < len(t.Partitions); i++ {
		list = append(list, c.byID[stream.ID{Topic: t.ID, Partition: int32(i)}])
	}
	return list
}

// Observe checks one step of a node.
func (c *Checker) Observe(s *oracle.Step, core Core) {
	c.latest = max(c.latest, s.Wall)
	if img := s.Effects.Publish; img != nil && img.Offset() > c.Image.Offset() {
		c.onMetadata(img)
	}
	for i := range s.Effects.Disk {
		op := &s.Effects.Disk[i]
		switch l := c.byID[op.Stream]; {
		case l == nil:
		case op.Kind == contract.DiskDelete:
			c.beforeDelete[replicaKey{s.Node, s.Life, l.ID}] = c.lastState[replicaKey{s.Node, s.Life, l.ID}]
		case op.Kind == contract.DiskTruncate && op.State != nil:
			c.restarts[replicaKey{s.Node, s.Life, l.ID}] = op.Generation
		}
	}
	if ev := s.Event; ev.Kind == contract.EvTruncated {
		_, here := core.Replica(ev.Stream)
		if g, ok := c.restarts[replicaKey{s.Node, s.Life, ev.Stream}]; ok && g == ev.Generation {
			c.checkRestart(c.byID[ev.Stream], ev.Opened, core.Epochs(ev.Stream), !here)
		}
	}
	for _, change := range c.tracker.Changes {
		if l := c.byID[change.Log.ID]; l != nil {
			c.checkChange(l, change, core)
		}
	}
	for _, l := range c.logs {
		key := replicaKey{s.Node, s.Life, l.ID}
		now, here := core.Replica(l.ID)
		if was, known := c.lastState[key]; here && (now != was || !known) {
			c.lastState[key] = now
			c.checkReplica(l, now, c.latest)
		}
	}
	c.checkLag(s)
}

func (c *Checker) onMetadata(img *image.Image) {
	before := c.Image
	c.Image = img
	for _, name := range c.topics {
		t, ok := img.Topic(name)
		for i := 0; ok && i < len(t.Partitions); i++ {
			id := stream.ID{Topic: t.ID, Partition: int32(i)}
			l := c.byID[id]
			if l == nil {
				l = &Log{TrackedLog: c.tracker.Log(id, name), compacted: oracle.Compacts(img, name)}
				c.byID[id], c.logs = l, append(c.logs, l)
			}
			p := img.TierPointer(t.ID, id.Partition)
			c.checkFenced(l, before, p.Manifest)
			if !p.Tiered {
				l.Stored = 0
				continue
			}
			if p.Review != before.TierPointer(t.ID, id.Partition).Review {
				l.Recommit(p.End)
			}
			if p.End > l.End && p.End > l.Stored && !p.Empty() {
				c.fail("O1", l, "the tier end is %d, but only offsets below %d are committed", p.End, l.End)
			}
			if p.End < l.Stored {
				c.fail("O1", l, "the tier end has gone back from %d to %d", l.Stored, p.End)
			}
			l.Stored = p.End
		}
	}
}

// checkFenced verifies that a deposed leader commits no manifest, because its successor's audit may delete the objects
// that the manifest lists.
func (c *Checker) checkFenced(l *Log, before *image.Image, name tier.Name) {
	t, ok := before.TopicByID(l.ID.Topic)
	if !ok || name == (tier.Name{}) || name == before.TierPointer(l.ID.Topic, l.ID.Partition).Manifest {
		return
	}
	if epoch := t.Partitions[l.ID.Partition].LeaderEpoch; name.Epoch < epoch {
		c.fail("O3", l, "a manifest of leader epoch %d was committed in epoch %d", name.Epoch, epoch)
	}
}

// checkReplica checks a replica whose state has changed.
func (c *Checker) checkReplica(l *Log, r Replica, now record.UnixMillis) {
	if b, _ := c.Image.Bounds(l.ID); b.Start > l.Start { // a follower can apply it before the leader
		c.checkLogStart(l, b.Start, now)
	}
	if r.Leading {
		c.checkLogStart(l, r.LogStart, now)
	}
	if _, exists := c.Image.TopicByID(l.ID.Topic); !exists || l.Untiered || r.LocalStart == r.LogEnd && !r.Leading {
		return
	}
	if r.LocalStart > max(l.Stored, l.Start) && (r.Leading || r.LocalStart > l.formerStart) {
		c.fail("O2", l, "a replica's local log begins at offset %d, but the committed tier end is %d and the log "+
			"start offset is %d", r.LocalStart, l.Stored, l.Start)
	}
	if r.LocalStart > r.LogStart {
		c.run.Reach(mark.TierLocalDeleted)
	}
}

// checkChange compares a leader's log with what was committed.
func (c *Checker) checkChange(l *Log, change oracle.Change, core Core) {
	r, _ := core.Replica(l.ID)
	switch epochs := stream.NewEpochs(core.Epochs(l.ID)); change.Kind {
	case oracle.LeaderElected:
		for _, b := range l.Committed {
			if !c.lossy && b.BaseOffset >= r.LocalStart && epochs.At(b.BaseOffset) != b.LeaderEpoch {
				c.fail("O1", l, "the leader of epoch %d lacks the committed batch at offset %d", l.Epoch, b.BaseOffset)
			}
		}
	case oracle.BatchesLacked:
		base := change.Entry.BaseOffset
		if !c.lossy || max(base, l.Start) < l.Stored {
			c.fail("O1", l, "the leader of epoch %d lacks the committed batch at offset %d (tier end %d, log end %d)",
				l.Epoch, base, l.Stored, r.LogEnd)
		}
		c.run.Reach(mark.TierLeaderLacked)
		l.formerStart, l.Start = max(l.formerStart, l.Start), min(l.Start, max(base, r.LogStart))
	case oracle.LeaderObserved:
		switch {
		case l.End >= r.HighWatermark || epochs.Latest() < l.Epoch:
		case c.lossy && r.HighWatermark <= r.LocalStart:
			l.End = r.LocalStart // an uncleanly elected leader has deleted records that no other replica had
		default:
			c.fail("O1", l, "no leader has appended a batch that ends at the high watermark %d", r.HighWatermark)
		}
	}
}

func (c *Checker) intConfig(l *Log, key string) int64 {
	text, _ := c.Image.ConfigValue(image.ResourceTopic, l.Topic, key)
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return -1
	}
	return n
}

// checkLogStart verifies that retention or DeleteRecords justifies each batch that a leader deletes.
func (c *Checker) checkLogStart(l *Log, start record.Offset, now record.UnixMillis) {
	from := max(l.Start, l.Asked)
	l.Start = max(l.Start, start)
	if t, ok := c.Image.Topic(l.Topic); !ok || t.ID != l.ID.Topic || l.Untiered || start <= from {
		return
	}
	for _, b := range l.Committed[l.IndexOf(from):] {
		if b.Next > start {
			break
		}
		if !c.expired(l, b, now, 0) {
			c.fail("O2", l, "the log start offset has moved to %d, but the batch at offset %d is %d ms old and has "+
				"%d bytes after it", start, b.BaseOffset, now-b.MaxTimestamp, l.bytesAfter(b))
			return
		}
	}
	c.run.Reach(mark.TierExpired)
}

// expired reports whether retention may delete a batch, assuming that the log has grown by extraBytes.
func (c *Checker) expired(l *Log, b *oracle.Entry, now record.UnixMillis, extraBytes int64) bool {
	ms, bytes := c.intConfig(l, "retention.ms"), c.intConfig(l, "retention.bytes")
	return ms >= 0 && int64(now-b.MaxTimestamp) > ms || bytes >= 0 && l.bytesAfter(b)+extraBytes >= bytes
}

// checkRestart compares the state of a replica that has started at the tier end with the committed log.
// A replica that was removed in the meantime has no leader epochs to compare, but its producers were loaded.
func (c *Checker) checkRestart(l *Log, o *contract.Opened, entries []stream.EpochStart, removed bool) {
	c.run.Reach(mark.TierReplicaRestarted)
	differs := func(format string, args ...any) {
		if !c.exempt(l.isLost(0, o.LogEnd) || l.Untiered, mark.ExemptRestartState) {
			c.fail("O6", l, format, args...)
		}
	}
	epochs, want := stream.NewEpochs(entries), map[record.ProducerID]*producer.Entry{}
	var ids []record.ProducerID
	start := max(l.Start, c.Image.TierPointer(l.ID.Topic, l.ID.Partition).LogStart) // the leader may not know it yet
	for _, b := range l.Committed[l.IndexOf(start):max(l.IndexOf(o.LogEnd), l.IndexOf(start))] {
		if at := max(b.BaseOffset, start); epochs.At(at) != b.LeaderEpoch &&
			!c.exempt(removed, mark.ExemptRestartState) {
			differs("a replica that starts at offset %d has epoch %d for offset %d, expected %d", o.LogEnd,
				epochs.At(at), at, b.LeaderEpoch)
		}
		if !b.Idempotent() {
			continue
		}
		e := want[b.ProducerID]
		if e == nil {
			e, ids = &producer.Entry{ID: b.ProducerID}, append(ids, b.ProducerID)
			want[b.ProducerID] = e
		}
		e.Epoch, e.Open = b.ProducerEpoch, !b.Control() && b.IsTransactional()
		if b.Control() {
			e.Count = 0
		} else {
			e.Count, e.Batches[0].LastSequence = 1, b.LastSequence()
		}
	}
	for _, id := range ids {
		at, e := slices.IndexFunc(o.Producers, func(e producer.Entry) bool { return e.ID == id }), want[id]
		if at < 0 {
			differs("a replica that starts at offset %d does not know producer %d", o.LogEnd, id)
			continue
		}
		got := &o.Producers[at]
		if got.Epoch != e.Epoch || got.Open != e.Open ||
			e.Count > 0 && (got.Count == 0 || got.Batches[got.Count-1].LastSequence != e.Batches[0].LastSequence) {
			differs("a replica that starts at offset %d has %+v, expected %+v", o.LogEnd, *got, *e)
		}
	}
}
