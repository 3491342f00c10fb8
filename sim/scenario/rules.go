package scenario

import (
	"strconv"

	"odradek/sim/oracle"
)

// Rules returns the information about the scenario and its topics that the oracles need.
func (o *Options) Rules() oracle.Rules {
	r := oracle.Rules{Eligible: o.Eligible, Deletes: o.Deletes, Fill: o.Fill,
		Moves: o.Moves.Every > 0 || o.Tier.Moves || o.Healing.Delay > 0}
	r.Forgets = o.Hardships.Forgets || o.Tier.ClockJumps
	for _, setting := range o.Node {
		if setting.Key == "producer.id.expiration.ms" || setting.Key == "producer.id.min.retention.ms" {
			r.ExpiryMs, _ = strconv.ParseInt(setting.Value, 10, 64) // generated values are always numeric
		}
	}
	for i := range o.Topics {
		t := &o.Topics[i]
		r.Topics = append(r.Topics, oracle.Topic{Name: t.Name, Durable: t.Durable(), Partitions: t.Partitions,
			AppendTime: o.UsesAppendTime(t), MinInsync: o.leastMinInsync(t), Replicas: t.Replicas})
	}
	return r
}
