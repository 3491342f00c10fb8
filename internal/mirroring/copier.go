package mirroring

import (
	"cmp"
	"maps"
	"slices"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
)

// Config configures the Copier and the Rounds of one mirror on one broker.
type Config struct {
	Options
	Name string
	Node *config.Node
	// Image returns the broker's committed metadata.
	Image func() *image.Image
	// Poll is how often the machines look at the image. The default is 100 ms.
	Poll int64
	// Patience is how long the source must seem to have lost records or replaced a topic before the topic is stopped,
	// because a broker that is cut off reports old metadata and offsets. The default is 5 s.
	Patience int64
	// Missing is how long a topic must be missing on the source before it is stopped, unless all brokers agree that it
	// is. The default is 5 minutes.
	Missing int64
}

func (c Config) withDefaults() Config {
	c.Options = c.Options.withDefaults()
	c.Poll, c.Patience = cmp.Or(c.Poll, 100*millisecond), cmp.Or(c.Patience, 5*second)
	c.Missing = cmp.Or(c.Missing, 300*second)
	return c
}

func (c *Config) interval() int64 { return c.Node.Mirror.IntervalMs * millisecond }

// phase is what the copier is doing with a partition.
type phase uint8

const (
	waiting   phase = iota // for its next preparation
	preparing              // the copier finds its leader, and the ends of both logs
	comparing              // its last offsets are being fetched from the source
	copying
	stopping // the controller is being asked to stop its topic
	sealing  // its topic is being promoted
	dropped
)

// part is a partition that this broker leads, in one leader epoch and one generation of its topic.
type part struct {
	partition
	id          record.UUID
	leaderEpoch record.Epoch
	state       *mirror.Topic
	// tombstonesMs is delete.retention.ms, or -1 if the topic is not compacted.
	tombstonesMs int64

	phase    phase
	attempt  uint64 // increases with each restart; the results of earlier attempts are ignored
	retryAt  int64
	failures int
	err      error  // of the latest restart
	reason   string // why it is stopping
	behindAt int64  // since when the source's log has been shorter; 0: it is not

	local    span         // as the leader has last confirmed it
	endEpoch record.Epoch // the source's epoch of the batch that ends at local.end; NoEpoch: unknown
	caughtUp record.UnixMillis

	lane        *lane
	sourceID    record.UUID
	sourceEpoch record.Epoch
	source      span
	tail        []digest      // while comparing: the local records that are still to compare
	next        record.Offset // to fetch
	lastEpoch   record.Epoch  // of the batch that ends at next; NoEpoch: unknown
	told        bool          // the fetch session has next
	checked     bool          // the source has accepted a fetch that continues the local log

	tip     record.Offset // the log end after all fetched batches
	batches []mirror.Batch
	bytes   int64 // of batches
	queued  bool  // it is in Copier.ready
}

// Copier copies the partitions of one mirror that its broker leads, and reports their seals during a promotion. The
// log end is its only progress state, so a new Copier continues wherever an earlier one has stopped.
type Copier struct {
	loop
	cfg    Config
	img    *image.Image
	mirror *mirror.Mirror
	parts  map[partition]*part

	waiting   []*part
	prepareAt int64
	chores    bool // a partition is stopping or sealing

	lanes     []*lane
	buffered  int64 // bytes that are fetched and not appended
	fetchAt   int64 // by the throttle
	throttle  int64 // that fetchAt is based on
	ready     []*part
	appending bool
	lagging   []*part // their log start is below the source's
	laggingAt int64

	bytes, skipped int64
}

// NewCopier returns the copier of a mirror.
func NewCopier(cfg Config) *Copier {
	c := &Copier{cfg: cfg.withDefaults(), parts: map[partition]*part{}, prepareAt: never}
	c.start(c.cfg.Options, c.prepareForever)
	c.start(c.cfg.Options, c.doChoresForever) // apart, because a failover must not wait for the source
	return c
}

// Step implements Machine.
func (c *Copier) Step(now Now, results []Result) []Call {
	c.now = now
	c.follow(c.cfg.Image())
	c.deliver(now, results)
	c.runSessions()
	c.sendAppend()
	c.sendFetches()
	return c.takeCalls()
}

// Deadline implements Machine.
func (c *Copier) Deadline() (int64, bool) {
	at, _ := c.loop.Deadline()
	for _, t := range [...]int64{c.now.Mono + c.cfg.Poll, c.prepareAt, c.fetchAt} {
		if t > c.now.Mono {
			at = min(at, t)
		}
	}
	return at, true
}

// follow makes the parts match an image.
func (c *Copier) follow(img *image.Image) {
	if img == c.img {
		return
	}
	old := c.parts
	c.img, c.mirror, c.parts = img, img.Mirror(c.cfg.Name), make(map[partition]*part, len(old))
	node := c.cfg.Node.At(img)
	for t, state := range img.MirroredTopics(c.cfg.Name) {
		if state.State != mirror.Promoting && (state.State != mirror.Copying || c.mirror.Paused) {
			continue
		}
		tombstonesMs := int64(-1)
		if cfg, _ := config.StoredTopic(node, config.Entries(img, image.ResourceTopic, t.Name)); cfg.Compacted {
			tombstonesMs = tombstonesOverride(&c.mirror.Spec, cfg.TombstonesMs)
		}
		for i, led := range t.Partitions {
			at := partition{t.Name, int32(i)}
			if led.Leader != c.cfg.Node.NodeID || state.Partition(at.index).Seal != (mirror.Seal{}) {
				continue
			}
			p := old[at]
			if p != nil && p.id == t.ID && p.leaderEpoch == led.LeaderEpoch && p.state.Generation == state.Generation {
				delete(old, at)
			} else {
				p = c.newPart(at, t.ID, led.LeaderEpoch, state)
			}
			p.state, p.tombstonesMs, c.parts[at] = state, tombstonesMs, p
		}
	}
	for _, p := range old { // any order: each only leaves its lane
		c.leave(p, dropped)
	}
}

func (c *Copier) newPart(at partition, id record.UUID, epoch record.Epoch, state *mirror.Topic) *part {
	p := &part{partition: at, id: id, leaderEpoch: epoch, endEpoch: record.NoEpoch,
		source: span{end: record.NoOffset}}
	if state.State == mirror.Promoting {
		p.phase, c.chores = sealing, true
	} else {
		c.waiting, c.prepareAt = append(c.waiting, p), c.now.Mono
	}
	return p
}

// inPhase returns the parts in a phase, in order.
func (c *Copier) inPhase(in ...phase) []*part {
	list := slices.DeleteFunc(slices.Collect(maps.Values(c.parts)),
		func(p *part) bool { return !slices.Contains(in, p.phase) })
	slices.SortFunc(list, compareParts)
	return list
}

func compareParts(a, b *part) int { return comparePartitions(a.partition, b.partition) }

// leave ends the current attempt, and discards what it has fetched.
func (c *Copier) leave(p *part, next phase) {
	if p.checked && p.tip > p.local.end {
		p.caughtUp = 0 // it counted records that are not appended
	} else if p.checked {
		p.noteCaughtUp()
	}
	if l := p.lane; l != nil {
		c.release(l, p.bytes)
		l.remove(p)
	}
	p.phase, p.lane, p.tail, p.batches, p.bytes, p.told, p.checked = next, nil, nil, nil, 0, false, false
	p.attempt++
}

func (c *Copier) release(l *lane, bytes int64) {
	l.buffered -= bytes
	c.buffered -= bytes
}

// restart prepares a partition again after a delay. Every error ends here, so the copier never continues a log
// without comparing it with the source's. err is nil if nothing has failed.
func (c *Copier) restart(p *part, err error) {
	c.leave(p, waiting)
	if p.retryAt = c.now.Mono; err != nil {
		p.err, p.retryAt = err, c.now.Mono+backoff(p.failures, min(c.cfg.interval(), 5*second))
		p.failures++
	}
	c.waiting, c.prepareAt = append(c.waiting, p), min(c.prepareAt, p.retryAt)
}

// stop has the partition's topic stopped. A mirror never truncates, because it may have the only copy of the records.
func (c *Copier) stop(p *part, reason string) {
	c.leave(p, stopping)
	p.reason, c.chores = reason, true
}

// quietFailures is how many temporary errors in a row a partition has before its error is reported.
const quietFailures = 5

// Report returns the copier's state. Its cost grows with the number of partitions.
func (c *Copier) Report() *Report {
	r := &Report{Bytes: c.bytes, Skipped: c.skipped}
	var failing *part
	for _, p := range c.parts { // any order: sums, and the least partition
		if p.source.end >= 0 {
			r.setSourceEnd(p.id, p.index, p.source.end)
			r.Lag += int64(max(p.source.end-p.local.end, 0))
		}
		if p.err != nil && (p.failures >= quietFailures || !temporary(p.err)) &&
			(failing == nil || compareParts(p, failing) < 0) {
			failing = p
		}
	}
	if failing != nil {
		r.Error = "cannot copy " + failing.String() + ": " + failing.err.Error()
	}
	return r
}
