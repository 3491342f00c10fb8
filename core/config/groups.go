package config

import (
	"slices"
	"strings"
)

// assignorClasses is the Java package of Kafka's built-in assignors. A configuration may name them by class.
const assignorClasses = "org.apache.kafka.coordinator.group.assignor."

const largeGroupKey = "internal.group.consumer.large.above"

const firstEpochKey = "internal.transaction.first.epoch"

// checkGroupConsistency checks the constraints between group properties that are individually valid.
func checkGroupConsistency(v *values) error {
	const beats, session, protocols = "group.consumer.heartbeat.interval.ms", "group.consumer.session.timeout.ms",
		"group.coordinator.rebalance.protocols"
	if heartbeatMs, sessionMs := v.long(beats), v.long(session); heartbeatMs >= sessionMs {
		return keyErr(beats,
			"%s=%d must be less than %s=%d, or every member's session would expire before its next heartbeat",
			beats, heartbeatMs, session, sessionMs)
	}
	if !slices.Contains(splitList(v.text(protocols)), classicProtocol) {
		return keyErr(protocols, "%s=%s must include classic; that protocol cannot be disabled", protocols,
			v.text(protocols))
	}
	return nil
}

// These are the names of the rebalance protocols.
const (
	classicProtocol  = "classic"
	consumerProtocol = "consumer"
)

func (n *Node) readGroups(v *values) {
	const replicas = "offsets.topic.replication.factor"
	var assignors []string
	for name := range strings.SplitSeq(v.text("group.consumer.assignors"), ",") {
		assignors = append(assignors, strings.ToLower(strings.TrimSuffix(strings.TrimPrefix(name, assignorClasses), "Assignor")))
	}
	bounds := map[string]int64{}
	for i := range groupKeys {
		if least, most, ok := GroupBounds(&groupKeys[i]); ok {
			bounds[least], bounds[most] = v.long(least), v.long(most)
		}
	}
	policy := strings.ToLower(v.text("group.consumer.migration.policy"))
	n.Groups = Groups{
		InitialDelayMs:    int32(v.long("group.initial.rebalance.delay.ms")),
		MinSessionMs:      int32(v.long("group.min.session.timeout.ms")),
		MaxSessionMs:      int32(v.long("group.max.session.timeout.ms")),
		MaxSize:           int(v.long("group.max.size")),
		ConsumerMaxSize:   int(v.long("group.consumer.max.size")),
		ConsumerSessionMs: int32(v.long("group.consumer.session.timeout.ms")),
		ConsumerBeatMs:    int32(v.long("group.consumer.heartbeat.interval.ms")),
		ConsumerAssignMs:  int32(v.long("group.consumer.assignment.interval.ms")),
		LargeAbove:        int(v.long(largeGroupKey)),
		RegexRefreshMs:    v.long("group.consumer.regex.refresh.interval.ms"),
		ClassicOnly: !slices.Contains(splitList(v.text("group.coordinator.rebalance.protocols")),
			consumerProtocol),
		Assignors:           assignors,
		bounds:              bounds,
		Upgrade:             policy == "bidirectional" || policy == "upgrade",
		Downgrade:           policy == "bidirectional" || policy == "downgrade",
		MetadataMax:         int(v.long("offset.metadata.max.bytes")),
		CommitMs:            v.long("offsets.commit.timeout.ms"),
		RetentionMs:         v.long("offsets.retention.minutes") * 60_000,
		RetentionCheckMs:    v.long("offsets.retention.check.interval.ms"),
		Partitions:          int32(v.long("offsets.topic.num.partitions")),
		Replicas:            int16(v.long(replicas)),
		ReplicasAreDefaults: !slices.ContainsFunc(n.given, func(e Entry) bool { return e.Key == replicas }),
	}
	n.readStreams(v)
}

// TimeoutCheckKey is the property with the interval between checks for transactions that have timed out.
const TimeoutCheckKey = "transaction.abort.timed.out.transaction.cleanup.interval.ms"

func (n *Node) readTransactions(v *values) {
	const replicas = "transaction.state.log.replication.factor"
	n.VerifiesTransactions = v.flag("transaction.partition.verification.enable")
	n.Transactions = Transactions{
		MaxTimeoutMs:        int32(v.long("transaction.max.timeout.ms")),
		TimeoutCheckMs:      v.long(TimeoutCheckKey),
		ExpirationMs:        v.long("transactional.id.expiration.ms"),
		ExpiryCheckMs:       v.long("transaction.remove.expired.transaction.cleanup.interval.ms"),
		Partitions:          int32(v.long("transaction.state.log.num.partitions")),
		Replicas:            int16(v.long(replicas)),
		InSync:              int32(v.long("transaction.state.log.min.isr")),
		ReplicasAreDefaults: !slices.ContainsFunc(n.given, func(e Entry) bool { return e.Key == replicas }),
		FirstEpoch:          int16(v.long(firstEpochKey)),
	}
}
