package controller

import (
	"math"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// quotaOf builds a request for an entity such as "user=a client-id". A type without a name selects the default entity.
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
		wantErr string
	}{
		{req: quotaOf("user=a client-id", bytes(10), op{Key: "request_percentage", Value: 0.5}), records: 2},
		{req: quotaOf("client-id user=a", bytes(10))},
		{req: quotaOf("client-id user=a", bytes(11)), records: 1},
		{req: quotaOf("user=a", op{Key: "producer_byte_rate", Remove: true})},
		{req: quotaOf("user=a client-id", op{Key: "producer_byte_rate", Remove: true}), records: 1},
		{req: quotaOf("ip=::1", op{Key: "connection_creation_rate", Value: 5}), records: 1},
		{req: quotaOf("", bytes(1)), wantErr: "empty"},
		{req: quotaOf("user=a user=b", bytes(1)), wantErr: "duplicate"},
		{req: quotaOf("team=a", bytes(1)), wantErr: "Unhandled"},
		{req: quotaOf("user=", bytes(1)), wantErr: "Empty user"},
		{req: quotaOf("ip user", bytes(1)), wantErr: "combined"},
		{req: quotaOf("ip=a b", bytes(1)), wantErr: "Unhandled"},
		{req: quotaOf("ip=nowhere"), wantErr: "not a valid IP"},
		{req: quotaOf("ip", bytes(1)), wantErr: "configuration key"},
		{req: quotaOf("ip", op{Key: "connection_creation_rate", Value: 1 << 31}), wantErr: "INT"},
		{req: quotaOf("user", bytes(0)), wantErr: "greater than 0"},
		{req: quotaOf("user", bytes(math.NaN())), wantErr: "greater than 0"},
		{req: quotaOf("user", bytes(math.Inf(1))), wantErr: "LONG"},
		{req: quotaOf("user", bytes(1.5)), wantErr: "fractional"},
		{req: quotaOf("user", bytes(1), bytes(2)), wantErr: "Duplicate"},
	} {
		records, resp := s.AlterClientQuotas(img, c.req)
		e := resp.Entries[0]
		if len(records) != c.records || (e.ErrorCode == 0) != (c.wantErr == "") || c.wantErr != "" &&
			(errcode.Code(e.ErrorCode) != errcode.InvalidRequest || !strings.Contains(*e.ErrorMessage, c.wantErr)) {
			t.Fatalf("%+v: %d records, %+v", c.req.Entries, len(records), e)
		}
		if len(records) > 0 {
			img = replay(t, img, records)
		}
	}
	req := quotaOf("user=b", bytes(1))
	req.ValidateOnly = true
	if records, _ := s.AlterClientQuotas(img, req); len(records) > 0 {
		t.Errorf("a validate-only request wrote %v", records)
	}
}
