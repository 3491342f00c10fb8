package recordcmd

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/internal/subcommand"
	"odradek/clientlib/units"
	"odradek/core/errcode"
	"odradek/node/runtime/trouble"
)

// target is the topic of an import, with the properties that decide whether the import is exact.
type target struct {
	s          *subcommand.Session
	name       string
	partitions int
	warned     map[string]bool

	// These are zero if the user may not read the topic's configuration.
	compacted, appendTime bool
	expiresBefore         time.Time // retention deletes older records
	retention             string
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
		"message.timestamp.type")
	if err != nil {
		s.Log("odradek: warning: cannot check the retention and the timestamp type of %s: %v", name, err)
	}
	config := map[string]string{}
	for _, e := range entries {
		if e.Value != nil {
			config[e.Name] = *e.Value
		}
	}
	t.compacted = strings.Contains(config["cleanup.policy"], "compact")
	t.appendTime = config["message.timestamp.type"] == "LogAppendTime"
	if ms, err := strconv.ParseInt(config["retention.ms"], 10, 64); err == nil && ms >= 0 &&
		strings.Contains(config["cleanup.policy"], "delete") {
		t.expiresBefore = time.UnixMilli(max(time.Now().UnixMilli()-ms, 0))
		t.retention = units.Seconds(float64(ms) / 1000)
	}
	return t, nil
}

// check rejects a record that the topic cannot store, and warns of one that it will change or delete.
func (t *target) check(m *clientlib.Message) error {
	size := len(m.Key) + len(m.Value)
	for _, h := range m.Headers {
		size += len(h.Key) + len(h.Value)
	}
	switch limit := t.s.Producer.MaxRequestSize; {
	case m.Partition != nil && int(*m.Partition) >= t.partitions:
		return fmt.Errorf("the record is from partition %d, but %s has only %s: add partitions, or use --repartition",
			*m.Partition, t.name, trouble.Plural(t.partitions, "partition"))
	case t.compacted && m.Key == nil:
		return fmt.Errorf("the record has no key, which the compacted topic %s requires: skip such records with "+
			"--key-match '^'", t.name)
	case size > limit:
		return fmt.Errorf("the record has %d bytes, but the limit is %d: raise -X max.request.size", size, limit)
	case m.Timestamp.IsZero():
	case t.appendTime:
		t.warnOnce("the topic has message.timestamp.type=LogAppendTime, so the broker replaces the timestamps")
	case m.Timestamp.UnixMilli() >= 0 && m.Timestamp.Before(t.expiresBefore):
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
