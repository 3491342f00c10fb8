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
	// Poll is how often the Copier and the Rounds check for new metadata. The default is 100 ms.
	Poll int64
	// Patience is how long the source must appear to have lost records or recreated a topic before the topic is
	// stopped. The delay is needed because a network-partitioned broker reports stale metadata and offsets. The default
	// is 5 s.
	Patience int64
	// Missing is how long a topic must be missing on the source before it is stopped. If all source brokers report it
	// as missing, Patience applies instead. The default is 5 minutes.
	Missing int64
}

func (c Config) withDefaults() Config {
	c.Options = c.Options.withDefaults()
	c.Poll, c.Patience = cmp.Or(c.Poll, 100*millisecond), cmp.Or(c.Patience, 5*second)
	c.Missing = cmp.Or(c.Missing, 300*second)
	return c
}

func (c *Config) interval() int64 { return c.Node.Mirror.IntervalMs * millisecond }

// phase is the copier's current step for a partition.
type phase uint8

const (
	waiting   phase = iota // waiting for the next attempt
	preparing              // looking up the source leader and the end offsets of both logs
	comparing              // comparing the last local records with the source's
	copying
	auditing // checking that compaction on the source has removed nothing that the local log needs
	stopping // asking the controller to stop the topic
	sealing  // reporting the final offset, because the topic is being promoted
	dropped
)

// partitionCopy is the copy state of a partition that this broker leads. It is valid for one leader epoch and one
// generation of the topic's mirror state.
type partitionCopy struct {
	partition
	id          record.UUID
	leaderEpoch record.Epoch
	state       *mirror.Topic
	// tombstonesMs is delete.retention.ms, or -1 if the topic is not compacted.
	tombstonesMs int64

	phase              phase
	attempt            uint64 // increases with each restart; the results of earlier attempts are ignored
	retryAt            int64
	failures           int
	err                error  // the error that caused the last restart
	reason             string // why the topic is being stopped
	sourceShorterSince int64  // when the source's log was first seen to be shorter, or 0

	local    span         // the local offset range, as last confirmed by the leader
	endEpoch record.Epoch // the source's leader epoch of the batch that ends at local.end, or NoEpoch
	caughtUp record.UnixMillis
	audit    audit

	fetcher          *fetcher
	sourceID         record.UUID
	sourceEpoch      record.Epoch
	source           span
	tail             tail          // while comparing: the last local records
	next             record.Offset // the next offset to fetch
	lastEpoch        record.Epoch  // the leader epoch of the batch that ends at next, or NoEpoch
	sessionHasOffset bool          // next has been sent in the fetch session
	sourceConfirmed  bool          // the source has accepted a fetch that continues the local log

	fetchedEnd record.Offset // the log end offset once all fetched batches are appended
	batches    []mirror.Batch
	bytes      int64 // the total size of batches
	queued     bool  // the partition is in Copier.ready
}

// Copier copies the partitions of one mirror that its broker leads. During a promotion it reports each partition's
// final offset (its mirror.Seal) to the controller. The log end offset is the only progress state, so a new Copier
// resumes where the previous one stopped.
type Copier struct {
	loop
	cfg    Config
	img    *image.Image
	mirror *mirror.Mirror
	parts  map[partition]*partitionCopy

	waiting               []*partitionCopy
	prepareAt             int64
	audits                []*partitionCopy
	needsControllerReport bool // a partition is stopping or sealing

	fetchers        []*fetcher
	fetchLimit      int64 // the size of a fetch that the link to the source transfers in time
	buffered        int64 // bytes that are fetched but not yet appended
	fetchAt         int64 // the earliest time at which the throttle allows a fetch
	throttle        int64 // the rate that was used to compute fetchAt
	ready           []*partitionCopy
	appending       bool
	logStartBehind  []*partitionCopy // partitions whose log start offset is below the source's
	logStartRetryAt int64

	bytes, skipped int64
}

// NewCopier returns the copier of a mirror.
func NewCopier(cfg Config) *Copier {
	c := &Copier{cfg: cfg.withDefaults(), parts: map[partition]*partitionCopy{}, prepareAt: never,
		fetchLimit: firstFetchBytes}
	c.start(c.cfg.Options, c.prepareLoop)
	// A separate session, so that a failover does not wait for the source.
	c.start(c.cfg.Options, c.controllerReportLoop)
	c.start(c.cfg.Options, c.auditLoop)
	return c
}

// Step implements Machine.
func (c *Copier) Step(now Now, results []Result) []Call {
	c.now = now
	c.applyImage(c.cfg.Image())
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

// applyImage adds and removes partitions to match a new metadata image.
func (c *Copier) applyImage(img *image.Image) {
	if img == c.img {
		return
	}
	old := c.parts
	c.img, c.mirror, c.parts = img, img.Mirror(c.cfg.Name), make(map[partition]*partitionCopy, len(old))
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
				p = c.newPartitionCopy(at, t.ID, led.LeaderEpoch, state)
			}
			p.state, p.tombstonesMs, c.parts[at] = state, tombstonesMs, p
		}
	}
	for _, p := range old { // any order: each is only removed from its fetcher
		c.endAttempt(p, dropped)
	}
}

func (c *Copier) newPartitionCopy(
	at partition, id record.UUID, epoch record.Epoch, state *mirror.Topic,
) *partitionCopy {
	p := &partitionCopy{partition: at, id: id, leaderEpoch: epoch, endEpoch: record.NoEpoch,
		source: span{end: record.NoOffset}}
	if state.State == mirror.Promoting {
		p.phase, c.needsControllerReport = sealing, true
	} else {
		c.waiting, c.prepareAt = append(c.waiting, p), c.now.Mono
	}
	return p
}

// inPhase returns the partitions that are in one of the given phases, sorted.
func (c *Copier) inPhase(in ...phase) []*partitionCopy {
	list := slices.DeleteFunc(slices.Collect(maps.Values(c.parts)),
		func(p *partitionCopy) bool { return !slices.Contains(in, p.phase) })
	slices.SortFunc(list, comparePartitionCopies)
	return list
}

func comparePartitionCopies(a, b *partitionCopy) int {
	return comparePartitions(a.partition, b.partition)
}

// endAttempt ends the partition's current copy attempt, and discards the batches that were fetched but not appended.
func (c *Copier) endAttempt(p *partitionCopy, next phase) {
	if p.sourceConfirmed && p.fetchedEnd > p.local.end {
		p.caughtUp = 0 // caughtUp included records that are now discarded
	} else if p.sourceConfirmed {
		p.noteCaughtUp()
	}
	if l := p.fetcher; l != nil {
		c.releaseBuffer(l, p.bytes)
		l.remove(p)
	}
	p.phase, p.fetcher, p.tail, p.batches, p.bytes, p.sessionHasOffset, p.sourceConfirmed = next, nil, tail{}, nil,
		0, false, false
	p.attempt++
}

func (c *Copier) releaseBuffer(l *fetcher, bytes int64) {
	l.buffered -= bytes
	c.buffered -= bytes
}

// restart schedules a new copy attempt, with a backoff if err is not nil. All errors lead to a restart, so the copier
// always compares the local log with the source's before it continues.
func (c *Copier) restart(p *partitionCopy, err error) {
	c.endAttempt(p, waiting)
	if p.retryAt = c.now.Mono; err != nil {
		p.err, p.retryAt = err, c.now.Mono+backoff(p.failures, min(c.cfg.interval(), 5*second))
		p.failures++
	}
	c.waiting, c.prepareAt = append(c.waiting, p), min(c.prepareAt, p.retryAt)
}

// stop asks the controller to stop mirroring the partition's topic. The copier never truncates a diverged log, because
// that log may hold the only copy of the records.
func (c *Copier) stop(p *partitionCopy, reason string) {
	c.endAttempt(p, stopping)
	p.reason, c.needsControllerReport = reason, true
}

// failuresBeforeReport is the number of consecutive temporary errors after which a partition's error is reported.
const failuresBeforeReport = 5

// Report returns the copier's state. Its cost grows with the number of partitions.
func (c *Copier) Report() *Report {
	r := &Report{Bytes: c.bytes, Skipped: c.skipped, Quota: c.quotas.describe(c.now.Mono)}
	var failing *partitionCopy
	for _, p := range c.parts { // any order: computes sums and a minimum
		if p.source.end >= 0 {
			r.Lag += int64(max(p.source.end-p.local.end, 0))
		}
		if p.source.end >= 0 && p.err == nil { // After an error, the source may have grown unnoticed.
			r.setSourceEnd(p.id, p.index, p.source.end)
		}
		if p.err != nil && (p.failures >= failuresBeforeReport || !isTemporary(p.err)) &&
			(failing == nil || comparePartitionCopies(p, failing) < 0) {
			failing = p
		}
	}
	if failing != nil {
		r.Error = "cannot copy " + failing.String() + ": " + failing.err.Error()
	}
	return r
}
