package e2e

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/formats"
	"odradek/internal/testkit/need"
)

func startWithRegistry(t *testing.T) (n *node, url string) {
	address := freeAddress(t)
	return start(t, "schema.registry.listener="+address), "http://" + address
}

func franzRegistry(t *testing.T, url string) *sr.Client {
	registry, err := sr.NewClient(sr.URLs(url), sr.HTTPClient(&http.Client{Timeout: time.Minute}))
	if err != nil {
		t.Fatal(err)
	}
	return registry
}

func TestOutsideRegistryPython(t *testing.T) {
	t.Parallel()
	py := &program{args: []string{tool(t, "client-tools", "python-registry"), "clients/registry.py"}}
	n, url := startWithRegistry(t)
	const prefix, header = "notebook references=1 headers=0", "notebook references=1 headers=1"
	py.answers(t, [][2]string{{"avro-id", prefix}, {"json-id", prefix}, {"protobuf-id", prefix},
		{"avro-guid", header}, {"json-guid", header}, {"protobuf-guid", header}}, n.address, url)
}

func TestOutsideRegistryJavaScript(t *testing.T) {
	need.Long(t)
	t.Parallel()
	js := &program{args: []string{"node", "clients/registry.js"},
		env: []string{"NODE_PATH=" + tool(t, "client-tools", "js-registry")}}
	n, url := startWithRegistry(t)
	const want = "book references=1"
	js.answers(t, [][2]string{{"avro", want}, {"json", want}, {"protobuf", want}, {"nested", "Placed"}},
		n.address, url)
}

// franzCase has an order schema that references an item schema. franz-go has no serializers, so each case includes its
// encoded payload.
type franzCase struct {
	kind                            sr.SchemaType
	reference, item, order, payload string
	index                           []int
}

const bookOrder = `{"item":{"name":"book"}}`

func TestRegistryFranzGo(t *testing.T) {
	t.Parallel()
	n, url := startWithRegistry(t)
	for _, c := range []franzCase{
		{sr.TypeAvro, "Item", `{"type":"record","name":"Item","fields":[{"name":"name","type":"string"}]}`,
			`{"type":"record","name":"Order","fields":[{"name":"item","type":"Item"}]}`, "\x08book", nil},
		{sr.TypeJSON, "item.json", `{"required":["name"]}`, `{"properties":{"item":{"$ref":"item.json"}}}`,
			bookOrder, nil},
		{sr.TypeProtobuf, "item.proto", `syntax = "proto3"; message Item { string name = 1; }`,
			`syntax = "proto3"; import "item.proto"; message Unused {} message Order { Item item = 1; }`,
			"\x0a\x06\x0a\x04book", []int{1}},
	} {
		t.Run(c.kind.String(), func(t *testing.T) { c.roundTrip(t, n, franzRegistry(t, url)) })
	}
}

func (c *franzCase) roundTrip(t *testing.T, n *node, registry *sr.Client) {
	check := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	ctx, topic := deadline(t, 2*time.Minute), c.kind.String()
	item := registerWithRetry(t, registry, topic, sr.Schema{Type: c.kind, Schema: c.item})
	order := registerWithRetry(t, registry, topic+"-value", sr.Schema{Type: c.kind, Schema: c.order,
		References: []sr.SchemaReference{{Name: c.reference, Subject: item.Subject, Version: item.Version}}})
	var serde sr.Serde
	serde.Register(order.ID, "", sr.Index(c.index...),
		sr.EncodeFn(func(v any) ([]byte, error) { return []byte(v.(string)), nil }),
		sr.DecodeFn(func(payload []byte, v any) error { *v.(*string) = string(payload); return nil }))
	createTopic(t, client(t, n), topic, 1)
	kafka := client(t, n, kgo.ConsumeTopics(topic))
	check(kafka.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: serde.MustEncode(c.payload)}).FirstErr())
	fetches := kafka.PollRecords(ctx, 1)
	check(fetches.Err())

	// The consumer knows only the record, and gets both schemas from the registry.
	value, payload := fetches.Records()[0].Value, ""
	check(serde.Decode(value, &payload))
	id, _, err := serde.DecodeID(value)
	check(err)
	writer, err := registry.SchemaByID(ctx, id)
	check(err)
	reference := writer.References[0]
	imported, err := registry.SchemaByVersion(ctx, reference.Subject, reference.Version)
	check(err)
	parsed, err := formats.Parse(schema.Source{Type: schema.Type(writer.Type.String()), Text: writer.Schema,
		Imports: []schema.Import{{Name: reference.Name, Text: imported.Schema.Schema}}})
	check(err)
	if got, err := parsed.Decode([]byte(payload), c.index); string(got) != bookOrder {
		t.Errorf("decoded %s, %v", got, err)
	}
	if users, err := registry.SchemaReferences(ctx, item.Subject, 1); len(users) != 1 || users[0].ID != order.ID {
		t.Errorf("referenced by %v, %v", users, err)
	}
	check(registry.SetCompatibility(ctx, sr.SetCompatibility{Level: sr.CompatFull}, order.Subject)[0].Err)
	if result, err := registry.CheckCompatibility(ctx, order.Subject, -1, order.Schema); !result.Is {
		t.Errorf("compatibility with itself: %v, %v", result, err)
	}
	check(registry.DeleteSchema(ctx, order.Subject, 1, sr.SoftDelete))
}

// retriable reports whether a request failed because of the server's state or the connection.
func retriable(err error) bool {
	if response, ok := errors.AsType[*sr.ResponseError](err); ok {
		return response.StatusCode >= http.StatusInternalServerError
	}
	return err != nil
}

func registerWithRetry(t *testing.T, registry *sr.Client, subject string, s sr.Schema) (registered sr.SubjectSchema) {
	var err error
	until(t, "the registry responds", func() bool {
		registered, err = registry.CreateSchema(t.Context(), subject, s)
		return !retriable(err)
	})
	if err != nil {
		t.Fatal(err)
	}
	return registered
}
