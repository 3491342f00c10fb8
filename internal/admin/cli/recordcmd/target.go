package recordcmd

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/quantity"
	"odradek/internal/base/trouble"
	"odradek/internal/base/units"
)

const (
	maxBeforeKey = "message.timestamp.before.max.ms"
	maxAfterKey  = "message.timestamp.after.max.ms"
	// defaultBatchSize is the producer's default for batch.size.
	defaultBatchSize = 16384
)

// target is the topic that an import writes to, with the configs that can make the broker reject or change a record.
type target struct {
	s          *subcommand.Session
	name       string
	partitions int
	warned     map[string]bool

	// These are zero if the user may not read the topic's configuration.
	compacted, appendTime bool
	expiresBefore         time.Time // retention deletes older records
	retention             string
	maxBatch              int            // max.message.bytes
	maxBefore, maxAfter   *int64         // how many milliseconds a timestamp may differ from the broker's time
	builder               record.Builder // reused by checkSize
}

func describeTarget(ctx context.Context, s *subcommand.Session, name string) (*target, error) {
	topics, err := s.Admin().Topics(ctx, name)
	if clientlib.Code(err) == errcode.UnknownTopicOrPartition {
		return nil, fmt.Errorf("%w; create it with odradek topic create %s -p PARTITIONS", err, name)
	} else if err != nil {
		return nil, err
	}
	t := &target{s: s, name: name, partitions: len(topics[0].Partitions), warned: map[string]bool{}}
	entries, err := s.Admin().Configs(ctx, clientlib.TopicResource(name), "cleanup.policy", "retention.ms",
		"message.timestamp.type", "max.message.bytes", maxBeforeKey, maxAfterKey)
	if err != nil {
		s.Log("odradek: warning: cannot check the records against the retention and limits of %s: %v", name,
			err)
	}
	config := map[string]string{}
	for _, e := range entries {
		if e.Value != nil {
			config[e.Name] = *e.Value
		}
	}
	t.compacted = strings.Contains(config["cleanup.policy"], "compact")
	t.appendTime = config["message.timestamp.type"] == "LogAppendTime"
	if ms := limitOf(config["retention.ms"]); ms != nil && strings.Contains(config["cleanup.policy"], "delete") {
		t.expiresBefore = time.UnixMilli(max(time.Now().UnixMilli()-*ms, 0))
		t.retention = units.Seconds(float64(*ms) / 1000)
	}
	t.maxBefore, t.maxAfter = limitOf(config[maxBeforeKey]), limitOf(config[maxAfterKey])
	t.maxBatch, _ = strconv.Atoi(config["max.message.bytes"])
	return t, nil
}

// limitOf returns nil if a config is unknown or sets no limit.
func limitOf(value string) *int64 {
	if n, err := strconv.ParseInt(value, 10, 64); err == nil && n >= 0 && n < math.MaxInt64 {
		return &n
	}
	return nil
}

// batchSize returns a batch.size whose batches fit the topic, even if compression makes them larger.
func (t *target) batchSize(wanted int) int {
	if t.maxBatch <= 0 {
		return wanted
	}
	return min(cmp.Or(wanted, defaultBatchSize), max(t.maxBatch/2, 1))
}

// check returns an error for a record that the topic cannot store, and warns about a record that the broker will change
// or delete. Without this check, the broker would reject the record's whole batch but store later batches, which would
// leave a gap.
func (t *target) check(m *clientlib.Message) error {
	switch {
	case m.Partition != nil && int(*m.Partition) >= t.partitions:
		return fmt.Errorf("the record is from partition %d, but %s has only %s: add partitions, or use --repartition",
			*m.Partition, t.name, trouble.Plural(t.partitions, "partition"))
	case t.compacted && m.Key == nil:
		return fmt.Errorf("the record has no key, which the compacted topic %s requires: skip such records with "+
			"--key-match '^'", t.name)
	case m.Partition != nil && m.Key != nil && *m.Partition != proto.KeyPartition(m.Key, int32(t.partitions)):
		t.warnOnce("some records keep a partition other than the one that the Java partitioner selects for their " +
			"key, which can split a key across partitions: if the source had another partition count, use " +
			"--repartition")
	}
	return cmp.Or(t.checkSize(m), t.checkTimestamp(m.Timestamp))
}

func (t *target) checkSize(m *clientlib.Message) error {
	size := len(m.Key) + len(m.Value)
	for _, h := range m.Headers {
		size += len(h.Key) + len(h.Value)
	}
	if limit := t.s.Producer.MaxRequestSize; size > limit {
		return fmt.Errorf("the record has %d bytes, but the limit is %d: raise -X max.request.size", size, limit)
	}
	const maxOverhead = 32 // of a record or a header
	if t.maxBatch <= 0 || t.s.Producer.Compression != record.CodecNone ||
		record.HeaderSize+size+maxOverhead*(1+len(m.Headers)) <= t.maxBatch {
		return nil
	}
	var headers []record.Header
	for _, h := range m.Headers {
		headers = append(headers, record.Header{Key: []byte(h.Key), Value: h.Value})
	}
	t.builder.Reset(record.PlainSpec(0))
	if t.builder.Append(0, m.Key, m.Value, headers); t.builder.Size() > t.maxBatch {
		return fmt.Errorf("the record needs %d bytes, but max.message.bytes of %s is %d: raise that config, or add "+
			"-X compression.type=zstd", t.builder.Size(), t.name, t.maxBatch)
	}
	return nil
}

func (t *target) checkTimestamp(at time.Time) error {
	const outside = "the timestamp %s is further in the %s than %s of %s allows (%d ms): check this computer's " +
		"clock, raise that config, or use --new-timestamps"
	switch ms, now := at.UnixMilli(), time.Now().UnixMilli(); {
	case at.IsZero():
	case t.appendTime:
		t.warnOnce("the topic has message.timestamp.type=LogAppendTime, so the broker replaces the timestamps")
	case ms == absent:
	case t.maxAfter != nil && ms > now && ms-now > *t.maxAfter:
		return fmt.Errorf(outside, at.UTC().Format(time.RFC3339), "future", maxAfterKey, t.name, *t.maxAfter)
	case t.maxBefore != nil && ms < now-*t.maxBefore:
		return fmt.Errorf(outside, at.UTC().Format(time.RFC3339), "past", maxBeforeKey, t.name, *t.maxBefore)
	case quantity.LooksLikeSeconds(ms):
		t.warnOnce("some timestamps are in 1970, so retention can delete the records at once: the field takes Unix " +
			"milliseconds, not seconds")
	case ms >= 0 && at.Before(t.expiresBefore):
		t.warnOnce("some records are older than the topic's retention of " + t.retention + ", so the broker can " +
			"delete them at once: raise retention.ms, or use --new-timestamps")
	}
	return nil
}

func (t *target) warnOnce(warning string) {
	if !t.warned[warning] {
		t.warned[warning] = true
		t.s.Log("odradek: warning: %s", warning)
	}
}
