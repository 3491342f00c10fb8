package core

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/request"
	"odradek/core/security/quota"
)

// mutations enforces controller_mutation_rate. It runs on the active controller, because a client can send its requests
// to any broker.
type mutations struct {
	meter quota.Meter
	table *quota.Table
	of    *image.Image // the metadata image from which table was built
}

// rejectsSince holds the first request versions that support THROTTLING_QUOTA_EXCEEDED. Older requests are executed,
// and the client is throttled afterwards.
var rejectsSince = map[api.Key]int16{api.CreateTopics: 6, api.DeleteTopics: 5, api.CreatePartitions: 3}

// decide runs a controller operation, subject to the client's mutation quota and to the size limit of a change.
func (c *Core) decide(o *controller.Operation, r *contract.Request) ([]image.Record, kmsg.Response) {
	s, m := c.controller(), &c.ctl.mutations
	s.Asker = r.Subject
	since, mutates := rejectsSince[r.Key]
	if mutates && (m.of == nil || !m.of.SameQuotas(c.Committed)) {
		m.table, m.of = quota.NewTable(c.Committed, c.Config.QuotaWindowMs, c.Config.MutationBurstMs), c.Committed
	}
	var throttleMs int32
	if who := (quota.Who{User: r.Principal.Name, ClientID: r.ClientID}); mutates && who.User != "" &&
		(c.lifecycle.FromClient(r) || r.Enveloped) {
		s.Mutations = func(partitions int) bool {
			if r.Version < since {
				throttleMs = m.meter.Charge(m.table, quota.Mutation, who, int64(partitions)*1000, c.NowMs())
				return true
			}
			wait, ok := m.meter.Admit(m.table, quota.Mutation, who, int64(partitions)*1000, c.NowMs())
			if !ok { // as in Kafka, only a rejection has a throttle time
				throttleMs = wait
			}
			return ok
		}
	}
	records, response := o.Decide(s, c.metadata.Working(), r.Body)
	c.noteStale(&s.Stale)
	if err := c.metadata.CheckSize(records); err != nil {
		message := err.Error()
		records, response = nil, request.ErrorResponse(r.Body, errcode.PolicyViolation, &message)
	}
	if throttleMs > 0 {
		response.(kmsg.SetThrottleResponse).SetThrottle(throttleMs)
	}
	return records, response
}
