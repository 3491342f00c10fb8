package group

import "odradek/core/limit"

// Config holds the limits of groups, under the names of Kafka's keys.
type Config struct {
	Limits limit.Scale

	MaxSize           int   // group.max.size
	MinSessionMs      int32 // group.min.session.timeout.ms
	MaxSessionMs      int32 // group.max.session.timeout.ms
	InitialDelayMs    int32 // group.initial.rebalance.delay.ms
	OffsetMetadataMax int   // offset.metadata.max.bytes, which Kafka counts in UTF-16 units
	RetentionMs       int64 // offsets.retention.minutes
	RetentionCheckMs  int64 // offsets.retention.check.interval.ms

	// Of the consumer protocol.
	ConsumerMaxSize   int      // group.consumer.max.size
	ConsumerSessionMs int32    // group.consumer.session.timeout.ms
	ConsumerBeatMs    int32    // group.consumer.heartbeat.interval.ms
	ConsumerAssignMs  int32    // group.consumer.assignment.interval.ms: least time between two assignments of a large group
	LargeAbove        int      // members that a group has at most which is assigned anew at once
	RegexRefreshMs    int64    // group.consumer.regex.refresh.interval.ms: how often the topics of patterns are looked for, whatever happens
	ClassicOnly       bool     // group.coordinator.rebalance.protocols: the consumer protocol is off
	Assignors         []string // group.consumer.assignors: those that a group may ask for, the default first
	Upgrade           bool     // group.consumer.migration.policy: a group with members may go over to the consumer protocol
	Downgrade         bool     // and back
}

// Defaults returns Kafka's.
func Defaults() Config {
	return Config{
		MaxSize:           1<<31 - 1,
		MinSessionMs:      6_000,
		MaxSessionMs:      1_800_000,
		InitialDelayMs:    3_000,
		OffsetMetadataMax: 4_096,
		RetentionMs:       7 * 24 * 3_600_000,
		RetentionCheckMs:  600_000,
		ConsumerMaxSize:   1<<31 - 1,
		ConsumerSessionMs: 45_000,
		ConsumerBeatMs:    2_000,
		ConsumerAssignMs:  1_000,
		LargeAbove:        100,
		RegexRefreshMs:    600_000,
		Assignors:         []string{"uniform", "range"},
		Upgrade:           true,
		Downgrade:         true,
	}
}

const (
	newMemberJoinMs = 300_000 // who does not know its id yet cannot send heartbeats: its Join may wait so long
	retryMs         = 500     // until a timer that has to write tries again
	maxPending      = 10_000  // member ids given out in one group that nobody has joined with yet
	groupsPerStep   = 256     // that a timer's work looks at before others have their turn
	millisecond     = 1_000_000
	soon            = 1 // a timer that was set for now would be due again within the same step
)
