package plan

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
	"odradek/disk/object/points"
)

// entry is one record. If open is not 0, the record belongs to a transaction that is open at the restore point.
type entry struct {
	key, value []byte
	open       record.ProducerID
}

type fakePoint struct {
	t       *testing.T
	partial bool
	records []image.Record
	cuts    map[stream.ID]points.Partition
	entries map[stream.ID][]entry
}

func newPoint(t *testing.T) *fakePoint {
	return &fakePoint{t: t, cuts: map[stream.ID]points.Partition{}, entries: map[stream.ID][]entry{}}
}

func (f *fakePoint) topic(name string, configs map[string]string, cuts ...points.Partition) record.UUID {
	n := len(f.records) + 1
	id := record.UUID{byte(n), byte(n >> 8), byte(n >> 16)}
	f.records = append(f.records, &image.TopicRecord{Name: name, ID: id})
	for key, value := range configs { // any order: the image sorts them
		f.records = append(f.records,
			&image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: name, Name: key, Value: &value})
	}
	for i, cut := range cuts {
		f.records = append(f.records, &image.PartitionRecord{TopicID: id, PartitionID: int32(i),
			Replicas: []record.NodeID{0, 1, 2}})
		f.cuts[stream.ID{Topic: id, Partition: int32(i)}] = cut
	}
	return id
}

func (f *fakePoint) log(name string, entries ...entry) {
	f.entries[stream.ID{Topic: f.topic(name, nil, points.Partition{End: record.Offset(len(entries))})}] = entries
}

func (f *fakePoint) Partition(id stream.ID) (points.Partition, bool) {
	p, ok := f.cuts[id]
	return p, ok
}

func (f *fakePoint) Read(_ context.Context, id stream.ID, from record.Offset,
	committed []record.ProducerID) ([]byte, record.Offset, error) {
	e := f.entries[id][from]
	if e.open != 0 && !slices.Contains(committed, e.open) {
		return nil, from + 1, nil
	}
	var builder record.Builder
	builder.Reset(record.PlainSpec(0))
	builder.Append(0, e.key, e.value, nil)
	b, err := builder.Build(nil)
	return b.Data, from + 1, err
}

func (f *fakePoint) build(o Options) (*Plan, error) {
	catalog, err := image.Empty().Replay(f.records, image.At{})
	if err != nil {
		f.t.Fatal(err)
	}
	point := &points.Point{Stored: tier.Stored{Number: 4, Partial: f.partial}}
	return (&builder{point: point, logs: f, catalog: catalog, options: &o}).build(f.t.Context())
}

func (f *fakePoint) plan(o Options) *Plan {
	f.t.Helper()
	p, err := f.build(o)
	if err != nil {
		f.t.Fatal(err)
	}
	return p
}

func transaction(id string, producer int64, state kmsg.TransactionState, topics ...string) entry {
	v := kmsg.TxnMetadataValue{ProducerID: producer, State: state}
	for _, t := range topics {
		v.Topics = append(v.Topics, kmsg.TxnMetadataValueTopic{Topic: t, Partitions: []int32{0}})
	}
	return entry{key: (&kmsg.TxnMetadataKey{TransactionalID: id}).AppendTo(nil), value: v.AppendTo(nil)}
}

func commit(group, topic string, offset int64, topicID record.UUID, open record.ProducerID) entry {
	v := kmsg.OffsetCommitValue{Version: 4, Offset: offset, Metadata: "m", TopicID: topicID}
	return entry{(&kmsg.OffsetCommitKey{Version: 1, Group: group, Topic: topic}).AppendTo(nil), v.AppendTo(nil), open}
}

func deleted(e entry) entry { return entry{key: e.key} }

func TestTransactionsAndOffsets(t *testing.T) {
	const prepared = kmsg.TransactionStatePrepareCommit
	f, none := newPoint(t), record.UUID{}
	a := f.topic("a", nil, points.Partition{End: 50})
	f.topic("b", nil, points.Partition{End: 50})
	f.log(config.TransactionsTopic,
		transaction("z", 7, prepared, "a", config.GroupsTopic), transaction("y", 9, prepared, "a", "b"),
		transaction("next", 1, prepared, "a"), transaction("next", 1, kmsg.TransactionStateOngoing, "a"),
		transaction("abort", 2, kmsg.TransactionStatePrepareAbort, "a", config.GroupsTopic),
		transaction("expired", 3, prepared, "a"), deleted(transaction("expired", 3, prepared)))
	f.log(config.GroupsTopic,
		commit("decided", "a", 1, a, 0), commit("decided", "a", 2, a, 7),
		commit("aborted", "a", 3, none, 0), commit("aborted", "a", 4, none, 2), commit("aborted", "b", 60, none, 0),
		commit("gone", "a", 5, a, 0), deleted(commit("gone", "a", 0, a, 0)),
		commit("stale", "a", 6, record.UUID{99}, 0), commit("other", "c", 6, none, 0), entry{key: []byte{0, 2, 9}})

	p := f.plan(Options{})
	if len(p.Topics) != 2 || !slices.Equal(p.Topics[0].Restore.Committed, []record.ProducerID{7, 9}) ||
		!slices.Equal(p.Topics[1].Restore.Committed, []record.ProducerID{9}) {
		t.Errorf("topics: %+v", p.Topics)
	}
	want := []Group{{"aborted", []Offset{{"a", 0, 3, "m"}, {"b", 0, 60, "m"}}}, {"decided", []Offset{{"a", 0, 2, "m"}}}}
	if !reflect.DeepEqual(p.Groups, want) {
		t.Errorf("groups: %+v", p.Groups)
	}
	renamed := []Selection{{"b", "copy"}}
	if p = f.plan(Options{Topics: renamed}); p.Groups != nil {
		t.Errorf("without Offsets: %+v", p.Groups)
	}
	f.partial = true
	p = f.plan(Options{Topics: renamed, Offsets: true})
	if want := []Group{{"aborted", []Offset{{"copy", 0, 50, "m"}}}}; !reflect.DeepEqual(p.Groups, want) {
		t.Errorf("renamed, from a partial point: %+v", p.Groups)
	}
}

func TestRangesAndConfigs(t *testing.T) {
	f := newPoint(t)
	id := f.topic("a", map[string]string{config.RemoteStorageKey: "true", "segment.bytes": "5",
		config.LeaderThrottledReplicas: "0:1"},
		points.Partition{LogStart: 2, End: 9, Epoch: 6, Pointer: tier.Pointer{Tiered: true, End: 7, Bytes: 70}},
		points.Partition{LogStart: 2, End: 9, Pointer: tier.Pointer{End: 7}},
		points.Partition{LogStart: 2, End: 9, Pointer: tier.Pointer{Tiered: true, End: 10}}, points.Partition{})
	delete(f.cuts, stream.ID{Topic: id, Partition: 3})
	p := f.plan(Options{Brokers: 2})
	a, whole := p.Topics[0], tier.RestoredPartition{LogStart: 2, Start: 2, End: 9}
	want := []tier.RestoredPartition{{LogStart: 2, Start: 7, End: 9}, whole, whole, {}}
	if !slices.Equal(a.Restore.Partitions, want) ||
		a.LeaderEpoch != 7 || a.ReplicationFactor != 2 || a.Borrowed != 70 || len(a.Configs) != 1 ||
		len(p.Streams()) != 3 || len(p.Warnings) != 3 {
		t.Errorf("%+v, warnings %q", a, p.Warnings)
	}
	a = f.plan(Options{ReplicationFactor: 5, Brokers: 2,
		Configs: []config.Entry{{Key: config.RemoteStorageKey, Value: "false"}}}).Topics[0]
	if a.Restore.Partitions[0] != whole || a.ReplicationFactor != 5 || len(a.Configs) != 1 || a.Borrowed != 0 {
		t.Errorf("without tiering: %+v", a)
	}
}

func TestSelectionErrors(t *testing.T) {
	f := newPoint(t)
	f.topic("a", nil, points.Partition{})
	f.log(config.GroupsTopic)
	for _, c := range []struct {
		topics []Selection
		want   error
	}{{[]Selection{{From: "b"}}, ErrNoTopic}, {[]Selection{{From: config.GroupsTopic}}, ErrOptions},
		{[]Selection{{"a", "a b"}}, ErrOptions}, {[]Selection{{From: "a"}, {"a", "a"}}, ErrOptions},
		{[]Selection{{From: "a"}, {"a", "b"}}, nil}} {
		if _, err := f.build(Options{Topics: c.topics}); !errors.Is(err, c.want) {
			t.Errorf("%v: got %v, want %v", c.topics, err, c.want)
		}
	}
}

func TestRequestsRespectTheLimit(t *testing.T) {
	f := newPoint(t)
	for i := range 3000 {
		f.topic(fmt.Sprint("t", i), nil, make([]points.Partition, 8)...)
		f.records = append(f.records, &image.UserScramCredentialRecord{Name: fmt.Sprint(i % 250)})
	}
	topics, settings := 0, 0
	for _, req := range f.plan(Options{}).Requests() {
		weight := len(req.Settings)
		for i := range req.Topics {
			weight += req.Topics[i].Weight()
		}
		if weight > tiermsg.MaxRestoreWeight || len(req.Settings) > 0 && topics > 0 {
			t.Errorf("a request of weight %d has %d settings after %d topics", weight, len(req.Settings), topics)
		}
		topics, settings = topics+len(req.Topics), settings+len(req.Settings)
	}
	if topics != 3000 || settings != 250 {
		t.Errorf("%d topics and %d settings", topics, settings)
	}
}

func TestOnlyTheOriginalTopicKeepsItsTable(t *testing.T) {
	renamed := []Selection{{From: "a", To: "b"}}
	for _, c := range []struct {
		options           Options
		configs, warnings int
	}{
		{Options{}, 2, 0},
		{Options{NoTables: true}, 0, 1},
		{Options{Topics: renamed}, 0, 1},
		{Options{Topics: renamed, Configs: []config.Entry{{Key: config.IcebergModeKey, Value: "raw"}}}, 1, 0},
	} {
		f := newPoint(t)
		f.topic("a", map[string]string{config.IcebergModeKey: "raw", config.IcebergTableKey: "t"}, points.Partition{})
		p := f.plan(c.options)
		if len(p.Topics[0].Configs) != c.configs ||
			strings.Count(strings.Join(p.Warnings, ""), "Iceberg") != c.warnings {
			t.Errorf("%+v: got the configs %v and the warnings %q", c, p.Topics[0].Configs, p.Warnings)
		}
	}
}
