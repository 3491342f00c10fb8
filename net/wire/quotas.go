package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/quota"
)

// Quotas are counted here, since many requests never come to the core. An answer leaves at once,
// with the time that its client is to wait, and the connection is not read for so long (KIP-219).

// Meter counts for all connections of a node: a quota.Meter, with the time.
type Meter interface {
	Charge(t *quota.Table, kind quota.Kind, who quota.Who, amount int64) (throttleMs int32)
	Told(t *quota.Table, kind quota.Kind, who quota.Who, throttleMs int32)
}

// Limit has env count by the quotas of its image. Those of the env before are taken over while they
// are the same.
func (env *Env) Limit(cfg *config.Node, meter Meter, before *Env) {
	if env.Meter = meter; before != nil && before.Meter != nil && before.Image.SameQuotas(env.Image) {
		env.Quotas = before.Quotas
		return
	}
	env.Quotas = quota.NewTable(env.Image, cfg.QuotaWindowMs, cfg.MutationBurstMs)
}

// Metered reports whether quotas hold for a request, and whose. What nodes ask of one another is
// never held up.
func Metered(r *contract.Request) (who quota.Who, ok bool) {
	return quota.Who{User: r.Principal.Name, ClientID: r.ClientID}, !r.FromNode
}

// bill is what is counted when a request is answered.
type bill struct {
	table *quota.Table
	meter Meter
	who   quota.Who
	bytes int64 // of the request
}

// meter has a request counted, and a fetch ask for no more than its quota allows at once.
func (c *Conn) meter(env *Env, f Frame, v *Verdict) {
	if v.Request == nil {
		return
	}
	who, ok := Metered(v.Request)
	if !ok {
		return
	}
	v.slot.bill = bill{env.Quotas, env.Meter, who, int64(len(f.Data)) + 4}
	if fetch := v.Request.Fetch; fetch != nil {
		fetch.MaxBytes = env.Quotas.FetchBytes(who, fetch.MaxBytes)
	}
	if fetch, ok := v.Request.Body.(*kmsg.ShareFetchRequest); ok {
		fetch.MaxBytes = env.Quotas.FetchBytes(who, fetch.MaxBytes)
	}
}

// charge counts a request that is answered, and returns how long its client is to wait: the longest
// of the times that its quotas ask for.
func (s *slot) charge() (throttleMs int32) {
	b, r := &s.bill, &s.reply
	switch {
	case s.key == api.Produce && b.table.Has(quota.Produce):
		throttleMs = b.meter.Charge(b.table, quota.Produce, b.who, b.bytes)
	case r.Fetch != nil && b.table.Has(quota.Fetch):
		throttleMs = b.meter.Charge(b.table, quota.Fetch, b.who, fetchedBytes(r.Fetch))
	case s.key == api.ShareFetch && b.table.Has(quota.Fetch):
		throttleMs = b.meter.Charge(b.table, quota.Fetch, b.who, shareFetchedBytes(r))
	case s.key == api.CreateTopics || s.key == api.DeleteTopics || s.key == api.CreatePartitions:
		if throttleMs, _ = r.Body.(kmsg.ThrottleResponse).Throttle(); throttleMs > 0 { // the controller has counted
			b.meter.Told(b.table, quota.Mutation, b.who, throttleMs)
		}
	}
	if b.table.Has(quota.Request) && !s.silent { // as in Kafka: who hears nothing waits for its bytes alone
		throttleMs = max(throttleMs, b.meter.Charge(b.table, quota.Request, b.who, 0))
	}
	return throttleMs
}

// fetchedBytes is about the size of an answer.
func fetchedBytes(r *api.FetchResponse) int64 {
	const head, partition = 20, 40
	sum := int64(head)
	for i := range r.Partitions {
		sum += partition + r.Partitions[i].Size()
	}
	return sum
}
