package config

import "math"

// The configs of a share group.
const (
	ShareAssignInterval  = "share.assignment.interval.ms"
	ShareOffsetReset     = "share.auto.offset.reset"
	ShareDeliveryLimit   = "share.delivery.count.limit"
	ShareHeartbeat       = "share.heartbeat.interval.ms"
	ShareIsolation       = "share.isolation.level"
	ShareMaxLocks        = "share.partition.max.record.locks"
	ShareLockDuration    = "share.record.lock.duration.ms"
	ShareRenew           = "share.renew.acknowledge.enable"
	ShareSession         = "share.session.timeout.ms"
	ShareDeadLetterTopic = "errors.deadletterqueue.topic.name"
	ShareDeadLetterCopy  = "errors.deadletterqueue.copy.record.enable"
)

// The configs of a share group that Apache Kafka does not have.
const (
	ShareBackoff            = "odradek.share.redelivery.backoff.ms"
	ShareBackoffMax         = "odradek.share.redelivery.backoff.max.ms"
	ShareWindow             = "odradek.share.window"
	ShareDeadLetterRequired = "odradek.share.dlq.required"
	ShareDeliveryDelay      = "odradek.share.delivery.delay.ms"
)

// shareGroupKeys are part of groupKeys.
var shareGroupKeys = []Key{
	{Name: ShareDeadLetterCopy, Type: Bool, Default: "false",
		Doc: "Whether the dead letters of this share group contain the key and value of the original record."},
	{Name: ShareDeadLetterTopic, Type: String,
		Doc: "Dead-letter topic for the records of this share group that are rejected or reach the delivery " +
			"limit. The topic needs errors.deadletterqueue.group.enable=true. If empty, the broker only " +
			"archives those records."},
	{Name: ShareAssignInterval, Type: Int,
		Doc: "Minimum time in milliseconds between two partition assignments of this share group. Overrides " +
			"group.share.assignment.interval.ms."},
	{Name: ShareDeliveryLimit, Type: Int,
		Doc: "Maximum number of times that this share group delivers a record before the broker archives it. " +
			"Overrides group.share.delivery.count.limit."},
	{Name: ShareHeartbeat, Type: Int,
		Doc: "Interval in milliseconds between heartbeats of the members of this share group. Overrides " +
			"group.share.heartbeat.interval.ms."},
	{Name: ShareMaxLocks, Type: Int,
		Doc: "Maximum number of in-flight records for each partition of this share group. Overrides " +
			"group.share.partition.max.record.locks."},
	{Name: ShareLockDuration, Type: Int,
		Doc: "Time in milliseconds for which a member of this share group holds a record before the broker " +
			"delivers it again. Overrides group.share.record.lock.duration.ms."},
	{Name: ShareSession, Type: Int,
		Doc: "Time in milliseconds without a heartbeat after which the coordinator removes a member from this " +
			"share group. Overrides group.share.session.timeout.ms."},
	{Name: ShareOffsetReset, Type: String, Default: "latest",
		Doc: "Where this share group starts in a partition for which it has no start offset: latest, earliest, " +
			"or by_duration: followed by an ISO 8601 duration such as PT1H."},
	{Name: ShareIsolation, Type: String, Default: "read_uncommitted",
		Valid: []string{"read_committed", "read_uncommitted"},
		Doc: "Whether this share group receives the records of open and aborted transactions (read_uncommitted) " +
			"or not (read_committed)."},
	{Name: ShareRenew, Type: Bool, Default: "true",
		Doc: "Whether the members of this share group can renew their record locks."},
	{Name: ShareDeliveryDelay, Type: Int, Default: "0", Max: math.MaxInt32, Internal: true,
		Doc: "Time in milliseconds after the newest timestamp of a batch before this share group delivers its " +
			"records. 0 disables the delay. Odradek only."},
	{Name: ShareDeadLetterRequired, Type: Bool, Default: "true", Internal: true,
		Doc: "Whether this share group keeps a record until its dead letter is written, even if the dead-letter " +
			"topic is misconfigured. If false, the broker then archives the record without a dead letter. " +
			"Odradek only."},
	{Name: ShareBackoff, Type: Int, Default: "0", Max: math.MaxInt32, Internal: true,
		Doc: "Time in milliseconds before this share group redelivers a record that was released or whose lock " +
			"expired. The time doubles with each delivery. 0 redelivers immediately. Other values imply " +
			"odradek.share.window=unfinished. Odradek only."},
	{Name: ShareBackoffMax, Type: Int, Default: "300000", Max: math.MaxInt32, Internal: true,
		Doc: "Limit in milliseconds up to which the redelivery back-off of this share group doubles. Odradek " +
			"only."},
	{Name: ShareWindow, Type: String, Default: "offsets", Valid: []string{"offsets", "unfinished"}, Internal: true,
		Doc: "Records that count toward share.partition.max.record.locks: all from the oldest unfinished record " +
			"onward (offsets, as in Kafka), or only the unfinished ones, so that one slow record cannot block " +
			"the partition. Odradek only."},
}
