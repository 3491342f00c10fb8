package proto

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/record"
)

// ConsumerConfig is what a Consumer is made from. Zero values stand for the defaults in brackets, which are Kafka's of the same name.
//
// Durations count nanoseconds, although Kafka's properties count milliseconds. Applications use
// clientlib.ConsumerConfig, whose durations have the type time.Duration.
type ConsumerConfig struct {
	MinBytes          int32 // fetch.min.bytes [1]
	MaxBytes          int32 // fetch.max.bytes: of one answer [50 MiB]
	PartitionMaxBytes int32 // max.partition.fetch.bytes [1 MiB]
	MaxWait           int64 // fetch.max.wait.ms [500 ms]
	Reset             Reset // auto.offset.reset [latest]
	ReadCommitted     bool  // isolation.level=read_committed
	NoSessions        bool  // every Fetch names all partitions, and the broker remembers nothing between them (before KIP-227)
	Rack              string
}

func (cfg ConsumerConfig) withDefaults() ConsumerConfig {
	fill := func(p *int32, v int32) {
		if *p == 0 {
			*p = v
		}
	}
	fill(&cfg.MinBytes, 1)
	fill(&cfg.MaxBytes, 50<<20)
	fill(&cfg.PartitionMaxBytes, 1<<20)
	if cfg.MaxWait == 0 {
		cfg.MaxWait = 500 * millisecond
	}
	return cfg
}

// Reset says what happens when a position is outside the log (auto.offset.reset).
type Reset uint8

// The policies.
const (
	ResetLatest Reset = iota
	ResetEarliest
	ResetNone // an error: the application seeks
)

func (r Reset) String() string { return [...]string{"latest", "earliest", "none"}[r] }

// Start says where reading begins.
type Start struct {
	kind   startKind
	offset record.Offset
	time   record.UnixMillis
}

type startKind uint8

const (
	startDefault startKind = iota
	startOffset
	startTime
	startEnd
	startNotBefore // at the log start, or at offset where that is later
	startCommitted // where the group has committed: Group finds out
)

// Default begins where the reset policy says; with ResetNone at the earliest offset.
func Default() Start { return Start{} }

// At begins at an offset.
func At(offset record.Offset) Start { return Start{kind: startOffset, offset: offset} }

// Offset is the offset that At was given.
func (s Start) Offset() (offset record.Offset, ok bool) { return s.offset, s.kind == startOffset }

// AtTime begins at the first record whose timestamp is not before t, at the end if there is none.
func AtTime(t record.UnixMillis) Start { return Start{kind: startTime, time: t} }

// Earliest begins at the log start.
func Earliest() Start { return Start{kind: startTime, time: -2} }

// Latest begins at the end; with n above 0 so many offsets before it, at the log start if that is later.
func Latest(n int64) Start { return Start{kind: startEnd, offset: record.Offset(n)} }

// Errors of reading; an *Error wraps them.
var (
	ErrOffsetOutOfRange = errors.New("the consumer's position is out of range")
	ErrTruncated        = errors.New("the log was truncated below the consumer's position: some consumed records no " +
		"longer exist")
)

// Consumer reads assigned partitions.
type Consumer struct {
	cfg      ConsumerConfig
	list     []*inPartition // by topic and partition
	sessions []*fetchSession
	asks     []partitionAsk // offsets asked for
	last     uint64         // of requests
	turn     int            // of partitions, for Take
}

// inPartition is an assigned partition.
type inPartition struct {
	topic     string
	partition int32

	position record.Offset // the next record of the application; NoOffset while it is not known
	next     record.Offset // to fetch
	epoch    record.Epoch  // of the record before next; NoEpoch: unknown
	checked  record.Epoch  // leader epoch for which next was found right
	start    Start         // where to begin while next is NoOffset
	seeks    uint64        // rises with each seek: answers to what was asked before say nothing
	asked    bool          // an offset is asked for
	paused   bool
	ahead    []*Chunk // fetched and not taken
	failed   *Error   // told and waiting for a seek
	outside  bool     // next is outside the log: the policy puts the position elsewhere as soon as what was read ahead is taken

	since     int64
	failures  int
	watermark record.Offset
	logStart  record.Offset

	heard       int64  // when something last came of it, or was taken
	why         *Error // what was last said against reading it; nil: nothing since
	nearby      int32  // the replica that its leader has sent us to; -1: none
	nearbyUntil int64
	atLeader    int64 // until then it is read from the leader, whatever the rack

	readEpoch record.Epoch // of the record before position
	inGroup   groupPosition
}

// Chunk is batches of one partition as they were fetched. Records decodes them.
type Chunk struct {
	Topic         string
	Partition     int32
	HighWatermark record.Offset
	LogStart      record.Offset
	LastStable    record.Offset // NoOffset: the broker did not say
	Err           error         // the partition cannot be read on: seek
	from, end     record.Offset
	epoch         record.Epoch // of the last batch
	data          []byte
	aborted       []kmsg.FetchResponseTopicPartitionAbortedTransaction
}

// chunksAhead is how many chunks of a partition are read before they are taken: one is taken while the next one comes.
const chunksAhead = 2

// NewConsumer gives the client its consumer. There is one at most.
func (c *Client) NewConsumer(cfg ConsumerConfig) *Consumer {
	k := &Consumer{cfg: cfg.withDefaults()}
	c.parts[ownConsumer] = k
	return k
}

func compareParts(p *inPartition, q *inPartition) int {
	return cmp.Or(cmp.Compare(p.topic, q.topic), cmp.Compare(p.partition, q.partition))
}

func (k *Consumer) find(topic string, partition int32) *inPartition {
	i, ok := slices.BinarySearchFunc(k.list, TopicPartition{topic, partition}, func(p *inPartition, at TopicPartition) int {
		return cmp.Or(cmp.Compare(p.topic, at.Topic), cmp.Compare(p.partition, at.Partition))
	})
	if !ok {
		return nil
	}
	return k.list[i]
}

// Assign adds a partition to those that are read. One that is read already begins anew.
func (k *Consumer) Assign(c *Client, now int64, topic string, partition int32, start Start) {
	p := k.find(topic, partition)
	if p == nil {
		p = &inPartition{topic: topic, partition: partition, position: record.NoOffset, next: record.NoOffset, watermark: record.NoOffset, logStart: record.NoOffset, nearby: -1}
		i, _ := slices.BinarySearchFunc(k.list, p, compareParts)
		k.list = slices.Insert(k.list, i, p)
		c.meta.want(topic)
	}
	k.seek(p, now, start)
	c.run(now)
}

// Unassign takes a partition away.
func (k *Consumer) Unassign(c *Client, now int64, topic string, partition int32) {
	k.list = slices.DeleteFunc(k.list, func(p *inPartition) bool { return p.topic == topic && p.partition == partition })
	c.run(now)
}

// Seek has a partition read from elsewhere. It reports whether the partition is assigned.
func (k *Consumer) Seek(c *Client, now int64, topic string, partition int32, start Start) bool {
	p := k.find(topic, partition)
	if p != nil {
		k.seek(p, now, start)
		c.run(now)
	}
	return p != nil
}

func (k *Consumer) seek(p *inPartition, now int64, start Start) {
	p.seeks++
	p.heard, p.why = now, nil
	p.start, p.next, p.position, p.epoch, p.checked = start, record.NoOffset, record.NoOffset, record.NoEpoch, record.NoEpoch
	p.ahead, p.asked, p.failed, p.outside, p.since, p.failures = nil, false, nil, false, 0, 0
	p.readEpoch = record.NoEpoch
	if start.kind == startOffset {
		p.next, p.position = start.offset, start.offset
	}
}

// Pause stops the reading of a partition, or has it go on. What was read ahead stays.
func (k *Consumer) Pause(c *Client, now int64, topic string, partition int32, paused bool) bool {
	p := k.find(topic, partition)
	if p != nil {
		p.paused = paused
		c.run(now)
	}
	return p != nil
}

// Position is the offset of the next record that Take will give of a partition, and the last known high watermark and log start; NoOffset where they are not known.
func (k *Consumer) Position(topic string, partition int32) (position, highWatermark, logStart record.Offset) {
	p := k.find(topic, partition)
	if p == nil {
		return record.NoOffset, record.NoOffset, record.NoOffset
	}
	return p.position, p.watermark, p.logStart
}

// Take returns the next chunk of a partition that has one, of each in turn; nil if there is none. The partition's position is then its end.
func (k *Consumer) Take(c *Client, now int64) *Chunk {
	for range k.list {
		k.turn = (k.turn + 1) % len(k.list)
		p := k.list[k.turn]
		if p.paused || p.inGroup.revoking || len(p.ahead) == 0 {
			continue
		}
		chunk := p.ahead[0]
		p.ahead, p.heard = p.ahead[1:], now
		if chunk.Err == nil {
			p.position, p.readEpoch = chunk.end, chunk.epoch
		}
		c.run(now)
		return chunk
	}
	return nil
}

// Halt takes up that a chunk could not be read beyond an offset: the partition stands there, and is not read on until Seek.
func (k *Consumer) Halt(c *Client, now int64, chunk *Chunk, at record.Offset, why *Error) {
	p := k.find(chunk.Topic, chunk.Partition)
	if p == nil || p.position != chunk.end {
		return // it is read from elsewhere by now
	}
	k.seek(p, now, At(max(at, chunk.from)))
	p.failed = why
	c.run(now)
}

// Ready reports whether Take has something.
func (k *Consumer) Ready() bool {
	return slices.ContainsFunc(k.list, func(p *inPartition) bool { return !p.paused && !p.inGroup.revoking && len(p.ahead) > 0 })
}

func (k *Consumer) advance(c *Client) {
	for _, p := range k.list {
		if p.outside && len(p.ahead) == 0 {
			p.outside = false
			p.start, p.next, p.epoch, p.checked = Start{}, record.NoOffset, record.NoEpoch, record.NoEpoch
		}
		if c.now >= p.since && !p.asked && p.failed == nil && !p.outside && !p.needsCommittedOffset() {
			k.settle(c, p)
		}
	}
	k.fetch(c)
}

func (k *Consumer) deadline(c *Client) (at int64, ok bool) {
	soonest := func(t int64) {
		if t > c.now && (!ok || t < at) {
			at, ok = t, true
		}
	}
	for _, p := range k.list {
		soonest(p.since)
	}
	for _, s := range k.sessions {
		soonest(s.since)
	}
	return at, ok
}

func (k *Consumer) answered(c *Client, from *peer, a *reply) {
	if resp, ok := a.resp.(*kmsg.FetchResponse); ok {
		k.fetched(c, from, a.tag.id, resp)
		return
	}
	if p := k.takeAsk(a.tag.id); p != nil {
		switch resp := a.resp.(type) {
		case *kmsg.ListOffsetsResponse:
			k.listed(c, p, from, resp)
		case *kmsg.OffsetForLeaderEpochResponse:
			k.epochEnds(c, p, from, resp)
		}
	}
}

func (k *Consumer) lost(c *Client, at *peer, t tag, req kmsg.Request, cause error) {
	op := api.Key(req.Key()).String()
	if _, ok := req.(*kmsg.FetchRequest); ok {
		if s := k.session(at); s != nil {
			for i := range s.told {
				s.told[i].p.because(&Error{Op: op, Broker: at.address, Cause: cause})
			}
		}
		k.sessions = slices.DeleteFunc(k.sessions, func(s *fetchSession) bool { return s.at == at })
	} else if p := k.takeAsk(t.id); p != nil {
		p.because(&Error{Op: op, Broker: at.address, Cause: cause})
		k.again(c, p)
	}
}

// because notes what was said against reading a partition.
func (p *inPartition) because(why *Error) {
	why.Topic, why.Partition = p.topic, p.partition
	p.why = why
}

// again puts a partition off.
func (k *Consumer) again(c *Client, p *inPartition) {
	p.failures++
	p.since = c.now + c.backoff(c.cfg.RetryBackoff, c.cfg.RetryBackoffMax, p.failures)
}

// refused takes an error code of a partition: it is asked again, or told to the application. As with Kafka's consumer a broker's own mistake may pass, and damage of what is stored does
// not: asking again does not mend it.
func (k *Consumer) refused(c *Client, p *inPartition, from *peer, op string, code errcode.Code) {
	e := &Error{Op: op, Topic: p.topic, Partition: p.partition, Broker: from.address, Code: code}
	switch {
	case code == errcode.CorruptMessage:
		if e.Message = "the stored records are corrupt"; p.next != record.NoOffset {
			e.Message = fmt.Sprintf("the stored record at offset %d is corrupt", p.next)
		}
		e.Hint = "earlier records are readable; seek to a later offset to skip the corrupt data"
	case Retriable(code) || code == errcode.UnknownServerError:
		p.because(e)
		c.meta.stale = true
		k.again(c, p)
		return
	}
	k.fail(p, e)
}

// fail tells the application that a partition cannot be read on.
func (k *Consumer) fail(p *inPartition, err *Error) {
	p.failed = err
	p.ahead = append(p.ahead, &Chunk{Topic: p.topic, Partition: p.partition, HighWatermark: p.watermark, LogStart: p.logStart, Err: err})
}
