package model

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// This file builds the model's logs from the batches that a process appends and the files that it opens. Producers,
// transactions and leader epochs start from the result of recovery, which the oracles P4 and R10 check.

// LogHost provides the facts about a process that the model does not derive.
type LogHost interface {
	Replica(stream.ID) ReplicaState
	Topic(img *image.Image, name string) *LogTopicRules
	Settings(*image.Image) *LogSettings
	Trouble() LogTrouble
	FailedDirs() oracle.DirSet
	Reach(mark.Mark)
	Clock() LogClock
	Dirs(*image.Image) []LogDirState
	// Segments returns the base offset and the contents of each segment file of a log, in order. The contents
	// include the batches that a fault has destroyed.
	Segments(id stream.ID, topic string) (bases []record.Offset, data [][]byte)
}

// ReplicaState holds the offsets of a replica, which the replication and retention oracles check.
type ReplicaState struct {
	Present, Offline bool
	Corrupt          bool // a fault has corrupted it
	Moving           bool // it may be in another log directory already
	Misread          bool // a recent read of its files has returned wrong bytes
	Replaced         bool // it is absent, because its disk was wiped or restored
	Changing         bool // its files are being replaced
	Truncating       bool // it takes its next role only after a truncation

	Start, LocalStart, HighWatermark, Written, End, Bytes int64

	Corruption  oracle.Corruption
	LastMisread int64 // the time of the latest read that has returned wrong bytes, or 0
}

// LogTopicRules is the effective configuration of a topic.
type LogTopicRules struct {
	record.Policy
	MinISR          int // 0 if nothing sets it
	Deletes, Tiered bool
	Protected       bool // the broker's configuration forbids DeleteRecords
}

// LogSettings is the effective configuration of a broker.
type LogSettings struct {
	Rack                              string
	RackAware, Verifies               bool // replica.selector.class is set; partitions of transactions are verified
	FetchMaxBytes, MaxTxnTimeoutMs    int32
	LimitsProducers                   bool // producer.state.max.bytes is set
	SessionSlots                      int
	ProducerExpiryMs, CommitTimeoutMs int64
	FirstEpoch                        int16 // of a new transactional ID
}

// LogTrouble is a set of conditions that explain errors.
type LogTrouble uint8

// These are the conditions in a LogTrouble.
const (
	DirFailed LogTrouble = 1 << iota // a log directory of the process is offline
	CutOff                           // the controller has not responded for half of the session timeout
	Stopping
	Withdrawn // the broker serves only the partitions whose ISR is itself
	NotWithdrawn
)

// LogClock is a point in time, on the true clock and on the node's wall clock.
type LogClock struct{ Ms, Wall int64 }

// LogDirState describes a log directory.
type LogDirState struct {
	Path              string
	Offline, Cordoned bool
}

// LogCluster is the state that the models of all brokers share.
type LogCluster struct {
	Partial bool // some brokers have no model
	Alone   bool // it has a single node

	issued  map[int64]bool         // producer IDs in responses
	created map[string]record.UUID // the first topic that had a name
	joined  map[txnMember]bool     // partitions that a coordinator has added to a transaction
}

// LogState is the model's state of the partition logs, producers and transactions of one process.
type LogState struct {
	host    LogHost
	cluster *LogCluster
	codec   record.Codec

	image         *image.Image // the metadata that the core uses
	imageMs       int64        // when it last changed
	wall, elapsed int64        // the wall clock, and the sum of its forward movements
	expiryMs      int64        // the lowest value of producer.id.expiration.ms

	// senders has the producers that have sent a batch, and whether a sequence number of theirs soon wraps to 0.
	senders map[record.ProducerID]bool

	logs     map[stream.ID]*replicaLog
	terms    map[stream.ID]leaderTerm
	appends  []appendedBatch
	sessions map[int32]*fetchSession
	opened   int                 // an upper bound of the fetch sessions that exist or are requested
	loaded   map[txnTerm]int64   // when a transaction coordinator first served a request
	bumps    map[string]txnRetry // by transactional ID
	spare    []*replicaWindow    // see LogExchange.Release
}

// replicaLog is the content of a replica. Its lists only grow or are replaced, so a copy is a snapshot.
type replicaLog struct {
	topic     string
	dir       int
	batches   []*record.Batch // may include deleted ones
	epochs    []stream.EpochStart
	producers []producerVersion // the last entry for an ID is the current one
	spans     []txnSpan
	states    []txnRecord // only in __transaction_state
	openedMs  int64       // when it was last created, opened or truncated
	createdAt int64       // LogState.elapsed when this process created the log, or 0
	rewrites  int         // number of truncations, compactions and moves
	suspect   bool        // the files may differ from the batches

	nextProducerID record.ProducerID // of the cluster, when this process created the log
}

// txnSpan is a transaction in a partition. The marker of an open transaction is at the maximum offset.
type txnSpan struct{ producer, first, marker int64 }

// appendedBatch is a batch that a leader has appended, with the state of its producer afterwards.
type appendedBatch struct {
	id stream.ID
	*record.Batch
	producer producerVersion
}

// NewLogState returns the model of a new process.
func NewLogState(host LogHost, cluster *LogCluster, codec record.Codec) LogState {
	if cluster.issued == nil {
		cluster.issued, cluster.joined = map[int64]bool{}, map[txnMember]bool{}
		cluster.created = map[string]record.UUID{}
	}
	return LogState{host: host, cluster: cluster, codec: codec, image: image.Empty(), expiryMs: math.MaxInt64,
		logs: map[stream.ID]*replicaLog{}, sessions: map[int32]*fetchSession{}, loaded: map[txnTerm]int64{},
		bumps: map[string]txnRetry{}, terms: map[stream.ID]leaderTerm{}, senders: map[record.ProducerID]bool{}}
}

// Step applies an event of the core and its effects. img is the core's metadata afterwards. Step reports whether that
// has changed, and returns an error if the core has appended a batch that it must reject.
func (l *LogState) Step(ev *contract.Event, fx *contract.Effects, img *image.Image, wall int64) (bool, error) {
	changed := img != nil && img != l.image
	if l.wall, l.elapsed = wall, l.elapsed+max(wall-l.wall, 0); changed {
		l.image, l.imageMs = img, l.host.Clock().Ms
		l.expiryMs = min(l.expiryMs, l.host.Settings(img).ProducerExpiryMs)
		l.trackTerms()
	}
	switch log := l.logs[ev.Stream]; {
	case ev.Kind == contract.EvOpened:
		l.open(ev.Stream, &replicaLog{topic: ev.Opened.Topic, dir: int(ev.Opened.Dir)}, ev.Opened)
	case log == nil:
	case ev.Kind == contract.EvTruncated && len(ev.Opened.Lost) == 0:
		l.open(ev.Stream, &replicaLog{topic: log.topic, dir: log.dir, rewrites: log.rewrites + 1}, ev.Opened)
	case ev.Kind == contract.EvSwapped && ev.Swapped.Last != record.NoOffset:
		l.swap(ev.Stream, log, ev.Swapped.Segment.Base)
	}
	for i := range fx.Disk {
		switch op := &fx.Disk[i]; {
		case op.Stream == stream.Metadata:
		case op.Kind == contract.DiskCreate:
			l.logs[op.Stream] = &replicaLog{topic: op.Topic, dir: int(op.Dir), openedMs: l.host.Clock().Ms,
				createdAt: l.elapsed, nextProducerID: l.image.NextProducerID()}
			l.cluster.created[op.Topic] = cmp.Or(l.cluster.created[op.Topic], op.Stream.Topic)
		case op.Kind == contract.DiskAppend:
			if err := l.append(op); err != nil {
				return changed, err
			}
		}
	}
	return changed, nil
}

// Moved records that a log is now in another log directory.
func (l *LogState) Moved(id stream.ID, dir int) {
	if log := l.logs[id]; log != nil {
		log.dir, log.rewrites = dir, log.rewrites+1
	}
}

// open reads a log after a start or a truncation.
func (l *LogState) open(id stream.ID, log *replicaLog, o *contract.Opened) {
	l.logs[id], log.epochs, log.suspect = log, slices.Clone(o.Epochs), len(o.Lost) > 0 || l.host.Replica(id).Corrupt
	log.openedMs = l.host.Clock().Ms
	log.batches = l.storedBatches(id, log.topic, o.LogEnd)
	for _, b := range log.batches {
		l.readTxnRecords(log, b)
	}
	for i := range o.Producers {
		e := &o.Producers[i]
		p := producerState{known: true, epoch: e.Epoch, first: -1, coordinator: -1, markedAt: -1}
		for _, a := range e.Batches[:e.Count] {
			p.remember(rememberedBatch{a.FirstSequence, a.LastSequence, int64(a.BaseOffset), int64(a.Timestamp)})
		}
		if e.Marked {
			p.coordinator = e.CoordinatorEpoch
		}
		if e.Open {
			p.first = int64(e.TxnFirst)
			log.spans = append(log.spans, txnSpan{int64(e.ID), p.first, math.MaxInt64})
		}
		log.producers = append(log.producers, producerVersion{int64(e.ID), l.elapsed, []producerState{p}})
	}
}

func (l *LogState) storedBatches(id stream.ID, topic string, end record.Offset) (list []*record.Batch) {
	_, files := l.host.Segments(id, topic)
	for _, data := range files {
		list = append(list, batchesIn(data)...)
	}
	return slices.DeleteFunc(list, func(b *record.Batch) bool { return b.BaseOffset >= end })
}

// reload reads a log whose corruption has been repaired. It returns false if the files do not have the whole log yet.
func (l *LogState) reload(id stream.ID, log *replicaLog, s *ReplicaState) bool {
	if s.Offline || s.Changing || s.Truncating || s.Written < s.End || isInternal(log.topic) {
		return false
	}
	list := l.storedBatches(id, log.topic, record.Offset(s.End))
	if len(list) == 0 || int64(list[len(list)-1].NextOffset()) != s.End {
		return false
	}
	log.batches, log.rewrites = list, log.rewrites+1
	return true
}

// swap reads a segment that compaction or a repair has replaced.
func (l *LogState) swap(id stream.ID, log *replicaLog, base record.Offset) {
	log.rewrites++
	bases, files := l.host.Segments(id, log.topic)
	if i := slices.Index(bases, base); i >= 0 && i+1 < len(bases) {
		log.batches = slices.Concat(log.batches[:log.seek(int64(base))], batchesIn(files[i]),
			log.batches[log.seek(int64(bases[i+1])):])
	}
}

func batchesIn(data []byte) (list []*record.Batch) {
	for it := record.Batches(data); it.Next(); {
		b := it.Batch
		b.Data = bytes.Clone(b.Data)
		list = append(list, &b)
	}
	return list
}

func (l *LogState) append(op *contract.DiskOp) error {
	log, b := l.logs[op.Stream], op.Batch
	b.Data = bytes.Clone(b.Data)
	b.Stamp()
	log.batches = append(log.batches, &b)
	log.epochs = withEpoch(log.epochs, b.LeaderEpoch, int64(b.BaseOffset))
	l.readTxnRecords(log, &b)
	var after producerVersion
	if id := int64(b.ProducerID); b.Idempotent() {
		before := l.producer(log, id)
		if !op.Copied && !b.Control() && b.BaseSequence >= 0 && l.image.Mirrored(op.Stream.Topic) == nil {
			admitting := filtered(before, func(p *producerState) bool { return p.admits(&b) })
			if len(admitting) == 0 {
				return fmt.Errorf("%s-%d: the leader appended the batch %s, but the state of its producer was %+v",
					log.topic, op.Stream.Partition, b.Append(nil), before[0])
			}
			before = admitting
		}
		after = producerVersion{id: id, usedAt: l.elapsed}
		for _, p := range before {
			if p.apply(&b); !slices.Contains(after.states, p) {
				after.states = append(after.states, p)
			}
		}
		if b.Resets() { // the promotion of a mirror ends all transactions, and forgets all producers
			log.producers = nil
		}
		log.producers = append(log.producers, after)
		log.trackTransaction(&b)
	}
	if !op.Copied {
		l.appends = append(l.appends, appendedBatch{op.Stream, &b, after})
	}
	return nil
}

func (log *replicaLog) trackTransaction(b *record.Batch) {
	open := false
	for i := range log.spans {
		if s := &log.spans[i]; s.marker == math.MaxInt64 && (s.producer == int64(b.ProducerID) || b.Resets()) {
			if open = true; b.Control() {
				s.marker = int64(b.BaseOffset)
			}
		}
	}
	if !open && !b.Control() && isTransactional(b) {
		log.spans = append(log.spans, txnSpan{int64(b.ProducerID), int64(b.BaseOffset), math.MaxInt64})
	}
}

func isTransactional(b *record.Batch) bool { return b.Attributes&record.AttrTransactional != 0 }

// readTxnRecords decodes a batch of __transaction_state. Oracle T6 reports records that cannot be decoded.
func (l *LogState) readTxnRecords(log *replicaLog, b *record.Batch) {
	if log.topic != txnStateTopic {
		return
	}
	for it := b.Records(l.codec, nil); it.Next(); {
		var key kmsg.TxnMetadataKey
		r := txnRecord{offset: int64(b.BaseOffset) + int64(it.Record.OffsetDelta)}
		if value := kmsg.NewTxnMetadataValue(); it.Record.Value != nil && value.ReadFrom(it.Record.Value) == nil {
			r.value = &value
		}
		if key.ReadFrom(it.Record.Key) == nil {
			r.id = key.TransactionalID
			log.states = append(log.states, r)
		}
		for _, name := range txnPartitions(r.value) {
			l.cluster.joined[txnMember{r.id, r.value.ProducerID, r.value.ProducerEpoch, name}] = true
		}
	}
}

func (l *LogState) sample(id stream.ID) replicaSample {
	s := replicaSample{id: id, ReplicaState: l.host.Replica(id)}
	if log := l.logs[id]; log != nil && s.Present {
		log.suspect = s.Corrupt || log.suspect && !l.reload(id, log, &s.ReplicaState)
		s.replicaLog = *log
		s.suspect = s.suspect || s.Misread
	}
	return s
}

// seek returns the index of the first batch that ends after an offset.
func (log *replicaLog) seek(offset int64) int {
	i, _ := slices.BinarySearchFunc(log.batches, offset, func(b *record.Batch, offset int64) int {
		return int(int64(b.LastOffset()) - offset)
	})
	return i
}

// withEpoch returns the leader epochs of a log in which an epoch starts at an offset, unless it has started already.
// An epoch without records is dropped.
func withEpoch(epochs []stream.EpochStart, epoch record.Epoch, start int64) []stream.EpochStart {
	if n := len(epochs); n > 0 && epochs[n-1].Epoch == epoch {
		return epochs
	}
	return append(slices.DeleteFunc(slices.Clone(epochs), func(e stream.EpochStart) bool {
		return e.Epoch > epoch || int64(e.Start) >= start && e.Epoch != epoch
	}), stream.EpochStart{Epoch: epoch, Start: record.Offset(start)})
}

func (s *replicaSample) start() int64 { return s.Start }

func (s *replicaSample) highWatermark() int64 { return s.HighWatermark }

// readable returns the end of the committed records that the replica can serve.
func (s *replicaSample) readable() int64 { return min(s.HighWatermark, s.Written) }

// lastStable returns the first offset of the earliest transaction whose marker is not readable (KIP-98).
// Transactions in the object store are final.
func (s *replicaSample) lastStable() int64 {
	end := s.readable()
	stable := end
	for _, t := range s.spans {
		if t.marker >= end {
			stable = min(stable, t.first)
		}
	}
	return max(stable, min(s.LocalStart, end))
}

// visibleEnd returns the end of the records that a consumer with an isolation level may see.
func (s *replicaSample) visibleEnd(isolation int8) int64 {
	if isolation == 1 {
		return s.lastStable()
	}
	return s.readable()
}
