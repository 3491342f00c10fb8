package config

import "math"

// The configs of a streams group.
const (
	StreamsRecoveryLag    = "streams.acceptable.recovery.lag"
	StreamsAssignInterval = "streams.assignment.interval.ms"
	StreamsAssignor       = "streams.assignor.name"
	StreamsHeartbeat      = "streams.heartbeat.interval.ms"
	StreamsInitialDelay   = "streams.initial.rebalance.delay.ms"
	StreamsStandbys       = "streams.num.standby.replicas"
	StreamsWarmups        = "streams.num.warmup.replicas"
	StreamsRackTags       = "streams.rack.aware.assignment.tags"
	StreamsSession        = "streams.session.timeout.ms"
	StreamsTaskOffsets    = "streams.task.offset.interval.ms"
)

// streamsGroupKeys are part of groupKeys. All but StreamsAssignor take their defaults from the broker.
var streamsGroupKeys = []Key{
	{Name: StreamsRecoveryLag, Type: Long, Default: "10000", Max: math.MaxInt64, Internal: true,
		Doc: "Number of changelog records by which a task's state may lag and still count as caught up. The " +
			"coordinator passes it to the members. Overrides group.streams.acceptable.recovery.lag."},
	{Name: StreamsAssignInterval, Type: Int,
		Doc: "Minimum time in milliseconds between two task assignments of this streams group, if it has more than " +
			"100 members. Overrides group.streams.assignment.interval.ms."},
	{Name: StreamsAssignor, Type: String, Default: "sticky", Valid: []string{"sticky"},
		Doc: "Task assignor of this streams group."},
	{Name: StreamsHeartbeat, Type: Int,
		Doc: "Interval in milliseconds between heartbeats of the members of this streams group. Overrides " +
			"group.streams.heartbeat.interval.ms."},
	{Name: StreamsInitialDelay, Type: Int, Default: "3000", Max: math.MaxInt32,
		Doc: "Time in milliseconds that the coordinator waits for more members after the first one joins this " +
			"streams group. Overrides group.streams.initial.rebalance.delay.ms."},
	{Name: StreamsStandbys, Type: Int, Default: "0", Max: math.MaxInt32,
		Doc: "Number of standby copies of each stateful task of this streams group, at most " +
			"group.streams.max.standby.replicas. Overrides group.streams.num.standby.replicas."},
	{Name: StreamsWarmups, Type: Int, Default: "2", Max: math.MaxInt32, Internal: true,
		Doc: "Maximum number of warm-up tasks of this streams group. As in Kafka 4.4, the coordinator assigns none. " +
			"Overrides group.streams.num.warmup.replicas."},
	{Name: StreamsRackTags, Type: List,
		Doc: "Client tags that each member of this streams group should have. The coordinator reports members that " +
			"lack one, but does not place tasks by tag. Overrides group.streams.rack.aware.assignment.tags."},
	{Name: StreamsSession, Type: Int,
		Doc: "Time in milliseconds without a heartbeat after which the coordinator removes a member from this " +
			"streams group. Overrides group.streams.session.timeout.ms."},
	{Name: StreamsTaskOffsets, Type: Int, Default: "60000", Min: 1, Max: math.MaxInt32, Internal: true,
		Doc: "Interval in milliseconds at which the members of this streams group report their task offsets, at " +
			"least group.streams.min.task.offset.interval.ms. Overrides group.streams.task.offset.interval.ms."},
}

// streamsBounds names the broker properties that limit a config on one side only.
var streamsBounds = map[string][2]string{
	StreamsStandbys:    {"", "group.streams.max.standby.replicas"},
	StreamsWarmups:     {"", "group.streams.max.warmup.replicas"},
	StreamsTaskOffsets: {"group.streams.min.task.offset.interval.ms", ""},
}
