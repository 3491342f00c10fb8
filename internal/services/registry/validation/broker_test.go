package validation

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/clientlib/schema"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/internal/testkit/testcluster"
	"odradek/node/runtime"
)

const valueValidation = "confluent.value.schema.validation"

var validatedTopic = clientlib.NewTopic{Name: "t",
	Configs: []clientlib.ConfigValue{{Name: valueValidation, Value: "true"}}}

// startBrokers starts a cluster in which only the first broker validates.
func startBrokers(t *testing.T, nodes int, v *Validator) *clientlib.Client {
	cluster := testcluster.InProcess(t, testcluster.Config{Nodes: nodes}, func(id int, o *runtime.Options) {
		if id == 1 {
			o.Schemas = v
		}
	})
	client, err := clientlib.New(clientlib.Config{Bootstrap: cluster[0].Address()})
	must(t, err)
	t.Cleanup(client.Close)
	return client
}

func TestBrokerValidatesBatches(t *testing.T) {
	v, store := newValidator()
	client := startBrokers(t, 1, v)
	_, err := client.Admin().CreateTopics(t.Context(), false, validatedTopic)
	must(t, err)
	expect := func(code errcode.Code, catchUps int, values ...[]byte) *kmsg.ProduceResponseTopicPartition {
		t.Helper()
		var b record.Builder
		b.Reset(record.PlainSpec(0))
		for _, value := range values {
			b.Append(0, []byte("keys are not validated"), value, nil)
		}
		batch, _ := b.Build(nil)
		o := proto.AppendAt("t", 0, batch.Data, int64(time.Minute))
		o.Request.(*kmsg.ProduceRequest).Topics[0].Partitions[0].UnknownTags = kmsg.Tags{} // an ordinary append
		if code != errcode.None {
			o.Refused = nil
		}
		resp, err := client.Do(t.Context(), clientlib.Operation{Request: o.Request, Target: o.Target,
			MaxVersion: o.MaxVersion, Refused: o.Refused})
		must(t, err)
		store.mu.Lock()
		defer store.mu.Unlock()
		got := proto.AppendResult(resp)
		if errcode.Code(got.ErrorCode) != code || store.catchUps != catchUps {
			t.Fatalf("%q: %v after %d catch-ups, want %v after %d", values, errcode.Code(got.ErrorCode),
				store.catchUps, code, catchUps)
		}
		store.catchUps = 0
		return got
	}
	good, truncated := framed(1, "\x02"), framed(1, "")
	store.put(t, "t-value", 1, schema.Avro, orderSchema, false)
	expect(errcode.None, 1, good, nil)
	expect(errcode.None, 0, truncated)
	expect(errcode.InvalidRecord, 0, []byte("plain text"))
	rejected := expect(errcode.InvalidRecord, 1, good, framed(8, ""), framed(9, "")).ErrorRecords
	if len(rejected) != 2 || rejected[0].RelativeOffset != 1 ||
		!strings.Contains(*rejected[1].ErrorMessage, "schema 9") {
		t.Errorf("record errors: %+v", rejected)
	}

	must(t, client.Admin().AlterConfigs(t.Context(), clientlib.TopicResource("t"), false,
		clientlib.ConfigChange{Name: "schema.validation.payload", Op: clientlib.ConfigSet, Value: "true"}))
	expect(errcode.InvalidRecord, 0, good, truncated)

	store.mu.Lock()
	store.err = errors.New("no leader")
	store.mu.Unlock()
	expect(errcode.RequestTimedOut, 1, framed(8, ""))
	if offset := expect(errcode.None, 0, good).BaseOffset; offset != 3 {
		t.Errorf("the log has %d records, want only the 3 accepted ones", offset)
	}
}

func TestEveryBrokerMustSupportValidation(t *testing.T) {
	admin := startBrokers(t, 2, new(Validator)).Admin()
	set := func(value string) error {
		return admin.AlterConfigs(t.Context(), clientlib.TopicResource("plain"), false,
			clientlib.ConfigChange{Name: valueValidation, Op: clientlib.ConfigSet, Value: value})
	}
	_, created := admin.CreateTopics(t.Context(), false, validatedTopic, clientlib.NewTopic{Name: "plain"})
	for _, err := range []error{created, set("true")} {
		if clientlib.Code(err) != errcode.InvalidConfig || !strings.Contains(err.Error(), "broker 2") {
			t.Errorf("got %v, want an error that names broker 2", err)
		}
	}
	must(t, set("false"))
}
