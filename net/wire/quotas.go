package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/security/quota"
)

// Quotas are enforced in the connection layer, because many requests never reach the core. The response is sent
// immediately with the throttle time, and the connection is not read for that long (KIP-219).

// Meter tracks the usage of all connections of a node. It wraps a quota.Meter and supplies the time.
type Meter interface {
	Charge(t *quota.Table, kind quota.Kind, who quota.Who, amount int64) (throttleMs int32)
	Told(t *quota.Table, kind quota.Kind, who quota.Who, throttleMs int32)
}

// Limit loads the quotas of the metadata image into env. It reuses the table of the previous Env if the quotas have not
// changed.
func (env *Env) Limit(cfg *config.Node, meter Meter, before *Env) {
	if env.Meter = meter; before != nil && before.Meter != nil && before.Image.SameQuotas(env.Image) {
		env.Quotas = before.Quotas
		return
	}
	env.Quotas = quota.NewTable(env.Image, cfg.QuotaWindowMs, cfg.MutationBurstMs)
}

// Metered returns the client to charge for a request, and whether quotas apply. Requests between nodes are never
// throttled.
func Metered(r *contract.Request) (who quota.Who, ok bool) {
	return quota.Who{User: r.Principal.Name, ClientID: r.ClientID}, !r.FromNode
}

// quotaCharge holds the information that is needed to charge a request to a quota when its response is sent.
type quotaCharge struct {
	table *quota.Table
	meter Meter
	who   quota.Who
	bytes int64 // size of the request
}

// meter prepares the charge for a request, and limits the size of a fetch to the client's quota.
func (c *Conn) meter(env *Env, f Frame, v *Verdict) {
	if v.Request == nil {
		return
	}
	who, ok := Metered(v.Request)
	if !ok || c.isTableWriter(env, v.Request) {
		return
	}
	v.slot.bill = quotaCharge{env.Quotas, env.Meter, who, int64(len(f.Data)) + 4}
	if fetch := v.Request.Fetch; fetch != nil {
		fetch.MaxBytes = env.Quotas.FetchBytes(who, fetch.MaxBytes)
	}
	if fetch, ok := v.Request.Body.(*kmsg.ShareFetchRequest); ok {
		fetch.MaxBytes = env.Quotas.FetchBytes(who, fetch.MaxBytes)
	}
}

// charge charges a completed request and returns the throttle time, which is the maximum over all applicable quotas.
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
		// The controller has already charged it.
		if throttleMs, _ = r.Body.(kmsg.ThrottleResponse).Throttle(); throttleMs > 0 {
			b.meter.Told(b.table, quota.Mutation, b.who, throttleMs)
		}
	}
	if b.table.Has(quota.Request) && !s.silent { // as in Kafka, only the byte quota throttles acks=0
		throttleMs = max(throttleMs, b.meter.Charge(b.table, quota.Request, b.who, 0))
	}
	return throttleMs
}

// fetchedBytes estimates the size of a fetch response.
func fetchedBytes(r *api.FetchResponse) int64 {
	const head, partition = 20, 40
	sum := int64(head)
	for i := range r.Partitions {
		sum += partition + r.Partitions[i].Size()
	}
	return sum
}
