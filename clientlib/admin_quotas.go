package clientlib

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// QuotaEntity is whom quotas are for: a user, a client id, both, or an address. Its keys are user,
// client-id and ip; the empty name is the default, which holds for each name that has none of its own.
type QuotaEntity map[string]string

// String returns an entity as user=alice,client-id=<default>.
func (e QuotaEntity) String() string {
	var parts []string
	for _, kind := range slices.Backward(slices.Sorted(maps.Keys(e))) {
		parts = append(parts, kind+"="+cmp.Or(e[kind], "<default>"))
	}
	return strings.Join(parts, ",")
}

// Quota are the quotas of an entity, by Kafka's keys: producer_byte_rate, consumer_byte_rate,
// request_percentage, controller_mutation_rate and connection_creation_rate.
type Quota struct {
	Entity QuotaEntity
	Values map[string]float64
}

// Quotas lists the quotas of the entities that have all parts of one; of all, if it has none.
func (a *Admin) Quotas(ctx context.Context, with QuotaEntity) ([]Quota, error) {
	req := kmsg.NewPtrDescribeClientQuotasRequest()
	for _, kind := range slices.Sorted(maps.Keys(with)) {
		c := kmsg.DescribeClientQuotasRequestComponent{EntityType: kind, Match: with.name(kind)}
		if c.Match == nil {
			c.MatchType = kmsg.QuotasMatchTypeDefault
		}
		req.Components = append(req.Components, c)
	}
	resp, broker, err := ask[*kmsg.DescribeClientQuotasResponse](ctx, a, req, proto.Any(), nil)
	if err == nil {
		err = refusal("DescribeClientQuotas", "", -1, broker, resp.ErrorCode, resp.ErrorMessage)
	}
	if err != nil {
		return nil, err
	}
	var out []Quota
	for _, entry := range resp.Entries {
		q := Quota{QuotaEntity{}, map[string]float64{}}
		for _, e := range entry.Entity {
			if q.Entity[e.Type] = ""; e.Name != nil {
				q.Entity[e.Type] = *e.Name
			}
		}
		for _, v := range entry.Values {
			q.Values[v.Key] = v.Value
		}
		out = append(out, q)
	}
	slices.SortFunc(out, func(a, b Quota) int { return cmp.Compare(a.Entity.String(), b.Entity.String()) })
	return out, nil
}

// name returns a part's name as requests have it.
func (e QuotaEntity) name(kind string) *string {
	if e[kind] == "" {
		return nil
	}
	return kmsg.StringPtr(e[kind])
}

// AlterQuotas sets some quotas of an entity and removes others. Those that are not named stay.
func (a *Admin) AlterQuotas(ctx context.Context, of QuotaEntity, set map[string]float64, remove ...string) error {
	var entry kmsg.AlterClientQuotasRequestEntry
	for _, kind := range slices.Sorted(maps.Keys(of)) {
		entry.Entity = append(entry.Entity, kmsg.AlterClientQuotasRequestEntryEntity{Type: kind, Name: of.name(kind)})
	}
	for _, key := range slices.Sorted(maps.Keys(set)) {
		entry.Ops = append(entry.Ops, kmsg.AlterClientQuotasRequestEntryOp{Key: key, Value: set[key]})
	}
	for _, key := range remove {
		entry.Ops = append(entry.Ops, kmsg.AlterClientQuotasRequestEntryOp{Key: key, Remove: true})
	}
	req := kmsg.NewPtrAlterClientQuotasRequest()
	req.Entries = append(req.Entries, entry)
	resp, broker, err := ask(ctx, a, req, proto.Controller(), func(r *kmsg.AlterClientQuotasResponse) errcode.Code {
		return anyMoved(len(r.Entries), func(i int) int16 { return r.Entries[i].ErrorCode })
	})
	for i := 0; err == nil && i < len(resp.Entries); i++ {
		err = refusal("AlterClientQuotas", "", -1, broker, resp.Entries[i].ErrorCode, resp.Entries[i].ErrorMessage)
	}
	return err
}
