package record

import (
	"bytes"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/errcode"
)

// parityChecker accepts even schema IDs in keys and odd ones in values.
type parityChecker struct{ calls int }

func (c *parityChecker) CheckSchema(p SchemaPolicy, f SchemaField) SchemaVerdict {
	c.calls++
	id := f.Data
	if f.Header != nil {
		id = f.Header
	}
	switch {
	case len(id) < schemaPrefixSize || id[0] != 0:
		return SchemaVerdict{Problem: "no ID"}
	case (id[4]%2 == 0) != f.IsKey:
		return SchemaVerdict{Problem: "unknown ID", Unknown: true}
	case p.Payload && bytes.HasSuffix(f.Data, []byte("bad")):
		return SchemaVerdict{Problem: "bad payload"}
	}
	return SchemaVerdict{ByID: !p.Payload}
}

// Validation skips the checker for repeated schema IDs. It must still reject the same records as a check of every
// record.
func TestSchemaShortcutAgreesWithCheckingEachRecord(t *testing.T) {
	field := rapid.SampledFrom([][]byte{nil, {}, {0, 0, 0, 0}, {0, 0, 0, 0, 0}, {0, 0, 0, 0, 1}, {1, 0, 0, 0, 1},
		[]byte("\x00\x00\x00\x00\x01bad"), []byte("\x00\x00\x00\x00\x02good"), {0, 0, 0, 0, 3}})
	strategy := rapid.SampledFrom([]SubjectStrategy{TopicName, NotValidated})
	rapid.Check(t, func(t *rapid.T) {
		p, checker := DefaultPolicy(), new(parityChecker)
		p.Schemas = SchemaPolicy{Key: strategy.Draw(t, "keys"), Value: strategy.Draw(t, "values"),
			Payload: rapid.Bool().Draw(t, "payload")}
		var b Builder
		b.Reset(PlainSpec(Attributes(rapid.SampledFrom([]CodecID{CodecNone, CodecLZ4}).Draw(t, "codec"))))
		var want, got []int32
		for i := range int32(40) {
			key := SchemaField{IsKey: true, Data: field.Draw(t, "key")}
			value := SchemaField{Data: field.Draw(t, "value")}
			var headers []Header
			if rapid.Bool().Draw(t, "headers") {
				key.Header, value.Header = field.Draw(t, "key header"), field.Draw(t, "value header")
				headers = []Header{{[]byte(valueSchemaHeader), []byte("replaced")},
					{[]byte(keySchemaHeader), key.Header}, {[]byte(valueSchemaHeader), value.Header}}
			}
			b.Append(0, key.Data, value.Data, headers)
			fails := func(s SubjectStrategy, f SchemaField) bool {
				return s != NotValidated && f.Data != nil && checker.CheckSchema(p.Schemas, f).Problem != ""
			}
			if fails(p.Schemas.Key, key) || fails(p.Schemas.Value, value) {
				want = append(want, i)
			}
		}
		batch, _ := b.Build(fakeCodec{})
		if _, r := (&Preparer{Codec: fakeCodec{}, Schemas: checker}).Prepare(&p, 0, batch.Data, NoFrame); r != nil {
			for _, e := range r.Records {
				got = append(got, e.Index)
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("rejected the records %v, want %v", got, want)
		}
	})
}

// batchWithID returns a batch of 150 values of 100 bytes.
func batchWithID(id byte) []byte {
	var b Builder
	b.Reset(PlainSpec(0))
	for range 150 {
		b.Append(0, nil, append([]byte{0, 0, 0, 0, id}, make([]byte, 95)...), nil)
	}
	batch, _ := b.Build(nil)
	return batch.Data
}

func TestSchemaCheckWork(t *testing.T) {
	p, checker, data := DefaultPolicy(), new(parityChecker), batchWithID(1)
	p.Schemas.Value = TopicName
	pr := Preparer{Schemas: checker}
	if _, r := pr.Prepare(&p, 0, data, NoFrame); r != nil || checker.calls != 1 {
		t.Errorf("a batch with one schema: %v after %d checks", r, checker.calls)
	}
	if n := testing.AllocsPerRun(10, func() { pr.Prepare(&p, 0, data, NoFrame) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
	checker.calls = 0
	_, r := pr.Prepare(&p, 0, batchWithID(2), NoFrame)
	if r == nil || r.Code != errcode.InvalidRecord || !r.UnknownSchema || checker.calls != maxRecordErrors {
		t.Errorf("a batch with an unknown schema: %v after %d checks", r, checker.calls)
	}
	if _, r := Prepare(&p, 0, nil, data, NoFrame); r == nil {
		t.Error("a broker without a checker accepted the batch")
	}
}

func BenchmarkSchemaCheck(b *testing.B) {
	for strategy, name := range []string{NotValidated: "off", TopicName: "id"} {
		b.Run(name, func(b *testing.B) {
			p, pr, data := DefaultPolicy(), Preparer{Schemas: new(parityChecker)}, batchWithID(1)
			p.Schemas.Value = SubjectStrategy(strategy)
			for b.Loop() {
				if _, r := pr.Prepare(&p, 0, data, NoFrame); r != nil {
					b.Fatal(r)
				}
			}
		})
	}
}
