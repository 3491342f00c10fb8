package config

import (
	"cmp"
	"math"
	"slices"
)

// liveKeys lists the properties that can change while a node runs. See Live.
var liveKeys = [...]string{
	"log.cleaner.backoff.ms", "log.cleaner.dedupe.buffer.size", "log.cleaner.io.max.bytes.per.second",
	"max.connection.creation.rate", "max.connections", "max.connections.per.ip", "producer.id.expiration.ms",
	CordonedLogDirs, LeaderThrottledRate, FollowerThrottledRate, AlterLogDirsRate,
	"group.share.assignment.interval.ms", "errors.deadletterqueue.auto.create.topics.enable",
	"errors.deadletterqueue.topic.name.prefix", PerIPOverrides, verificationKey, consumerAssignKey,
	"group.streams.assignment.interval.ms",
	tierFetchWaitKey, tierListKey, tierReadersKey, tierCopyRateKey, tierFetchRateKey, tierFollowKey,
	RegistryAssignedKey, RegistryRestoredKey, DeletionPausedKey,
	DemotedKey, DemotionEnableKey, DemotionSlowKey, HealingDelayKey, HealingGoalsKey,
	HealingExcludedBrokersKey, HealingExcludedTopicsKey, HealingModeKey, HealingOverridesKey,
	PolicyExemptKey, PolicyNameKey, PolicyProtectedKey, PolicyRulesKey, replicaFetchersKey,
	offsetsRetentionKey, txnExpirationKey, backupRetentionKey,
}

// DeletionPausedKey is the property that sets Live.DeletionPaused.
const DeletionPausedKey = "log.deletion.paused"

// PerIPOverrides is the property that sets Node.PerIP.
const PerIPOverrides = "max.connections.per.ip.overrides"

const (
	verificationKey   = "transaction.partition.verification.enable"
	consumerAssignKey = "group.consumer.assignment.interval.ms"

	replicaFetchersKey = "num.replica.fetchers"
)

// ineffectiveKeys lists Kafka's dynamic properties that have no effect here. None of them is security-related.
var ineffectiveKeys = [...]string{
	"background.threads", "num.io.threads", "num.network.threads", "num.recovery.threads.per.data.dir",
	"log.cleaner.io.buffer.load.factor", "log.cleaner.io.buffer.size", "log.cleaner.threads",
	"group.coordinator.cached.buffer.max.bytes", "share.coordinator.cached.buffer.max.bytes",
	"group.consumer.assignor.offload.enable", "group.share.assignor.offload.enable",
	"group.streams.assignor.offload.enable", "metric.reporters",
	"sasl.kerberos.kinit.cmd", "sasl.kerberos.min.time.before.relogin", "sasl.kerberos.ticket.renew.jitter",
	"sasl.kerberos.ticket.renew.window.factor", "sasl.login.refresh.buffer.seconds",
	"sasl.login.refresh.min.period.seconds", "sasl.login.refresh.window.factor", "sasl.login.refresh.window.jitter",
	"remote.log.index.file.cache.total.size.bytes", "remote.log.manager.copier.thread.pool.size",
	"remote.log.manager.expiration.thread.pool.size", "remote.log.manager.follower.thread.pool.size",
}

// Live holds the dynamic broker settings other than topic defaults.
type Live struct {
	Moves
	Availability
	Cleaner              Cleaner
	MaxConnections       int
	MaxConnectionsPerIP  int
	ConnectionRate       int // max.connection.creation.rate
	ProducerExpirationMs int64
	ShareAssignMs        int32 // group.share.assignment.interval.ms
	StreamsAssignMs      int32 // group.streams.assignment.interval.ms
	DeadLetterPrefix     string
	DeadLetterAutoCreate bool
	DeletionPaused       bool // see env.Env.DeletionsPaused
	ReplicaFetchers      int  // num.replica.fetchers
}

func readLive(v *values) Live {
	return Live{
		Moves: readMoves(v), Availability: readAvailability(v),
		Cleaner: Cleaner{Enabled: v.flag("log.cleaner.enable"), BackoffMs: max(v.long("log.cleaner.backoff.ms"), 1),
			MapBytes: v.long("log.cleaner.dedupe.buffer.size"),
			Rate:     max(v.decimal("log.cleaner.io.max.bytes.per.second", 0), 1)},
		MaxConnections:       int(v.long("max.connections")),
		MaxConnectionsPerIP:  int(v.long("max.connections.per.ip")),
		ConnectionRate:       int(v.long("max.connection.creation.rate")),
		ProducerExpirationMs: v.long("producer.id.expiration.ms"),
		ShareAssignMs:        int32(v.long("group.share.assignment.interval.ms")),
		StreamsAssignMs:      int32(v.long("group.streams.assignment.interval.ms")),
		DeadLetterPrefix:     v.text("errors.deadletterqueue.topic.name.prefix"),
		DeadLetterAutoCreate: v.flag("errors.deadletterqueue.auto.create.topics.enable"),
		DeletionPaused:       v.flag(DeletionPausedKey),
		ReplicaFetchers:      int(v.long(replicaFetchersKey)),
	}
}

// reloadLive recomputes Live from the current dynamic configuration.
func (n *Node) reloadLive() {
	n.Live = n.ownLive
	if !slices.ContainsFunc(liveKeys[:], n.dynamic.names) {
		return
	}
	v := n.liveValues()
	n.Live = readLive(&v)
}

// reloadOtherSettings updates the dynamic settings that are not part of Live. previous is the dynamic configuration
// before the change.
func (n *Node) reloadOtherSettings(previous *dynamic) {
	others := append([]string{PerIPOverrides, verificationKey, consumerAssignKey, offsetsRetentionKey,
		txnExpirationKey}, tierLiveKeys...)
	if slices.ContainsFunc(others, n.dynamic.names) || slices.ContainsFunc(others, previous.names) {
		v := n.liveValues()
		n.Tier.readLive(&v)
		n.VerifiesTransactions = v.flag(verificationKey)
		n.Groups.ConsumerAssignMs = int32(v.long(consumerAssignKey))
		n.Groups.RetentionMs = v.long(offsetsRetentionKey) * 60_000
		n.Transactions.ExpirationMs = v.long(txnExpirationKey)
		if limits, err := parseHostLimits(v.text(PerIPOverrides)); err == nil {
			n.PerIP = limits
		}
	}
	// Ignore a limit of 0, because no client could connect to revert it.
	if n.MaxConnectionsPerIP == 0 && len(n.PerIP) == 0 {
		n.MaxConnectionsPerIP = cmp.Or(n.ownLive.MaxConnectionsPerIP, math.MaxInt32)
	}
}

// liveValues returns the effective value of each key in liveKeys.
func (n *Node) liveValues() values {
	v := values{NodeKeys, make(map[string]string, len(liveKeys)+1)}
	for _, name := range append(liveKeys[:], "log.cleaner.enable") {
		k, _ := Find(NodeKeys, name)
		value, ok := n.dynamic.ofBroker(k)
		if !ok {
			value, ok = acting(n.dynamic.cluster, k)
		}
		if !ok {
			value, ok = n.static(name)
		}
		if ok {
			v.set[name] = k.Read(value)
		}
	}
	return v
}
