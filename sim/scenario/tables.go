package scenario

import (
	"cmp"
	"fmt"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/core/contract"
)

// A swarm run draws its settings from the broker's configuration tables, so a new property is varied without a change
// to the simulator.

// ConfigChange is a property that a simulated operator sets on a topic or a group during the faults.
type ConfigChange struct {
	Group bool
	Name  string // of the topic or the group
	contract.KeyValue
}

// notDrawn lists the properties that are not drawn from the tables, by reason. * is a wildcard.
var notDrawn = [...]struct{ reason, patterns string }{
	{"the simulator sets them from the layout of the cluster",
		`node.id broker.id process.roles listeners controller.listener.names controller.quorum.voters machine.name
		controller.quorum.bootstrap.servers broker.rack log.dir log.dirs`},
	{"only code that the simulator does not run reads them",
		`ssl.* sasl.* connection.* connections.* max.connection* queued.max.request.bytes socket.*.bytes admin.listener
		cluster.* advertised.listeners listener.security.protocol.map inter.broker.listener.name config.providers
		security.inter.broker.protocol tier.encryption.key.file authorizer.groups.claim.* http.proxy.*
		authorizer.groups.certificate.attribute schema.registry.* client.telemetry.* telemetry.max.bytes
		log.write.behind.enable log.dirs.ignore.case confluent.* schema.validation.payload self.healing.*
		odradek.writes.paused.until`},
	{"a feature or the cluster's generator draws them, because the workloads and oracles depend on the value",
		`authorizer.* super.users auto.create.topics.enable controller.quorum.auto.join.enable internal.* backup.*
		tier.url remote.log.storage.system.enable remote.storage.enable remote.log.copy.disable mirror.sources.dir
		remote.log.delete.on.disable *.throttled.rate *.throttled.replicas replica.alter.log.dirs.* *retention.ms
		replica.selector.class *retention.bytes offsets.retention.minutes *flush.messages log.flush.interval.messages
		*min.insync.replicas *.expiration.ms transaction.partition.verification.enable *cleanup.policy log.scrub.days
		*unclean.leader.election.enable *message.timestamp.type *compression.type *remote.copy.lag.* *.min.isr
		*.replication.factor log.deletion.paused errors.deadletterqueue.* share.* odradek.share.* streams.*
		broker.demoted topic.policy.* iceberg.* odradek.iceberg.* num.replica.fetchers
		group.consumer.migration.policy`},
	{"they are synonyms of properties that are drawn", `log.*.hours log.retention.minutes log.flush.scheduler.*`},
	{"gap: the workloads or the oracles do not support another value",
		`allow.everyone.if.no.acl.found delete.topic.enable group.coordinator.rebalance.protocols log.cleaner.enable
		metadata.log.dir cordoned.log.dirs quota.window.size.seconds
		*message.timestamp.*.max.ms *min.compaction.lag.ms group.consumer.assignors delegation.token.*secret.key
		group.streams.rack.aware.assignment.tags group.streams.max.size group.share.min.*
		group.share.max.share.sessions replica.fetch.min.bytes transaction.abort.timed.out.*`},
}

// whyNotDrawn returns the reason why a property is not drawn from its table, or "".
func whyNotDrawn(k *config.Key) string {
	if k.Fixed != "" {
		return "Odradek accepts only the default"
	}
	for _, row := range notDrawn {
		for pattern := range strings.FieldsSeq(row.patterns) {
			if matches, _ := path.Match(pattern, k.Name); matches { // the patterns are well-formed
				return row.reason
			}
		}
	}
	return ""
}

// drawValue returns a valid value of a property that has an effect in a small run. It returns "" for free text.
func drawValue(rng *prng.Source, k *config.Key) string {
	switch {
	case k.Type == config.Bool:
		return Pick(rng, "false", "true")
	case len(k.Valid) > 0:
		return Pick(rng, k.Valid...)
	case k.Type == config.Double:
		return Pick(rng, "0.01", "0.3")
	case k.Type != config.Int && k.Type != config.Long && k.Type != config.Short && k.Type != config.Number:
		return ""
	}
	// The least values still let a healthy cluster make progress.
	least, most := int64(1), int64(8)
	switch name := k.Name; {
	case strings.HasSuffix(name, ".level"):
		least, most = max(k.Min, -5), min(k.Max, 9)
	case strings.Contains(name, ".max.") && strings.HasSuffix(name, "timeout.ms"): // an upper bound for clients
		least, most = 60_000, 100_000
	case strings.HasSuffix(name, "timeout.ms"), strings.HasSuffix(name, "timeout.max.ms"):
		least, most = 1000, 5000
	case strings.HasSuffix(name, ".ms"):
		least, most = 100, 2000
	case strings.HasSuffix(name, ".per.second"), strings.Contains(name, "message"):
		least, most = 20_000, 1_000_000
	case strings.Contains(name, ".bytes"), strings.HasSuffix(name, "buffer.size"):
		least, most = 200, 5000
	}
	value := least + int64(rng.N(uint64(most-least+1)))
	return strconv.FormatInt(min(max(Pick(rng, least, value), k.Min), cmp.Or(k.Max, math.MaxInt64)), 10)
}

// seededKeys omits some properties that are not drawn. Every property in a table consumes random numbers even if it is
// never set, so including them would change the runs of the planted bugs' recorded seeds.
func seededKeys(table []config.Key) []config.Key {
	return slices.DeleteFunc(slices.Clone(table), func(k config.Key) bool {
		return config.IcebergKey(k.Name) || k.Name == fetchersKey || k.Name == config.TimeoutCheckKey
	})
}

// generateTableSettings sets a random subset of the broker properties that the run's features have left alone. It
// skips a value that conflicts with another property.
func generateTableSettings(rng *prng.Source, o *Options) {
	o.Node = lastValues(o.Node)
	var entries []config.Entry
	for _, s := range o.Node {
		entries = append(entries, config.Entry(s))
	}
	oneIn := Pick(rng, 6, 12, 40)
	keys := seededKeys(config.NodeKeys)
	for i := range keys {
		k := &keys[i]
		if rng.IntN(oneIn) > 0 || o.has(k.Name) || whyNotDrawn(k) != "" {
			continue
		}
		more := append(slices.Clip(entries), config.Entry{Key: k.Name, Value: drawValue(rng, k)})
		if _, err := config.ParseNode(more); err == nil && more[len(entries)].Value != "" {
			o.set(k.Name, more[len(entries)].Value)
			entries = more
		}
	}
}

// addConfigChanges draws the properties that an operator sets on the clients' topics and consumer groups.
func addConfigChanges(rng *prng.Source, o *Options) {
	for count := Between(rng, 3, 12); len(o.Changes) < count; {
		c, table := ConfigChange{Name: Pick(rng, o.Topics...).Name}, seededKeys(config.TopicKeys)
		if teams := len(o.Groups.Teams); teams > 0 && rng.IntN(3) == 0 {
			c, table = ConfigChange{Group: true, Name: fmt.Sprint("crew", rng.IntN(teams))}, config.GroupKeys()
		}
		k := &table[rng.IntN(len(table))]
		if c.Key, c.Value = k.Name, drawValue(rng, k); c.Value != "" && whyNotDrawn(k) == "" {
			o.Changes = append(o.Changes, c)
		}
	}
	for range Between(rng, 0, 6) {
		t := Pick(rng, o.Topics...)
		minInsync := contract.KeyValue{Key: minInsyncKey, Value: strconv.Itoa(Between(rng, 1, max(t.Replicas, 1)))}
		timestamps := contract.KeyValue{Key: timestampTypeKey, Value: Pick(rng, "CreateTime", "LogAppendTime")}
		c := ConfigChange{Name: t.Name, KeyValue: Pick(rng, minInsync, minInsync, timestamps)}
		o.Changes = slices.Insert(o.Changes, rng.IntN(len(o.Changes)), c)
	}
}

// The topic properties that change during a run although guarantees depend on them.
const (
	minInsyncKey     = "min.insync.replicas"
	timestampTypeKey = "message.timestamp.type"
)

// leastMinInsync returns the lowest min.insync.replicas that a topic has during the run. A leader learns of a change
// later than the oracles do, so only this value is guaranteed throughout.
func (o *Options) leastMinInsync(t *TopicOptions) int {
	least := t.MinInsync
	for _, c := range o.Changes {
		if value, _ := strconv.Atoi(c.Value); c.Name == t.Name && c.Key == minInsyncKey {
			least = min(least, value)
		}
	}
	return least
}

// UsesAppendTime reports whether the broker sets the timestamps of a topic at any time of the run.
func (o *Options) UsesAppendTime(t *TopicOptions) bool {
	return t.AppendTime || slices.Contains(o.Changes,
		ConfigChange{Name: t.Name, KeyValue: contract.KeyValue{Key: timestampTypeKey, Value: "LogAppendTime"}})
}
