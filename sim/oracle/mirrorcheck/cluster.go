package mirrorcheck

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// Name is the name of the mirror in either cluster.
const Name = "dr"

// Core is a node's core between two steps.
type Core interface {
	Look(stream.ID) (oracle.LogState, bool)
	Epochs(stream.ID) []stream.EpochStart
}

// Cluster is the model of one of the two clusters.
type Cluster struct {
	// Image is the newest committed metadata.
	Image *image.Image
	// Unclean lists the topics for which the operator has requested an unclean election.
	Unclean []string

	run     oracle.Run
	tracker *oracle.Tracker
	topics  []string
	other   *Cluster
	logs    []*Log
	byID    map[stream.ID]*Log // includes deleted topics

	commits []*offsetCommit // the offset commits of the test application's group in this cluster
	rejoin  *rejoinState    // nil unless the operator is running a rejoin

	pointTimes map[mirror.Point]record.UnixMillis // the true time of each recovery point
}

// NewPair returns the models of two clusters that mirror the named topics to each other.
func NewPair(runs [2]oracle.Run, trackers [2]*oracle.Tracker, topics []string) (pair [2]*Cluster) {
	for i := range pair {
		trackers[i].Follow(oracle.Lossy, topics...)
		pair[i] = &Cluster{Image: image.Empty(), run: runs[i], tracker: trackers[i], topics: topics,
			byID:       map[stream.ID]*Log{},
			pointTimes: map[mirror.Point]record.UnixMillis{}}
	}
	pair[0].other, pair[1].other = pair[1], pair[0]
	return pair
}

func (c *Cluster) broken(name string, l *Log, format string, args ...any) {
	c.run.Broken(name, fmt.Sprintf("%s-%d: ", l.Topic, l.ID.Partition)+fmt.Sprintf(format, args...))
}

// Logs returns the logs of the named topics as they exist now.
func (c *Cluster) Logs(topics ...string) (list []*Log) {
	for _, name := range topics {
		t, ok := c.Image.Topic(name)
		for i := 0; ok && i < len(t.Partitions); i++ {
			list = append(list, c.byID[stream.ID{Topic: t.ID, Partition: int32(i)}])
		}
	}
	return list
}

// SourceOf returns the log of the other cluster that a mirrored log copies, or nil.
func (c *Cluster) SourceOf(l *Log) *Log { return c.sourceIn(c.Image.Mirrored(l.ID.Topic), l) }

func (c *Cluster) sourceIn(state *mirror.Topic, l *Log) *Log {
	if state == nil {
		return nil
	}
	return c.other.byID[stream.ID{Topic: state.SourceID, Partition: l.ID.Partition}]
}

// Observe checks one step of a node. now is the true time, without clock skew.
func (c *Cluster) Observe(s *oracle.Step, core Core, now record.UnixMillis) {
	img := s.Image
	if s.Effects.Publish != nil {
		img = s.Effects.Publish
	}
	if img == nil {
		return
	}
	if img.Offset() > c.Image.Offset() {
		c.onMetadata(img)
	}
	if s.Event.Request != nil && s.Image != nil {
		c.onRequest(s.Event.Request.Body, s.Image)
	}
	for _, change := range c.tracker.Changes {
		l, state := c.byID[change.Log.ID], img.Mirrored(change.Log.ID.Topic)
		switch {
		case l == nil:
		case change.Kind == oracle.BatchAppended && state.ReadOnly():
			c.checkAppend(l, change.Entry, state)
		case change.Kind == oracle.BatchesLacked && !slices.Contains(c.Unclean, l.Topic):
			c.broken("X2", l, "the leader of epoch %d lacks the committed batch at offset %d", l.Epoch,
				change.Entry.BaseOffset)
		case change.Kind == oracle.BatchesLacked:
			c.run.Reach(mark.MirrorLeaderLacked)
		case change.Kind == oracle.LeaderElected:
			c.checkLeader(l, core)
		case change.Kind == oracle.LeaderObserved:
			for b := change.Entry; b != nil && l.committedAt[b] == 0; b = b.Prev {
				l.committedAt[b] = now
			}
			c.onLeaderState(l, core, state)
		}
	}
}

// onRequest records the DeleteRecords requests that a broker may accept, according to its own metadata. The log start
// offset moves only after a checkpoint, when the topic may already be read-only.
func (c *Cluster) onRequest(body kmsg.Request, img *image.Image) {
	req, ok := body.(*kmsg.DeleteRecordsRequest)
	for i := 0; ok && i < len(req.Topics); i++ {
		t, exists := img.Topic(req.Topics[i].Topic)
		if !exists || img.Mirrored(t.ID).ReadOnly() {
			continue
		}
		for _, p := range req.Topics[i].Partitions {
			if l := c.byID[stream.ID{Topic: t.ID, Partition: p.Partition}]; l != nil {
				l.requestedStart = max(l.requestedStart, record.Offset(p.Offset))
			}
		}
	}
}

func (c *Cluster) onMetadata(img *image.Image) {
	before := c.Image
	c.Image = img
	for _, l := range c.logs {
		c.checkRemoval(l, before)
	}
	for _, name := range c.topics {
		t, ok := img.Topic(name)
		for i := 0; ok && i < len(t.Partitions); i++ {
			if id := (stream.ID{Topic: t.ID, Partition: int32(i)}); c.byID[id] == nil {
				l := &Log{TrackedLog: c.tracker.Log(id, name), Compacted: oracle.Compacts(img, name),
					committedAt: map[*oracle.Entry]record.UnixMillis{}, copies: map[*oracle.Entry]*oracle.Entry{}}
				c.byID[id], c.logs = l, append(c.logs, l)
			}
		}
		if ok {
			c.checkStop(t, before)
			c.checkPoint(t, before)
		}
	}
}

// onLeaderState checks the offsets of a leader's log. state is the topic's mirror state, as that leader knows it.
func (c *Cluster) onLeaderState(l *Log, core Core, state *mirror.Topic) {
	s, _ := core.Look(l.ID)
	start, epochs := s.LogStart-s.Remote, stream.NewEpochs(core.Epochs(l.ID))
	c.checkLogStart(l, start, state)
	l.highestStart, l.highestEnd = max(l.highestStart, start), max(l.highestEnd, s.HighWatermark)
	if epochs.Latest() >= max(l.Epoch, l.FencedBelow) {
		l.Start = start
	}
}

// checkLeader verifies that a new leader has applied the latest truncation of a rejoin.
func (c *Cluster) checkLeader(l *Log, core Core) {
	s, _ := core.Look(l.ID)
	epochs := stream.NewEpochs(core.Epochs(l.ID))
	if last := epochs.At(s.LogEnd - 1); s.LogEnd > max(l.lastTruncation.Offset, s.LogStart) &&
		last < l.lastTruncation.Epoch {
		c.broken("X5", l, "a rejoin has truncated the partition to offset %d in epoch %d, but the leader of epoch %d "+
			"has offset %d from epoch %d", l.lastTruncation.Offset, l.lastTruncation.Epoch, l.Epoch, s.LogEnd-1, last)
	}
}

// checkLogStart verifies that a read-only topic deletes only what its source has deleted (oracle X2).
func (c *Cluster) checkLogStart(l *Log, start record.Offset, state *mirror.Topic) {
	if start <= l.highestStart || !state.ReadOnly() || state.Held && start <= l.requestedStart {
		return
	}
	if source := c.sourceIn(state, l); source == nil || start > source.highestStart {
		c.broken("X2", l, "the log start offset of a read-only topic has moved to %d, beyond that of its source", start)
	}
}

// checkStop verifies that a mirror stops copying a topic only if the source topic was deleted, tombstones may have been
// lost, or an unclean election happened (oracle X6).
func (c *Cluster) checkStop(t *image.Topic, before *image.Image) {
	was, is := before.Mirrored(t.ID), c.Image.Mirrored(t.ID)
	if was == nil || was.State != mirror.Copying || is == nil || is.State != mirror.Stopped {
		return
	}
	c.run.Reach(mark.MirrorStopped)
	_, exists := c.other.Image.TopicByID(is.SourceID)
	tombstonesMs, _ := c.Image.ConfigValue(image.ResourceTopic, t.Name, "delete.retention.ms")
	mayLoseTombstones := oracle.Compacts(c.Image, t.Name) && len(tombstonesMs) < len("10000")
	unclean := slices.Contains(c.other.Unclean, t.Name) || slices.Contains(c.Unclean, t.Name)
	if exists && !mayLoseTombstones && !unclean {
		c.broken("X6", c.Logs(t.Name)[0], "the topic has stopped although its source has changed no history: %s",
			is.Reason)
	}
}
