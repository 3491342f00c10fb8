package validation

import (
	"fmt"
	"strings"
	"testing"

	"odradek/clientlib/schema"
	"odradek/core/record"
)

func TestResolveValue(t *testing.T) {
	v, store := newValidator()
	store.put(t, "shop.Order", 1, schema.Avro, orderSchema, false)
	store.put(t, "t-value", 1, schema.Avro, orderSchema, true)
	store.put(t, "other-value", 2, schema.Avro, `"int"`, false)
	must(t, v.CatchUp())
	for name, c := range map[string]struct {
		strategy     record.SubjectStrategy
		data, header []byte
		want         string
	}{
		"soft-deleted":     {record.TopicName, framed(1, ""), nil, "1 <nil>"},
		"GUID":             {record.TopicName, nil, append([]byte{1}, store.view.ByID(1).GUID[:]...), "1 <nil>"},
		"record name":      {record.RecordName, framed(1, ""), nil, "1 <nil>"},
		"topic and record": {record.TopicRecordName, framed(1, ""), nil, `subject "t-shop.Order"`},
		"other subject":    {record.TopicName, framed(2, ""), nil, `subject "t-value"`},
		"unknown":          {record.TopicName, framed(3, ""), nil, "not registered"},
	} {
		frame, err := schema.ParseFrame(c.data, c.header)
		must(t, err)
		if id, _, err := v.ResolveValue("t", c.strategy, frame); !strings.Contains(fmt.Sprint(id, err), c.want) {
			t.Errorf("%s: got %d and %v, want %q", name, id, err, c.want)
		}
	}
}
