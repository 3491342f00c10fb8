package mirroring

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/mirror"
	"odradek/core/record"
)

// slowMirror maps a time in seconds to the local and the source's end offset of the topic "busy". The mirror copies the
// only record of the topic "late", and stores a recovery point, after slowCopySeconds.
type slowMirror func(now int64) (local, source int64)

const slowCopySeconds = 1000

func (m slowMirror) respond(now int64, req kmsg.Request) kmsg.Response {
	finished := now / slowCopySeconds
	switch req.(type) {
	case *kmsg.MetadataRequest:
		return &kmsg.MetadataResponse{Brokers: make([]kmsg.MetadataResponseBroker, 1),
			Topics: []kmsg.MetadataResponseTopic{{Topic: new("late"),
				Partitions: make([]kmsg.MetadataResponseTopicPartition, 1)}}}
	case *kmsg.ListOffsetsRequest:
		return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{{Topic: "late",
			Partitions: []kmsg.ListOffsetsResponseTopicPartition{{Offset: finished}}}}}
	}
	topic := func(name string, local, source int64) mirror.TopicDescription {
		return mirror.TopicDescription{Name: name, Topic: mirror.Topic{State: mirror.Copying},
			Epochs: []record.Epoch{0}, Logs: []mirror.Log{{HighWatermark: record.Offset(local)}},
			SourceEnds: []record.Offset{record.Offset(source)}}
	}
	local, source := m(now)
	return &mirror.DescribeResponse{Mirrors: []mirror.Description{{
		Mirror: mirror.Mirror{Name: "m", Point: mirror.Point{Time: record.UnixMillis(finished), Sequence: finished}},
		Topics: []mirror.TopicDescription{topic("busy", local, source), topic("late", finished, 1)}}}}
}

// run runs a procedure in simulated time, and returns its duration in seconds.
func (m slowMirror) run(procedure func(*Session) error) (now int64, err error) {
	task := NewTask(Options{}, procedure)
	defer task.Close()
	for results := []Result(nil); ; {
		calls := task.Step(Now{Mono: now * second}, results)
		if done, err := task.Done(); done {
			return now, err
		}
		results = nil
		for _, c := range calls {
			results = append(results, Result{ID: c.ID, Response: m.respond(now, c.Request)})
		}
		if len(calls) == 0 {
			now++
		}
	}
}

func TestOnlyABacklogExtendsAWait(t *testing.T) {
	const stall = copyStallTimeout / second
	status := func(limit WaitLimit) func(*Session) error {
		return func(s *Session) error {
			_, err := AwaitRecoveryPoint(s, "m", limit)
			return err
		}
	}
	verify := func(s *Session) error {
		views, err := s.describeAll("")
		if err == nil {
			_, err = s.awaitCopy(&verifyScope{clusters: [2]*cluster{{}, {}}, mirrors: views}, "late", []span{{0, 1}})
		}
		return err
	}
	for _, c := range []struct {
		name   string
		mirror slowMirror
		want   int64
	}{
		{"a steady copy", func(now int64) (int64, int64) { return now, 5000 }, slowCopySeconds},
		{"a batch per minute", func(now int64) (int64, int64) { return now / 60, 5000 }, slowCopySeconds},
		{"a growing source", func(now int64) (int64, int64) { return now, now + 50 }, slowCopySeconds},
		{"a copy that stops", func(now int64) (int64, int64) { return min(now, 200), 5000 }, 200 + stall},
		{"a topic that has caught up", func(now int64) (int64, int64) { return now, now + 1 }, stall},
		{"a topic with few writes", func(now int64) (int64, int64) { return now / 60, now / 60 }, stall},
	} {
		took, err := c.mirror.run(status(WaitLimit{Stall: copyStallTimeout}))
		if took != c.want || (err == nil) != (c.want == slowCopySeconds) {
			t.Errorf("%s: status ends after %d s, want %d s: %v", c.name, took, c.want, err)
		}
		if took, err = c.mirror.run(verify); took != c.want || err != nil {
			t.Errorf("%s: verify waits for %d s, want %d s: %v", c.name, took, c.want, err)
		}
		if took, err = c.mirror.run(status(WaitLimit{Total: 300 * second})); took != 300 || err == nil {
			t.Errorf("%s: a fixed limit of 300 s ends after %d s: %v", c.name, took, err)
		}
	}
}
