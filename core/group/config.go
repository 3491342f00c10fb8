package group

import (
	"odradek/core/base/limit"
	"odradek/core/coordinator"
)

// Config holds the settings of the group coordinator.
type Config struct {
	Limits limit.Scale
	Budget *coordinator.Budget // shared by the coordinators of a node; nil means no limit

	MaxSize           int   // group.max.size
	MinSessionMs      int32 // group.min.session.timeout.ms
	MaxSessionMs      int32 // group.max.session.timeout.ms
	InitialDelayMs    int32 // group.initial.rebalance.delay.ms
	OffsetMetadataMax int   // offset.metadata.max.bytes, which Kafka counts in UTF-16 units
	RetentionCheckMs  int64 // offsets.retention.check.interval.ms

	// These settings apply to the consumer protocol.
	ConsumerMaxSize   int      // group.consumer.max.size
	ConsumerSessionMs int32    // group.consumer.session.timeout.ms
	ConsumerBeatMs    int32    // group.consumer.heartbeat.interval.ms
	ConsumerAssignMs  int32    // group.consumer.assignment.interval.ms
	LargeAbove        int      // the group size above which ConsumerAssignMs applies
	RegexRefreshMs    int64    // group.consumer.regex.refresh.interval.ms
	ClassicOnly       bool     // group.coordinator.rebalance.protocols excludes consumer
	Assignors         []string // group.consumer.assignors, with the default first
	Upgrade           bool     // group.consumer.migration.policy allows online upgrades
	Downgrade         bool     // the policy allows online downgrades
}

// Defaults returns the default settings.
func Defaults() Config {
	return Config{
		MaxSize:           1<<31 - 1,
		MinSessionMs:      6_000,
		MaxSessionMs:      1_800_000,
		InitialDelayMs:    3_000,
		OffsetMetadataMax: 4_096,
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
	newMemberJoinMs = 300_000 // the JoinGroup timeout of a new member, which cannot heartbeat yet
	retryMs         = 500     // the backoff of a timer that could not write
	maxPending      = 10_000  // the limit on issued but unused member IDs per group
	groupsPerStep   = 256     // the groups that one timer event processes
	millisecond     = 1_000_000
	soon            = 1 // the shortest timer delay; a timer set to now would fire again within the same Step
)
