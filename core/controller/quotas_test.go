package controller

import (
	"math"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// quotaOf makes a request of an entity such as "user=a client-id", where no name is the default.
func quotaOf(entity string, ops ...kmsg.AlterClientQuotasRequestEntryOp) *kmsg.AlterClientQuotasRequest {
	e := kmsg.AlterClientQuotasRequestEntry{Ops: ops}
	for part := range strings.FieldsSeq(entity) {
		kind, name, named := strings.Cut(part, "=")
		e.Entity = append(e.Entity, kmsg.AlterClientQuotasRequestEntryEntity{Type: kind})
		if named {
			e.Entity[len(e.Entity)-1].Name = &name
		}
	}
	return &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{e}}
}

func TestAlterClientQuotas(t *testing.T) {
	type op = kmsg.AlterClientQuotasRequestEntryOp
	bytes := func(n float64) op { return op{Key: "producer_byte_rate", Value: n} }
	s, img := state(t), brokers(t, 1)
	for _, c := range []struct {
		req     *kmsg.AlterClientQuotasRequest
		records int
		refused string
	}{
		{req: quotaOf("user=a client-id", bytes(10), op{Key: "request_percentage", Value: 0.5}), records: 2},
		{req: quotaOf("client-id user=a", bytes(10))},
		{req: quotaOf("client-id user=a", bytes(11)), records: 1},
		{req: quotaOf("user=a", op{Key: "producer_byte_rate", Remove: true})},
		{req: quotaOf("user=a client-id", op{Key: "producer_byte_rate", Remove: true}), records: 1},
		{req: quotaOf("ip=::1", op{Key: "connection_creation_rate", Value: 5}), records: 1},
		{req: quotaOf("", bytes(1)), refused: "empty"},
		{req: quotaOf("user=a user=b", bytes(1)), refused: "duplicate"},
		{req: quotaOf("team=a", bytes(1)), refused: "Unhandled"},
		{req: quotaOf("user=", bytes(1)), refused: "Empty user"},
		{req: quotaOf("ip user", bytes(1)), refused: "combined"},
		{req: quotaOf("ip=a b", bytes(1)), refused: "Unhandled"},
		{req: quotaOf("ip=nowhere"), refused: "not a valid IP"},
		{req: quotaOf("ip", bytes(1)), refused: "configuration key"},
		{req: quotaOf("ip", op{Key: "connection_creation_rate", Value: 1 << 31}), refused: "INT"},
		{req: quotaOf("user", bytes(0)), refused: "greater than 0"},
		{req: quotaOf("user", bytes(math.NaN())), refused: "greater than 0"},
		{req: quotaOf("user", bytes(math.Inf(1))), refused: "LONG"},
		{req: quotaOf("user", bytes(1.5)), refused: "fractional"},
		{req: quotaOf("user", bytes(1), bytes(2)), refused: "Duplicate"},
	} {
		records, resp := s.AlterClientQuotas(img, c.req)
		e := resp.Entries[0]
		if len(records) != c.records || (e.ErrorCode == 0) != (c.refused == "") || c.refused != "" &&
			(errcode.Code(e.ErrorCode) != errcode.InvalidRequest || !strings.Contains(*e.ErrorMessage, c.refused)) {
			t.Fatalf("%+v: %d records, %+v", c.req.Entries, len(records), e)
		}
		if len(records) > 0 {
			img = replay(t, img, records)
		}
	}
	req := quotaOf("user=b", bytes(1))
	req.ValidateOnly = true
	if records, _ := s.AlterClientQuotas(img, req); len(records) > 0 {
		t.Errorf("what is only to be checked makes %v", records)
	}
}
