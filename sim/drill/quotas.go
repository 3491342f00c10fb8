package drill

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/quota"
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

// checkQuota sets very low quotas for another client, and for another user with the drill's client ID. It verifies that
// they do not throttle the drill.
func checkQuota(d *Drill) {
	other, own := d.newName(), clientID
	const one = 1023 << 52 // the bits of 1.0
	tight := []kmsg.AlterClientQuotasRequestEntryOp{{Key: quota.Keys[quota.Produce], Value: math.Float64frombits(one)},
		{Key: quota.Keys[quota.Fetch], Value: math.Float64frombits(one)}}
	client := []image.QuotaEntity{{Type: quota.ClientID, Name: &other}}
	d.do(step{to: d.anyBroker, req: quotaRequest(client, tight...)})
	d.do(step{to: d.anyBroker, req: quotaRequest([]image.QuotaEntity{{Type: quota.User, Name: &other},
		{Type: quota.ClientID, Name: &own}}, tight...)})
	d.expectError("a quota of zero", errcode.InvalidRequest, d.anyBroker,
		quotaRequest(client, kmsg.AlterClientQuotasRequestEntryOp{Key: tight[0].Key}))
	d.awaitMetadata()
	described := call[*kmsg.DescribeClientQuotasResponse](d, d.anyBroker, &kmsg.DescribeClientQuotasRequest{
		Components: []kmsg.DescribeClientQuotasRequestComponent{{EntityType: quota.ClientID, Match: &other}}})
	d.expectEqual("entities in DescribeClientQuotas", len(described.Entries), 1)
	d.expectEqual("values in DescribeClientQuotas", len(described.Entries[0].Values), len(tight))
	d.awaitStable()
	checkRecords(d)
}
