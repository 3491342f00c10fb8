package queues

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/errcode"
)

// maxRecordBytes is the largest record that a redrive republishes.
const maxRecordBytes = 128 << 20

// ErrNoDeadLetterTopic means that a group has nothing to redrive from.
var ErrNoDeadLetterTopic = errors.New("the group has no dead-letter topic: check the group ID, and its config " +
	config.ShareDeadLetterTopic)

// Redrive republishes the dead letters of a share group that no earlier redrive has handled. It commits its progress
// after the copies are acknowledged, so an interruption can duplicate records but never loses one.
type Redrive struct {
	Group  string
	To     string    // the target topic; "": each record's source partition
	DryRun bool      // only count
	Until  time.Time // stop at the first commit after this time; zero: no limit
	// OnSkip, if set, is called for each dead letter that cannot be republished.
	OnSkip func(letter *clientlib.Consumed, cause string)
}

// Redriven is the result of a redrive. After an error, it counts the work that was committed.
type Redriven struct {
	Group       string `json:"group"`
	Topic       string `json:"deadLetterTopic"`
	Republished int64  `json:"republished"`
	Skipped     int64  `json:"skipped"`
	Complete    bool   `json:"complete"`
}

// ProgressGroup returns the consumer group whose offsets record the progress of a share group's redrives.
func ProgressGroup(group string) string { return group + ".redrive" }

type redriveRun struct {
	*Redrive
	*reader
	producer *clientlib.Producer
	sources  map[clientlib.TopicPartition]bool // the partitions that the group consumes
	visible  map[string]bool                   // other topics that the user may describe
	result   Redriven
}

// Run performs the redrive. It creates a producer and a consumer on the client, so the client must not have either yet.
// The timeout applies to each read and write.
func (r *Redrive) Run(ctx context.Context, client *clientlib.Client, timeout time.Duration) (_ Redriven, err error) {
	run := &redriveRun{Redrive: r, visible: map[string]bool{}, result: Redriven{Group: r.Group}}
	if run.reader, err = newReader(client, timeout); err != nil {
		return run.result, err
	}
	run.producer, err = client.NewProducer(clientlib.ProducerConfig{MaxRequestSize: maxRecordBytes,
		BufferMemory: maxRecordBytes, DeliveryTimeout: run.timeout, DeliveryFollowsProgress: true})
	if err == nil {
		err = run.republishAll(ctx)
	}
	return run.result, err
}

func (r *redriveRun) republishAll(ctx context.Context) error {
	parts, err := r.prepare(ctx)
	if err != nil {
		return err
	}
	committed, err := r.admin.GroupOffsets(ctx, ProgressGroup(r.Group))
	if err != nil {
		return err
	}
	progress := map[clientlib.TopicPartition]int64{}
	for _, o := range committed {
		progress[o.TopicPartition] = o.Offset
	}
	for _, tp := range parts {
		log, at := r.offsetRanges[tp], clientlib.LogPosition{TopicPartition: tp, Offset: progress[tp]}
		if at.Offset < log.start || at.Offset > log.end { // retention, or a restore of the dead-letter topic
			at.Offset = log.start
		}
		for at.Offset < log.end {
			if !r.Until.IsZero() && time.Now().After(r.Until) {
				return nil
			}
			if at.Offset, err = r.processFetch(ctx, at, log.end); err != nil {
				return err
			}
		}
	}
	r.result.Complete = true
	return nil
}

// prepare returns the partitions of the dead-letter topic and records their end offsets. The redrive stops at those
// offsets, so a record that fails again is left for the next redrive.
func (r *redriveRun) prepare(ctx context.Context) (parts []clientlib.TopicPartition, err error) {
	r.result.Topic, err = Config(ctx, r.admin, r.Group, config.ShareDeadLetterTopic)
	switch {
	case err != nil:
		return nil, err
	case r.result.Topic == "":
		return nil, ErrNoDeadLetterTopic
	case r.To == r.result.Topic:
		return nil, fmt.Errorf("%s is the group's dead-letter topic: choose another target", r.To)
	case r.To != "":
		if _, err := r.admin.Topics(ctx, r.To); err != nil {
			return nil, err
		}
	}
	topics, err := r.admin.Topics(ctx, r.result.Topic)
	if err != nil {
		return nil, err
	}
	for _, p := range topics[0].Partitions {
		parts = append(parts, clientlib.TopicPartition{Topic: r.result.Topic, Partition: p.Partition})
	}
	if err := r.loadOffsetRanges(ctx, parts...); err != nil {
		return nil, err
	}
	offsets, err := r.admin.ShareOffsets(ctx, r.Group)
	r.sources = make(map[clientlib.TopicPartition]bool, len(offsets))
	for _, o := range offsets {
		r.sources[o.TopicPartition] = true
	}
	return parts, err
}

type deadLetter struct {
	*clientlib.Consumed
	origin clientlib.LogPosition
}

// processFetch republishes the dead letters of one fetch, and returns the offset that it has committed.
func (r *redriveRun) processFetch(ctx context.Context, at clientlib.LogPosition, end int64) (next int64, err error) {
	records, next, err := r.read(ctx, at)
	if err != nil {
		return 0, err
	}
	var letters []deadLetter
	for i := range records {
		if o := OriginOf(&records[i]); o != nil && o.Group == r.Group && records[i].Offset < end {
			letters = append(letters, deadLetter{&records[i], o.LogPosition})
		}
	}
	slices.SortStableFunc(letters, func(a, b deadLetter) int { // so that each source is read in one pass
		return cmp.Or(cmp.Compare(a.origin.Topic, b.origin.Topic), cmp.Compare(a.origin.Partition, b.origin.Partition),
			cmp.Compare(a.origin.Offset, b.origin.Offset))
	})
	// Commit the current offset first. If the user lacks permission to commit offsets, the redrive then fails before it
	// copies any record.
	if err := r.commit(ctx, at.TopicPartition, at.Offset); err != nil {
		return 0, err
	}
	skipped, err := r.republish(ctx, letters)
	if next = min(next, end); err == nil {
		err = r.commit(ctx, at.TopicPartition, next)
	}
	if err == nil {
		r.result.Republished += int64(len(letters)) - skipped
		r.result.Skipped += skipped
	}
	return next, err
}

func (r *redriveRun) commit(ctx context.Context, tp clientlib.TopicPartition, offset int64) error {
	if r.DryRun {
		return nil
	}
	return r.admin.AlterGroupOffsets(ctx, ProgressGroup(r.Group),
		clientlib.CommitOffset{TopicPartition: tp, Offset: offset, LeaderEpoch: -1})
}

func (r *redriveRun) republish(ctx context.Context, letters []deadLetter) (skipped int64, err error) {
	var rejected error // Flush waits for the callbacks that write it
	for _, l := range letters {
		m, cause, err := r.message(ctx, l)
		switch {
		case cause != "":
			if skipped++; r.OnSkip != nil {
				r.OnSkip(l.Consumed, cause)
			}
		case err == nil && !r.DryRun:
			err = r.producer.Produce(ctx, m, func(_ clientlib.Sent, err error) { rejected = cmp.Or(rejected, err) })
		}
		if err != nil {
			return 0, err
		}
	}
	if err := r.producer.Flush(ctx); err != nil {
		return 0, err
	}
	return skipped, rejected
}

// message rebuilds the original record, or returns the cause that prevents it.
func (r *redriveRun) message(ctx context.Context, l deadLetter) (m *clientlib.Message, cause string, err error) {
	from, copied := l.origin, l.Key != nil || l.Value != nil
	// Any producer can forge these headers. They must not make the redrive read or write unrelated topics with the
	// administrator's permissions.
	if !r.sources[from.TopicPartition] && (r.To == "" || !copied) {
		if err := r.checkVisible(ctx, from.Topic); err != nil {
			return nil, "", err
		}
		return nil, fmt.Sprintf("the group does not consume partition %d of %q", from.Partition, from.Topic), nil
	}
	m = &clientlib.Message{Topic: r.To, Key: l.Key, Value: l.Value, Headers: originalHeaders(l.Consumed)}
	if r.To == "" {
		m.Topic, m.Partition = from.Topic, &from.Partition
	}
	if copied {
		return m, "", nil
	}
	source, err := r.lookup(ctx, from)
	if err != nil {
		return nil, "", err
	}
	if source == nil {
		return nil, fmt.Sprintf("it has no copy of the record, and offset %d of %s-%d no longer exists", from.Offset,
			from.Topic, from.Partition), nil
	}
	m.Key, m.Value, m.Headers = source.Key, source.Value, source.Headers
	return m, "", nil
}

// checkVisible returns an error if the user may not describe a topic. The group's offsets omit such a topic, so it
// would wrongly appear that the group does not consume it.
func (r *redriveRun) checkVisible(ctx context.Context, topic string) error {
	if r.visible[topic] || config.CheckTopicName(topic) != nil {
		return nil
	}
	if _, err := r.admin.Topics(ctx, topic); err != nil && clientlib.Code(err) != errcode.UnknownTopicOrPartition {
		return err
	}
	r.visible[topic] = true
	return nil
}
