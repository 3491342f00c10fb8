package iceberg

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/formats"
	"odradek/internal/services/iceberg/rows/rowstest"
)

const partitions = 2

// sample is a value with the columns that it must fill.
type sample struct {
	value   []byte
	headers []kgo.RecordHeader
	columns row
}

// workload produces transactions to a topic for each schema format.
type workload struct {
	*cluster
	samples   map[string][]sample // by topic
	producer  *kgo.Client
	sequence  int
	columns   map[string]row // by key, except for the records of deliberately aborted transactions
	committed []string       // the keys of acknowledged transactions
}

func topicOf(f rowstest.Format) string { return strings.ToLower(string(f.Type)) }

func (w *workload) topics() []string { return slices.Sorted(maps.Keys(w.samples)) }

func newWorkload(c *cluster) *workload {
	w := &workload{cluster: c, samples: map[string][]sample{}, columns: map[string]row{}}
	for _, f := range rowstest.All() {
		c.retry("the topic exists", func() error {
			_, err := c.command("topic", "create", topicOf(f), "--if-not-exists", "-p", fmt.Sprint(partitions),
				"-r", fmt.Sprint(len(c.nodes)), "-c", "odradek.iceberg.mode=schema")
			return err
		})
		w.samples[topicOf(f)] = []sample{{columns: row{}},
			{value: []byte("?"), columns: row{"_kafka_value": "3f", "_kafka_error": schema.ErrNoID.Error()}}}
	}
	return w
}

// addSchema adds two samples to later transactions: one with the schema ID as a prefix, and one with a header. renamed
// holds the columns whose names differ from their fields.
func (w *workload) addSchema(f rowstest.Format, renamed map[string]string) {
	registered := w.register(topicOf(f)+"-value", f.Source())
	parsed, err := formats.Parse(f.Source())
	check(w.t, err)
	payload, err := parsed.Encode(f.Input(), f.Index())
	check(w.t, err)
	columns := row{"_kafka_schema_id": registered.ID}
	for i, c := range f.Cases {
		if name := rowstest.Name(i); c.Stored != "null" {
			columns[cmp.Or(renamed[name], name)] = json.RawMessage(c.Stored)
		}
	}
	prefix := schema.AppendPrefix(nil, f.Type, registered.ID, f.Index())
	guid, err := hex.DecodeString("01" + strings.ReplaceAll(registered.GUID, "-", ""))
	check(w.t, err)
	w.samples[topicOf(f)] = append(w.samples[topicOf(f)], sample{slices.Concat(prefix, payload), nil, columns},
		sample{payload, []kgo.RecordHeader{{Key: schema.ValueHeader, Value: append(guid, prefix[5:]...)}}, columns})
}

// transact produces all samples in a transaction, and calls whileOpen before it ends. After an error, it starts again
// with a new producer and new keys.
func (w *workload) transact(end kgo.TransactionEndTry, whileOpen func()) {
	w.retry("a transaction ends", func() error {
		if w.producer == nil {
			w.producer = w.client(kgo.TransactionalID("workload"), kgo.TransactionTimeout(hangTimeout))
		}
		err := w.tryTransaction(end, whileOpen)
		if err != nil {
			w.producer.Close()
			w.producer = nil
		}
		return err
	})
}

func (w *workload) tryTransaction(end kgo.TransactionEndTry, whileOpen func()) error {
	ctx, cancel := context.WithTimeout(w.t.Context(), hangTimeout)
	defer cancel()
	var records []*kgo.Record
	var keys []string
	for topic, samples := range w.samples {
		for i := range partitions * len(samples) {
			w.sequence++
			key, s := fmt.Sprint(w.sequence), samples[i/partitions]
			records = append(records, &kgo.Record{Topic: topic, Partition: int32(i % partitions), Key: []byte(key),
				Value: s.value, Headers: s.headers})
			if end == kgo.TryCommit {
				w.columns[key], keys = s.columns, append(keys, key)
			}
		}
	}
	if err := w.producer.BeginTransaction(); err != nil {
		return err
	}
	if err := w.producer.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	whileOpen()
	if err := w.producer.EndTransaction(ctx, end); err != nil {
		return err
	}
	w.committed = append(w.committed, keys...)
	return nil
}

// expectedRows returns the rows by topic. It consumes the topics, because a failed commit can have either outcome.
func (w *workload) expectedRows() map[string][]row {
	ctx, cancel := context.WithTimeout(w.t.Context(), hangTimeout)
	defer cancel()
	consumer := w.client(kgo.ConsumeTopics(w.topics()...), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	expected := map[string][]row{}
	for missing := slices.Clone(w.committed); len(missing) > 0; check(w.t, ctx.Err()) {
		for _, r := range consumer.PollFetches(ctx).Records() {
			if w.columns[string(r.Key)] == nil {
				w.t.Fatalf("the consumer has received the aborted record %s", r.Key)
			}
			missing = slices.DeleteFunc(missing, func(key string) bool { return key == string(r.Key) })
			headers := []row{}
			for _, h := range r.Headers {
				headers = append(headers, row{"key": h.Key, "value": hex.EncodeToString(h.Value)})
			}
			want := row{"_kafka_generation": 0, "_kafka_partition": r.Partition, "_kafka_offset": r.Offset,
				"_kafka_timestamp": r.Timestamp.UnixMicro(), "_kafka_key": hex.EncodeToString(r.Key),
				"_kafka_headers": headers}
			maps.Copy(want, w.columns[string(r.Key)])
			expected[r.Topic] = append(expected[r.Topic], want)
		}
	}
	return expected
}
