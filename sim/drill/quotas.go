package drill

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
)

func quotaRequest(entity []image.QuotaEntity, ops ...kmsg.AlterClientQuotasRequestEntryOp) kmsg.Request {
	entry := kmsg.AlterClientQuotasRequestEntry{Ops: ops}
	for _, e := range entity {
		entry.Entity = append(entry.Entity, kmsg.AlterClientQuotasRequestEntryEntity{Type: e.Type, Name: e.Name})
	}
	return &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{entry}}
}

// removeDefaultQuotas removes the quotas that the run has left and that apply to the drill.
func (d *Drill) removeDefaultQuotas() {
	d.stableAt = d.w.Now + d.electionBound() // allow time for the effects of the run's last fault to end
	for q := range d.image().Quotas() {
		if slices.ContainsFunc(q.Entity, func(e image.QuotaEntity) bool { return e.Name != nil }) {
			continue
		}
		var ops []kmsg.AlterClientQuotasRequestEntryOp
		for _, v := range q.Values {
			ops = append(ops, kmsg.AlterClientQuotasRequestEntryOp{Key: v.Key, Remove: true})
		}
		d.do(step{to: d.anyBroker, req: quotaRequest(q.Entity, ops...)})
	}
	d.awaitMetadata()
}
