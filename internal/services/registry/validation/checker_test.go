package validation

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/formats"
	"odradek/core/record"
	"odradek/internal/services/registry/state"
)

// laggingStore shows new versions only after a catch-up.
type laggingStore struct {
	mu       sync.Mutex
	state    *state.State
	view     *state.View
	err      error
	catchUps int
}

func newValidator() (*Validator, *laggingStore) {
	v, s := new(Validator), &laggingStore{state: state.New(state.Options{})}
	s.view = s.state.View()
	v.Attach(s, nil)
	return v, s
}

func (s *laggingStore) put(t *testing.T, subject string, id int, kind schema.Type, text string, deleted bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	must(t, s.state.Apply(s.state.View().End(), state.Record{
		Key:   fmt.Appendf(nil, `{"keytype":"SCHEMA","subject":%q,"version":%d,"magic":1}`, subject, id),
		Value: fmt.Appendf(nil, `{"id":%d,"schemaType":%q,"schema":%q,"deleted":%t}`, id, kind, text, deleted)}))
}

func (s *laggingStore) View() *state.View {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.view
}

func (s *laggingStore) CatchUp(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.catchUps, s.view = s.catchUps+1, s.state.View()
	return s.err
}

func (s *laggingStore) Parsed(_ *state.View, v *state.Version) (schema.Parsed, error) {
	return formats.Parse(schema.Source{Type: schema.Type(v.Type), Text: v.Text})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func framed(id byte, payload string) []byte { return append([]byte{0, 0, 0, 0, id}, payload...) }

const orderSchema = `{"type":"record","name":"shop.Order","fields":[{"name":"n","type":"int"}]}`

func TestCheckSchema(t *testing.T) {
	v, store := newValidator()
	store.put(t, "shop.Order", 1, schema.Avro, orderSchema, false)
	store.put(t, "t-value", 1, schema.Avro, orderSchema, false)
	store.put(t, "t-key", 2, schema.JSON, `{"type":"integer"}`, false)
	store.put(t, "t-value", 3, schema.Avro, `"int"`, true)
	store.put(t, ":.other:t-value", 4, schema.Avro, `"long"`, false)
	store.put(t, "t-p.B", 5, schema.Protobuf, `syntax="proto3"; package p; message A {} message B {}`, false)
	must(t, v.CatchUp())
	type field = record.SchemaField
	guid := func(id int32) []byte { return append([]byte{1}, store.view.ByID(id).GUID[:]...) }
	for name, c := range map[string]struct {
		strategy record.SubjectStrategy
		payload  bool
		field    field
		problem  string
	}{
		"value":             {record.TopicName, false, field{Data: framed(1, "anything")}, ""},
		"key":               {record.TopicName, true, field{IsKey: true, Data: framed(2, "7")}, ""},
		"value ID in a key": {record.TopicName, false, field{IsKey: true, Data: framed(1, "")}, `"t-key"`},
		"no ID":             {record.TopicName, false, field{Data: []byte{}}, "serializer"},
		"soft-deleted":      {record.TopicName, false, field{Data: framed(3, "")}, "not a live version"},
		"other context":     {record.TopicName, false, field{Data: framed(4, "")}, "not registered"},
		"GUID":              {record.TopicName, true, field{Data: []byte{2}, Header: guid(1)}, ""},
		"header precedence": {record.TopicName, false, field{Data: framed(1, ""), Header: guid(2)}, "not a live"},
		"trailing bytes":    {record.TopicName, true, field{Data: framed(1, "\x02x")}, "does not match"},
		"wrong JSON":        {record.TopicName, true, field{IsKey: true, Data: framed(2, "[]")}, "does not match"},
		"record name":       {record.RecordName, false, field{Data: framed(1, "")}, ""},
		"no record name":    {record.RecordName, false, field{Data: framed(2, "")}, "record name"},
		"topic and record":  {record.TopicRecordName, false, field{Data: framed(1, "")}, `"t-shop.Order"`},
		"second message":    {record.TopicRecordName, false, field{Data: framed(5, "\x02\x02")}, ""},
		"first message":     {record.TopicRecordName, false, field{Data: framed(5, "\x00")}, `"t-p.A"`},
	} {
		policy := record.SchemaPolicy{Topic: "t", Key: c.strategy, Value: c.strategy, Payload: c.payload}
		for range 2 { // the second check uses the caches
			got := v.Snapshot(false).CheckSchema(policy, c.field)
			byID := c.problem == "" && !c.payload && name != "second message"
			if !strings.Contains(got.Problem, c.problem) || c.problem == "" && got.Problem != "" || got.ByID != byID {
				t.Errorf("%s: %+v", name, got)
			}
		}
	}
}

func TestQuickCheck(t *testing.T) {
	v, store := newValidator()
	store.put(t, "shop.Order", 1, schema.Avro, orderSchema, false)
	must(t, v.CatchUp())
	policy, field := record.SchemaPolicy{Value: record.RecordName}, record.SchemaField{Data: framed(1, "")}
	check := func(quick bool) record.SchemaVerdict { return v.Snapshot(quick).CheckSchema(policy, field) }
	if !check(true).Unknown || !check(false).ByID || !check(true).ByID {
		t.Error("a quick check must leave parsing to a full check, and then use its result")
	}
	if n := testing.AllocsPerRun(100, func() { check(true) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
	store.put(t, "shop.Order", 1, schema.Avro, orderSchema, true)
	if must(t, v.CatchUp()); check(true).Problem == "" || check(false).Problem == "" {
		t.Error("a cached result outlived the deletion of its schema")
	}
}

func TestNoTopicEvictsTheCachedResultsOfAnother(t *testing.T) {
	_, store := newValidator()
	s := newSnapshot(store, store.view)
	version := func(padding int) *state.Version {
		return &state.Version{Schema: state.Schema{Type: "AVRO", Text: `"int"` + strings.Repeat(" ", padding)}}
	}
	small, first := version(0), version(maxParsedBytes/5)
	_, err := s.parse("other", small)
	must(t, err)
	s.accept(schemaUse{topic: "other"}, small)
	for _, large := range []*state.Version{first, version(maxParsedBytes * 3 / 5), version(maxParsedBytes / 2)} {
		_, err := s.parse("busy", large)
		must(t, err)
	}
	for id := range int32(2 * maxAccepted) {
		s.accept(schemaUse{topic: "busy", id: id}, small)
	}
	if s.cachedSchema(small) == nil || s.acceptedVersion(schemaUse{topic: "other"}) == nil {
		t.Error("the other topic has lost an entry")
	}
	if s.cachedSchema(first) != nil || s.acceptedVersion(schemaUse{topic: "busy"}) != nil {
		t.Error("the busy topic has kept its oldest entry")
	}
}
