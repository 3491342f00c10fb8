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

// QuotaEntity identifies the subject of a quota: a user, a client ID, both, or an IP address. Its keys are user,
// client-id and ip. An empty name selects the default quota, which applies to every name without its own quota.
type QuotaEntity map[string]string

// String formats the entity like user=alice,client-id=<default>.
func (e QuotaEntity) String() string {
	var parts []string
	for _, kind := range slices.Backward(slices.Sorted(maps.Keys(e))) {
		parts = append(parts, kind+"="+cmp.Or(e[kind], "<default>"))
	}
	return strings.Join(parts, ",")
}

// Quota holds the quotas of one entity under Kafka's keys: producer_byte_rate, consumer_byte_rate, request_percentage,
// controller_mutation_rate and connection_creation_rate.
type Quota struct {
	Entity QuotaEntity
	Values map[string]float64
}

// Quotas lists the quotas of the entities that match every component of with. An empty filter matches all entities.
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

// name returns the name of a component in its wire form, where nil means the default.
func (e QuotaEntity) name(kind string) *string {
	if e[kind] == "" {
		return nil
	}
	return kmsg.StringPtr(e[kind])
}

// AlterQuotas sets and removes quotas of an entity. Its other quotas are unchanged.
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
