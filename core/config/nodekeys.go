package config

import (
	"math"
	"slices"
)

// NodeKeys are the keys of a node that act: Kafka's own, and ours at the end. Those of Kafka's that would change what is promised and are not done are here
// too, with the one value they may have (Fixed); the others that Kafka knows have no effect (Known).
// Why some times are not Kafka's: docs/decisions/0008-failover-times.md.
var NodeKeys = slices.Concat([]Key{
	{Name: "advertised.listeners", Type: List, Default: "",
		Doc: "Addresses that clients and other brokers use to connect to this node, as NAME://HOST:PORT. If empty, " +
			"each client receives the address that it connected to."},
	{Name: "alter.config.policy.class.name", Type: Class, Fixed: noPolicyClasses,
		Doc: "Java class that validates configuration changes. Not supported."},
	{Name: "allow.everyone.if.no.acl.found", Type: Bool, Default: "false", Internal: true,
		Doc: "Whether all principals can access a resource that has no ACLs. Applies only if authorizer.class.name " +
			"is set."},
	{Name: "authorizer.class.name", Type: String, Valid: []string{"", StandardAuthorizer}, Doc: "Set to " +
		StandardAuthorizer + " to enable authorization with ACLs. If empty, all principals have all permissions, " +
		"and the node does not start in a cluster that has ACLs."},
	{Name: AuthorizerEnableKey, Type: Bool, Default: "true", Internal: true,
		Doc: "If false, the node gives all principals all permissions, even if the cluster has ACLs or " +
			"authorizer.class.name is set. Use it to end a lock-out."},
	{Name: "auto.create.topics.enable", Type: Bool, Default: "true",
		Doc: "Whether the broker creates a topic automatically when a client requests metadata for a topic that does " +
			"not exist."},
	{Name: "auto.leader.rebalance.enable", Type: Bool, Default: "true",
		Doc: "Whether the controller periodically moves the leadership of each partition back to its preferred " +
			"(first) replica."},
	{Name: DemotedKey, Type: Bool, Default: "false", Internal: true,
		Doc: "Whether this broker is in maintenance, and leads a partition only if no other replica can. Set it with " +
			"odradek broker demote, not in a file."},
	{Name: DemotionEnableKey, Type: Bool, Default: "true", Internal: true,
		Doc: "Whether the controller demotes a broker whose disk or link is stalled or slow. With false, the " +
			"brokers only report such waits."},
	{Name: DemotionSlowKey, Type: Int, Default: "200", Internal: true, Min: 1, Max: math.MaxInt32,
		Doc: "Lasting wait in milliseconds at which a log directory or a link between brokers counts as slow."},
	{Name: "broker.heartbeat.interval.ms", Type: Int, Default: "300", Min: 1, Max: math.MaxInt32,
		Doc: "Interval in milliseconds between a broker's heartbeats to the controller."},
	{Name: "broker.id", Type: Int, Default: "-1", Min: -1, Max: math.MaxInt32,
		Doc: "Former name of node.id. With -1, the node uses node.id."},
	{Name: "broker.rack", Type: String,
		Doc: "Rack or availability zone of this broker. Returned to clients in metadata."},
	{Name: "broker.session.timeout.ms", Type: Int, Default: "1500", Min: 1, Max: math.MaxInt32,
		Doc: "Time in milliseconds without a heartbeat after which the controller fences a broker and moves its " +
			"partition leaderships to other brokers."},
	{Name: "client.quota.callback.class", Type: Class, Fixed: noPlugIns,
		Doc: "Java class that selects the quota for a client. Not supported; Kafka's default rules apply."},
	{Name: "compression.type", Type: String, Default: "producer", Valid: compressions,
		Doc: "Default compression codec for stored record batches. With producer, the broker keeps the codec that " +
			"the producer used."},
	{Name: "compression.gzip.level", Type: Int, Default: "-1", Min: -1, Max: 9, Not0: true,
		Doc: "Default compression level for topics with compression.type=gzip. -1 selects the codec's default level."},
	{Name: "compression.lz4.level", Type: Int, Default: "9", Min: 1, Max: 17,
		Doc: "Default compression level for topics with compression.type=lz4."},
	{Name: "compression.zstd.level", Type: Int, Default: "3", Min: -131072, Max: 22,
		Doc: "Default compression level for topics with compression.type=zstd."},
	{Name: "connection.failed.authentication.delay.ms", Type: Int, Default: "100", Min: 0, Max: math.MaxInt32,
		Doc: "Delay in milliseconds before the broker responds to a failed authentication attempt."},
	{Name: "connections.max.reauth.ms", Type: Long, Default: "0", Min: math.MinInt64, Max: math.MaxInt64,
		Doc: "Time in milliseconds after which a SASL client must authenticate again. With 0, authentication lasts " +
			"as long as the connection."},
	{Name: "connections.max.idle.ms", Type: Long, Default: "600000", Min: math.MinInt64, Not0: true, Max: math.MaxInt64,
		Doc: "Time in milliseconds after which the broker closes an idle connection. -1 keeps idle connections open."},
	{Name: "config.providers", Type: List,
		Doc: "Names of the config providers that resolve references such as ${file:/etc/secrets:password} in " +
			"configuration values. Each name needs config.providers.NAME.class."},
	{Name: "controller.listener.names", Type: List,
		Doc: "Names of the listeners that controllers use. Other nodes connect to the first one. A single-node " +
			"cluster does not need a controller listener."},
	{Name: "controller.quorum.auto.join.enable", Type: Bool, Default: "false",
		Doc: "Whether a controller that is not a voter adds itself to a dynamic quorum, once after each start."},
	{Name: "controller.quorum.bootstrap.servers", Type: List,
		Doc: "Controllers that this node contacts to find the leader of a dynamic quorum, as HOST:PORT. The set of " +
			"voters is stored in the metadata log."},
	{Name: "controller.quorum.election.backoff.max.ms", Type: Int, Default: "1000", Min: 0, Max: math.MaxInt32,
		Doc: "Maximum time in milliseconds that a controller waits after a lost election before it starts another."},
	{Name: "controller.quorum.election.timeout.ms", Type: Int, Default: "1000", Min: 1, Max: math.MaxInt32,
		Doc: "Minimum time in milliseconds that a candidate waits for the result of a controller election. The " +
			"actual wait is random, up to twice this value."},
	{Name: "controller.quorum.fetch.max.bytes", Type: Int, Default: "1048576", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum bytes of the metadata log in one fetch response."},
	{Name: "controller.quorum.fetch.timeout.ms", Type: Int, Default: "1000", Min: 1, Max: math.MaxInt32,
		Doc: "Time in milliseconds without a response from the quorum leader after which a voter starts an election. " +
			"The leader resigns if a majority has not fetched for 1.5 times this value."},
	{Name: "controller.quorum.request.timeout.ms", Type: Int, Default: "2000", Min: 0, Max: math.MaxInt32,
		Doc: "Milliseconds without progress after which a vote, metadata fetch or snapshot request fails."},
	{Name: "controller.quorum.retry.backoff.ms", Type: Int, Default: "20", Min: 0, Max: math.MaxInt32,
		Doc: "Time in milliseconds before a failed request to the controller quorum is retried."},
	{Name: "controller.quorum.voters", Type: List,
		Doc: "Voters of a static controller quorum, as ID@HOST:PORT. Leave it empty for a dynamic quorum, whose " +
			"voters are stored in the metadata log."},
	{Name: "controller.socket.timeout.ms", Type: Int, Default: "30000", Min: math.MinInt32, Max: math.MaxInt32,
		Doc: "Milliseconds without progress after which a request to the active controller fails. " +
			"If not set, a broker retries its own requests after 2 s and doubles the wait up to the default."},
	{Name: "controller.quota.window.num", Type: Int, Default: "11", Min: 1, Max: math.MaxInt32,
		Doc: "Number of time windows of unused controller_mutation_rate quota that a client can accumulate for a " +
			"burst. controller.quota.window.size.seconds sets the window length."},
	{Name: "controller.quota.window.size.seconds", Type: Int, Default: "1", Min: 1, Max: math.MaxInt32,
		Doc: "Length in seconds of one time window of the controller_mutation_rate quota."},
	{Name: CordonedLogDirs, Type: List,
		Doc: "Entries of log.dirs that receive no new partitions. * cordons all log directories of the broker."},
	{Name: "create.topic.policy.class.name", Type: Class, Fixed: noPolicyClasses,
		Doc: "Java class that validates requests to create topics. Not supported."},
	{Name: "default.replication.factor", Type: Int, Default: "1", Min: 1, Max: math.MaxInt16,
		Doc: "Replication factor of a topic that is created without one, including automatically created topics. " +
			"If no broker sets it, a topic gets 3 replicas, or one on each broker of a smaller cluster."},
	{Name: alternateDelegationKey, Type: Password, Internal: true,
		Doc: "Second secret whose delegation token passwords the node also accepts. Set it while you rotate " +
			"delegation.token.secret.key."},
	{Name: "delegation.token.expiry.check.interval.ms", Type: Long, Default: "3600000", Min: 1, Max: math.MaxInt64,
		Doc: "Interval in milliseconds between removals of expired delegation tokens."},
	{Name: "delegation.token.expiry.time.ms", Type: Long, Default: "86400000", Min: 1, Max: math.MaxInt64,
		Doc: "Time in milliseconds for which a delegation token is valid before it must be renewed."},
	{Name: "delegation.token.max.lifetime.ms", Type: Long, Default: "604800000", Min: 1, Max: math.MaxInt64,
		Doc: "Maximum lifetime of a delegation token in milliseconds, including all renewals."},
	{Name: "delegation.token.secret.key", Type: Password,
		Doc: "Secret from which the passwords of delegation tokens are derived. It must be the same on all nodes. If " +
			"empty, delegation tokens are disabled."},
	{Name: "delete.topic.enable", Type: Bool, Default: "true", Doc: "Whether clients can delete topics."},
	{Name: "errors.deadletterqueue.auto.create.topics.enable", Type: Bool, Default: "false",
		Doc: "Whether the broker creates a share group's dead-letter topic if it does not exist."},
	{Name: "errors.deadletterqueue.topic.name.prefix", Type: String, Default: "dlq.",
		Doc: "Prefix that the name of every dead-letter topic must have. If empty, all names are allowed."},
	{Name: "fetch.max.bytes", Type: Int, Default: "57671680", Min: 1024, Max: math.MaxInt32,
		Doc: "Maximum bytes of records in one Fetch response."},
	{Name: FollowerThrottledRate, Type: Long, Default: "9223372036854775807", Max: math.MaxInt64, Internal: true,
		Doc: "Maximum bytes per second that this broker fetches for throttled replicas that are not in sync. The " +
			"topic property follower.replication.throttled.replicas selects the replicas."},
	{Name: "group.share.assignment.interval.ms", Type: Int, Default: "1000", Min: 0, Max: math.MaxInt32,
		Doc: "Minimum time in milliseconds between two partition assignments of a share group. A group with up to " +
			"100 members does not wait if a member or a partition is unassigned."},
	{Name: "group.share.delivery.count.limit", Type: Int, Default: "5", Min: 2, Max: 10,
		Doc: "Maximum number of times that a share group delivers a record before the broker archives it."},
	{Name: "group.share.heartbeat.interval.ms", Type: Int, Default: "5000", Min: 1, Max: math.MaxInt32,
		Doc: "Interval in milliseconds between heartbeats of the members of a share group."},
	{Name: "group.share.initialize.retry.interval.ms", Type: Int, Default: "30000",
		Min: 1, Max: math.MaxInt32, Internal: true,
		Doc: "Maximum time in milliseconds before the group coordinator retries a failed initialization of share " +
			"partitions."},
	{Name: "group.share.max.assignment.interval.ms", Type: Int, Default: "15000", Min: 0, Max: math.MaxInt32,
		Doc: "Maximum value in milliseconds of the group property share.assignment.interval.ms."},
	{Name: "group.share.max.delivery.count.limit", Type: Int, Default: "10", Min: 5, Max: 25,
		Doc: "Maximum value of the group property share.delivery.count.limit."},
	{Name: "group.share.max.heartbeat.interval.ms", Type: Int, Default: "15000", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum value in milliseconds of the group property share.heartbeat.interval.ms."},
	{Name: "group.share.max.partition.max.record.locks", Type: Int, Default: "4000", Min: 2000, Max: 10000,
		Doc: "Maximum value of the group property share.partition.max.record.locks."},
	{Name: "group.share.max.record.lock.duration.ms", Type: Int, Default: "60000", Min: 30000, Max: 3600000,
		Doc: "Maximum value in milliseconds of the group property share.record.lock.duration.ms."},
	{Name: "group.share.max.session.timeout.ms", Type: Int, Default: "60000", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum value in milliseconds of the group property share.session.timeout.ms."},
	{Name: "group.share.max.share.sessions", Type: Int, Default: "2000", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum number of share sessions on this broker. Each share consumer has one session on each " +
			"broker that it fetches from."},
	{Name: "group.share.max.size", Type: Int, Default: "200", Min: 1, Max: 1000,
		Doc: "Maximum number of members in a share group."},
	{Name: "group.share.min.assignment.interval.ms", Type: Int, Default: "0", Min: 0, Max: math.MaxInt32,
		Doc: "Minimum value in milliseconds of the group property share.assignment.interval.ms."},
	{Name: "group.share.min.delivery.count.limit", Type: Int, Default: "2", Min: 2, Max: 5,
		Doc: "Minimum value of the group property share.delivery.count.limit."},
	{Name: "group.share.min.heartbeat.interval.ms", Type: Int, Default: "5000", Min: 1, Max: math.MaxInt32,
		Doc: "Minimum value in milliseconds of the group property share.heartbeat.interval.ms."},
	{Name: "group.share.min.partition.max.record.locks", Type: Int, Default: "100", Min: 100, Max: 2000,
		Doc: "Minimum value of the group property share.partition.max.record.locks."},
	{Name: "group.share.min.record.lock.duration.ms", Type: Int, Default: "15000", Min: 1000, Max: 30000,
		Doc: "Minimum value in milliseconds of the group property share.record.lock.duration.ms."},
	{Name: "group.share.min.session.timeout.ms", Type: Int, Default: "45000", Min: 1, Max: math.MaxInt32,
		Doc: "Minimum value in milliseconds of the group property share.session.timeout.ms."},
	{Name: "group.share.partition.max.record.locks", Type: Int, Default: "2000", Min: 100, Max: 10000,
		Doc: "Maximum number of in-flight records for each partition of a share group."},
	{Name: "group.share.record.lock.duration.ms", Type: Int, Default: "30000", Min: 1000, Max: 3600000,
		Doc: "Time in milliseconds for which a member of a share group holds a record before the broker delivers " +
			"it again."},
	{Name: "group.share.session.timeout.ms", Type: Int, Default: "45000", Min: 1, Max: math.MaxInt32,
		Doc: "Time in milliseconds without a heartbeat after which the coordinator removes a member from a share " +
			"group."},
	{Name: "group.streams.acceptable.recovery.lag", Type: Long, Default: "10000", Min: 0, Max: math.MaxInt64,
		Internal: true,
		Doc: "Number of changelog records by which a task's state may lag and still count as caught up. The " +
			"coordinator passes it to the members of streams groups."},
	{Name: "group.streams.assignment.interval.ms", Type: Int, Default: "1000", Min: 0, Max: math.MaxInt32,
		Doc: "Minimum time in milliseconds between two task assignments of a streams group that has more than " +
			"100 members."},
	{Name: "group.streams.heartbeat.interval.ms", Type: Int, Default: "5000", Min: 1, Max: math.MaxInt32,
		Doc: "Interval in milliseconds between heartbeats of the members of a streams group."},
	{Name: "group.streams.initial.rebalance.delay.ms", Type: Int, Default: "3000", Min: 0, Max: math.MaxInt32,
		Doc: "Time in milliseconds that the coordinator waits for more members after the first one joins an " +
			"empty streams group."},
	{Name: "group.streams.max.assignment.interval.ms", Type: Int, Default: "15000", Min: 0, Max: math.MaxInt32,
		Doc: "Maximum value in milliseconds of the group property streams.assignment.interval.ms."},
	{Name: "group.streams.max.heartbeat.interval.ms", Type: Int, Default: "15000", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum value in milliseconds of the group property streams.heartbeat.interval.ms."},
	{Name: "group.streams.max.session.timeout.ms", Type: Int, Default: "60000", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum value in milliseconds of the group property streams.session.timeout.ms."},
	{Name: "group.streams.max.size", Type: Int, Default: "2147483647", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum number of members in a streams group. Each stream thread is a member."},
	{Name: "group.streams.max.standby.replicas", Type: Int, Default: "2", Min: 0, Max: math.MaxInt32,
		Doc: "Maximum value of the group property streams.num.standby.replicas."},
	{Name: "group.streams.max.warmup.replicas", Type: Int, Default: "20", Min: 0, Max: math.MaxInt32,
		Internal: true,
		Doc:      "Maximum value of the group property streams.num.warmup.replicas."},
	{Name: "group.streams.min.assignment.interval.ms", Type: Int, Default: "0", Min: 0, Max: math.MaxInt32,
		Doc: "Minimum value in milliseconds of the group property streams.assignment.interval.ms."},
	{Name: "group.streams.min.heartbeat.interval.ms", Type: Int, Default: "5000", Min: 1, Max: math.MaxInt32,
		Doc: "Minimum value in milliseconds of the group property streams.heartbeat.interval.ms."},
	{Name: "group.streams.min.session.timeout.ms", Type: Int, Default: "45000", Min: 1, Max: math.MaxInt32,
		Doc: "Minimum value in milliseconds of the group property streams.session.timeout.ms."},
	{Name: "group.streams.min.task.offset.interval.ms", Type: Int, Default: "15000", Min: 1, Max: math.MaxInt32,
		Internal: true,
		Doc:      "Minimum value in milliseconds of the group property streams.task.offset.interval.ms."},
	{Name: "group.streams.num.standby.replicas", Type: Int, Default: "0", Min: 0, Max: math.MaxInt32,
		Doc: "Number of standby copies of each stateful task of a streams group."},
	{Name: "group.streams.num.warmup.replicas", Type: Int, Default: "2", Min: 0, Max: math.MaxInt32,
		Internal: true,
		Doc:      "Maximum number of warm-up tasks of a streams group. As in Kafka 4.4, the coordinator assigns none."},
	{Name: "group.streams.rack.aware.assignment.tags", Type: List,
		Doc: "Client tags that each member of a streams group should have. The coordinator reports members that " +
			"lack one, but does not place tasks by tag."},
	{Name: "group.streams.session.timeout.ms", Type: Int, Default: "45000", Min: 1, Max: math.MaxInt32,
		Doc: "Time in milliseconds without a heartbeat after which the coordinator removes a member from a " +
			"streams group."},
	{Name: "group.streams.task.offset.interval.ms", Type: Int, Default: "60000", Min: 1, Max: math.MaxInt32,
		Internal: true,
		Doc:      "Interval in milliseconds at which the members of a streams group report their task offsets."},
	{Name: "inter.broker.listener.name", Type: String,
		Doc: "Name of the listener that brokers use to connect to each other. If empty, " +
			"security.inter.broker.protocol selects it, or else the first broker listener is used."},
	{Name: "group.consumer.assignment.interval.ms", Type: Int, Default: "1000", Min: 0, Max: math.MaxInt32,
		Doc: "Minimum time in milliseconds between two partition assignments of a group with " +
			"group.protocol=consumer. Applies only to groups with more than 100 members."},
	{Name: "group.consumer.assignors", Type: List, Default: "uniform,range", Valid: []string{"uniform", "range",
		assignorClasses + "UniformAssignor", assignorClasses + "RangeAssignor"},
		Doc: "Server-side assignors that groups with group.protocol=consumer can select. The first one is the " +
			"default."},
	{Name: "group.consumer.heartbeat.interval.ms", Type: Int, Default: "2000", Min: 1, Max: math.MaxInt32,
		Doc: "Interval in milliseconds between heartbeats of group members with group.protocol=consumer."},
	{Name: "group.consumer.max.assignment.interval.ms", Type: Int, Default: "15000", Min: 0, Max: math.MaxInt32,
		Doc: "Maximum value in milliseconds of the group property consumer.assignment.interval.ms."},
	{Name: "group.consumer.max.heartbeat.interval.ms", Type: Int, Default: "15000", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum value in milliseconds of the group property consumer.heartbeat.interval.ms."},
	{Name: "group.consumer.max.session.timeout.ms", Type: Int, Default: "60000", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum value in milliseconds of the group property consumer.session.timeout.ms."},
	{Name: "group.consumer.max.size", Type: Int, Default: "2147483647", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum number of members in a group with group.protocol=consumer."},
	{Name: "group.consumer.migration.policy", Type: String, Default: "bidirectional", Valid: []string{"bidirectional",
		"upgrade", "downgrade", "disabled"}, AnyCase: true,
		Doc: "Directions in which a group can change its protocol while it has members: upgrade (classic to " +
			"consumer), downgrade (consumer to classic), both or neither."},
	{Name: "group.consumer.min.assignment.interval.ms", Type: Int, Default: "0", Min: 0, Max: math.MaxInt32,
		Doc: "Minimum value in milliseconds of the group property consumer.assignment.interval.ms."},
	{Name: "group.consumer.min.heartbeat.interval.ms", Type: Int, Default: "1000", Min: 1, Max: math.MaxInt32,
		Doc: "Minimum value in milliseconds of the group property consumer.heartbeat.interval.ms."},
	{Name: "group.consumer.min.session.timeout.ms", Type: Int, Default: "45000", Min: 1, Max: math.MaxInt32,
		Doc: "Minimum value in milliseconds of the group property consumer.session.timeout.ms."},
	{Name: "group.consumer.regex.refresh.interval.ms", Type: Int, Default: "600000", Internal: true, Min: 10_000,
		Max: math.MaxInt32,
		Doc: "Interval in milliseconds at which the coordinator reevaluates subscription patterns even if no topic " +
			"was created, so that ACL changes take effect."},
	{Name: "group.consumer.session.timeout.ms", Type: Int, Default: "45000", Min: 1, Max: math.MaxInt32,
		Doc: "Time in milliseconds without a heartbeat after which the coordinator removes a member from a group " +
			"with group.protocol=consumer."},
	{Name: "group.coordinator.rebalance.protocols", Type: List, Default: "classic,consumer,streams",
		Valid: []string{"consumer", "classic", "share", "streams"},
		Doc: "Enabled rebalance protocols. The list must include classic. Omit consumer to disable the KIP-848 " +
			"protocol, or streams to disable streams groups. share has no effect: the feature share.version " +
			"enables share groups."},
	{Name: "group.initial.rebalance.delay.ms", Type: Int, Default: "3000", Min: math.MinInt32, Max: math.MaxInt32,
		Doc: "Time in milliseconds that the coordinator waits for more members before the first rebalance of an " +
			"empty classic group."},
	{Name: "group.max.session.timeout.ms", Type: Int, Default: "1800000", Min: math.MinInt32, Max: math.MaxInt32,
		Doc: "Maximum session timeout in milliseconds that a member of a classic group can request."},
	{Name: "group.max.size", Type: Int, Default: "2147483647", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum number of members in a classic consumer group."},
	{Name: "group.min.session.timeout.ms", Type: Int, Default: "6000", Min: math.MinInt32, Max: math.MaxInt32,
		Doc: "Minimum session timeout in milliseconds that a member of a classic group can request."},
	{Name: largeGroupKey, Type: Int, Default: "100", Min: 0, Max: math.MaxInt32, Internal: true,
		Doc: "For tests only. Number of members above which group.consumer.assignment.interval.ms applies to a group."},
	{Name: firstEpochKey, Type: Short, Default: "0", Min: 0, Max: math.MaxInt16 - 1, Internal: true,
		Doc: "For tests only. Initial producer epoch of a new transactional ID, to test epoch exhaustion."},
	{Name: LimitScale, Type: Int, Default: "0", Min: 0, Max: math.MaxInt32, Internal: true,
		Doc: "For tests only. Halves the limits on the work of one step or request, and enables choice points."},
	{Name: "internal.metadata.log.segment.bytes", Type: Int, Min: 1, Max: math.MaxInt32, Optional: true, Internal: true,
		Doc: "For tests only. Overrides metadata.log.segment.bytes and allows very small segments."},
	{Name: "leader.imbalance.check.interval.seconds", Type: Long, Default: "300", Min: 1, Max: math.MaxInt64,
		Doc: "Interval in seconds at which the controller moves partition leadership back to preferred replicas, if " +
			"auto.leader.rebalance.enable is true."},
	{Name: LeaderThrottledRate, Type: Long, Default: "9223372036854775807", Max: math.MaxInt64, Internal: true,
		Doc: "Maximum bytes per second that this broker, as leader, sends to throttled replicas that are not in " +
			"sync. The topic property leader.replication.throttled.replicas selects the replicas."},
	{Name: "listener.security.protocol.map", Type: String, Default: "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
		Doc: "Security protocol of each listener, as NAME:PROTOCOL. The protocols are PLAINTEXT, SSL, SASL_PLAINTEXT " +
			"and SASL_SSL."},
	{Name: "listeners", Type: List, Default: "PLAINTEXT://127.0.0.1:9092",
		Doc: "Addresses on which the node accepts connections, as NAME://HOST:PORT."},
	{Name: "log.cleaner.backoff.ms", Type: Long, Default: "15000", Min: 0, Max: math.MaxInt64,
		Doc: "Time in milliseconds that the log cleaner waits before it checks again when no log needs compaction."},
	{Name: "log.cleaner.dedupe.buffer.size", Type: Long, Default: "134217728", Min: 1 << 10, Max: math.MaxInt64,
		Doc: "Maximum bytes of memory for the keys of a log during compaction, at 24 bytes per key. If the keys do " +
			"not fit, compaction takes several passes. The node uses at most 1/16 of its memory limit."},
	{Name: "log.cleaner.delete.retention.ms", Type: Long, Default: "86400000", Min: 0, Max: math.MaxInt64,
		Doc: "Default time in milliseconds for which compacted topics keep tombstones and transaction markers."},
	{Name: "log.cleaner.enable", Type: Bool, Default: "true", Doc: "Whether log compaction is enabled on this broker."},
	{Name: "log.cleaner.io.max.bytes.per.second", Type: Number, Default: "1.7976931348623157E308",
		Doc: "Maximum bytes per second that log compaction reads and writes."},
	{Name: "log.cleaner.max.compaction.lag.ms", Type: Long, Default: "9223372036854775807", Min: 1, Max: math.MaxInt64,
		Doc: "Default maximum time in milliseconds before a record in a compacted topic becomes eligible for " +
			"compaction, regardless of the dirty ratio."},
	{Name: "log.cleaner.min.cleanable.ratio", Type: Double, Default: "0.5",
		Doc: "Default fraction of a log's bytes that must be uncompacted before the broker compacts the log."},
	{Name: "log.cleaner.min.compaction.lag.ms", Type: Long, Default: "0", Min: 0, Max: math.MaxInt64,
		Doc: "Default minimum age in milliseconds of a record before compaction can remove it."},
	{Name: "log.cleanup.policy", Type: List, Default: "delete", Valid: []string{"compact", "delete"},
		Doc: "Default cleanup policy of topics: delete removes old segments by retention time or size, and compact " +
			"keeps the latest record for each key."},
	{Name: DeletionPausedKey, Type: Bool, Default: "false", Internal: true,
		Doc: "Whether retention and compaction are paused. The controller sets it for all brokers if its " +
			"metadata may be older than the logs."},
	{Name: "log.dir", Type: List, Default: "", Doc: "Directory that stores partitions if log.dirs is not set."},
	{Name: "log.dirs", Type: List, Default: "",
		Doc: "Comma-separated directories that store partitions, usually one for each disk. If empty, the node uses " +
			"log.dir or --data. The first also holds the metadata log, unless you set metadata.log.dir."},
	{Name: IgnoreCase, Type: Bool, Default: "false", Internal: true,
		Doc: "Whether the node rejects a topic name that differs from an existing one only in letter case. The node " +
			"enables this automatically on a case-insensitive file system."},
	{Name: "log.flush.interval.messages", Type: Long, Default: "1", Min: 1, Max: math.MaxInt64,
		Doc: "Default number of records after which a partition is synced to disk. With 1, the broker calls fsync " +
			"before it acknowledges a record. With larger values, it acknowledges without fsync."},
	{Name: "log.flush.interval.ms", Type: Long, Default: "9223372036854775807", Min: 0, Max: math.MaxInt64,
		Doc: "Default maximum time in milliseconds before written records are synced to disk, for topics with " +
			"flush.messages greater than 1."},
	{Name: "log.flush.offset.checkpoint.interval.ms", Type: Int, Default: "60000", Min: 0, Max: math.MaxInt32,
		Doc: "Interval in milliseconds between updates of the recovery points. After a crash, the broker verifies " +
			"each log from its recovery point. A partition with fsync that has received less than 64 KiB can be " +
			"skipped nine times in a row."},
	{Name: "log.flush.scheduler.interval.ms", Type: Long, Default: "9223372036854775807", Min: 0, Max: math.MaxInt64,
		Doc: "Maximum time in milliseconds before written records are synced to disk. Applies only if " +
			"log.flush.interval.ms is not set."},
	{Name: "log.index.interval.bytes", Type: Int, Default: "4096", Min: 0, Max: math.MaxInt32,
		Doc: "Default number of bytes of record batches between two entries of a segment's offset index."},
	{Name: "log.index.size.max.bytes", Type: Int, Default: "10485760", Min: 4, Max: math.MaxInt32,
		Doc: "Default maximum size in bytes of each index file of a segment."},
	{Name: "log.message.timestamp.after.max.ms", Type: Long, Default: "3600000", Min: 0, Max: math.MaxInt64,
		Doc: "Default maximum time in milliseconds by which a record's CreateTime timestamp can be ahead of the " +
			"broker's clock."},
	{Name: "log.message.timestamp.before.max.ms", Type: Long, Default: "9223372036854775807", Min: 0,
		Max: math.MaxInt64,
		Doc: "Default maximum time in milliseconds by which a record's CreateTime timestamp can be behind the " +
			"broker's clock."},
	{Name: "log.message.timestamp.type", Type: String, Default: "CreateTime", Valid: []string{"CreateTime",
		"LogAppendTime"},
		Doc: "Default source of record timestamps: the producer (CreateTime) or the broker (LogAppendTime)."},
	{Name: "log.preallocate", Type: Bool, Default: "false", Fixed: "Odradek does not preallocate segment files",
		Doc: "Whether the broker allocates the full size of a segment file when it creates the file. Not supported."},
	{Name: "log.retention.bytes", Type: Long, Default: "-1", Min: math.MinInt64, Max: math.MaxInt64,
		Doc: "Default maximum size of a partition in bytes, above which the broker deletes the oldest segments. -1 " +
			"means no limit."},
	{Name: "log.retention.check.interval.ms", Type: Long, Default: "300000", Min: 1, Max: math.MaxInt64,
		Doc: "Interval in milliseconds between checks for segments that exceed their retention time or size."},
	{Name: "log.retention.hours", Type: Int, Default: "168", Min: math.MinInt32, Not0: true, Max: math.MaxInt32,
		Doc: "Default retention time of topics in hours. Applies only if neither log.retention.ms nor " +
			"log.retention.minutes is set. -1 means no limit."},
	{Name: "log.retention.minutes", Type: Int, Min: math.MinInt32, Not0: true, Max: math.MaxInt32, Optional: true,
		Doc: "Default retention time of topics in minutes. Applies only if log.retention.ms is not set. -1 means " +
			"no limit."},
	{Name: "log.retention.ms", Type: Long, Default: "604800000", Min: math.MinInt64, Not0: true, Max: math.MaxInt64,
		Doc: "Default retention time of topics in milliseconds. The broker deletes older segments. -1 means no limit."},
	{Name: "log.roll.hours", Type: Int, Default: "168", Min: 1, Max: math.MaxInt32,
		Doc: "Default time in hours after which the broker starts a new segment. Applies only if log.roll.ms is " +
			"not set."},
	{Name: "log.roll.jitter.hours", Type: Int, Default: "0", Min: 0, Max: math.MaxInt32,
		Doc: "Default maximum random time in hours that is subtracted from the segment roll time. Applies only if " +
			"log.roll.jitter.ms is not set."},
	{Name: "log.roll.jitter.ms", Type: Long, Default: "0", Min: 0, Max: math.MaxInt64,
		Doc: "Default maximum random time in milliseconds that is subtracted from the segment roll time, so that " +
			"partitions do not all roll at once."},
	{Name: "log.roll.ms", Type: Long, Default: "604800000", Min: 1, Max: math.MaxInt64,
		Doc: "Default time in milliseconds after which the broker starts a new segment, even if the active segment " +
			"is not full."},
	{Name: "log.scrub.days", Type: Number, Default: "14", Internal: true,
		Doc: "Period in days within which the broker reads every closed segment once to detect data corruption. 0 " +
			"disables scrubbing."},
	{Name: WriteBehindKey, Type: Bool, Default: "true", Internal: true,
		Doc: "Acknowledge small appends once they are in the write-ahead journal, and write them to the segments " +
			"later. After a crash, Apache Kafka then starts only after `odradek recover`. Set it to false while " +
			"you may still roll back to Kafka."},
	{Name: "log.segment.bytes", Type: Int, Default: "1073741824", Min: segmentLeast, Kept: 1, Max: math.MaxInt32,
		Doc: "Default maximum size of a log segment in bytes."},
	{Name: "log.segment.delete.delay.ms", Type: Long, Default: "0", Min: 0, Max: math.MaxInt64,
		Doc: "Default time in milliseconds for which the files of a deleted segment remain on disk, with the suffix " +
			".deleted."},
	{Name: "max.connection.creation.rate", Type: Int, Default: "2147483647", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum number of new connections per second. Further connections wait."},
	{Name: "max.connections", Type: Int, Default: "2147483647", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum number of connections to this broker. The limit on open files can lower it."},
	{Name: "max.connections.per.ip", Type: Int, Default: "2147483647", Min: 0, Max: math.MaxInt32,
		Doc: "Maximum number of connections from one IP address."},
	{Name: "max.connections.per.ip.overrides", Type: String, Default: "",
		Doc: "Connection limits for individual addresses or host names, which override max.connections.per.ip. " +
			"Example: 10.0.0.7:200,loader.example:1000."},
	{Name: "max.incremental.fetch.session.cache.slots", Type: Int, Default: "1000", Min: 0, Max: math.MaxInt32,
		Doc: "Maximum number of incremental fetch sessions. A client without a session lists all its partitions in " +
			"every Fetch request."},
	{Name: "max.decompressed.message.bytes", Type: Int, Default: "2147483639", Min: 1, Max: math.MaxInt32 - 8,
		Doc: "Default maximum size in bytes of one record in a compressed batch, after decompression."},
	{Name: "message.max.bytes", Type: Int, Default: "1048588", Min: 0, Max: math.MaxInt32,
		Doc: "Default maximum size in bytes of a record batch, after compression."},
	{Name: "metadata.log.dir", Type: String,
		Doc: "Directory that stores the metadata log. If empty, the node uses the first entry of log.dirs. A " +
			"directory that is not in log.dirs receives no partitions."},
	{Name: "metadata.log.max.record.bytes.between.snapshots", Type: Long, Default: "20971520", Min: 1,
		Max: math.MaxInt64,
		Doc: "Number of bytes appended to the metadata log after which the node writes a new snapshot."},
	{Name: "metadata.log.max.snapshot.interval.ms", Type: Long, Default: "3600000", Min: 0, Max: math.MaxInt64,
		Doc: "Time in milliseconds after which the node writes a new metadata snapshot if the metadata has changed. " +
			"0 disables time-based snapshots."},
	{Name: "metadata.log.segment.bytes", Type: Int, Default: "1073741824", Min: 8 << 20, Max: math.MaxInt32,
		Doc: "Maximum size in bytes of a segment of the metadata log."},
	{Name: "metadata.log.segment.ms", Type: Long, Default: "604800000", Min: 1, Max: math.MaxInt64,
		Doc: "Time in milliseconds after which the node starts a new segment of the metadata log."},
	{Name: "metadata.max.retention.bytes", Type: Long, Default: "104857600", Min: math.MinInt64, Max: math.MaxInt64,
		Doc: "Maximum combined size in bytes of the metadata log and its snapshots. Above it, the node deletes the " +
			"oldest snapshot and the log up to the next one. -1 means no limit."},
	{Name: "metadata.max.retention.ms", Type: Long, Default: "604800000", Min: math.MinInt64, Max: math.MaxInt64,
		Doc: "Age in milliseconds after which the node deletes a metadata snapshot, if a newer one exists. -1 means " +
			"no limit."},
	{Name: "min.insync.replicas", Type: Int, Default: "1", Min: 1, Max: math.MaxInt32,
		Doc: "Default minimum number of in-sync replicas for a write with acks=all to succeed. If it is not set, " +
			"a partition with three or more replicas needs 2. The cluster stores the first value that a node sets as " +
			"a dynamic default; change it later with odradek config alter."},
	{Name: "node.id", Type: Int, Default: "1", Min: 0, Max: math.MaxInt32,
		Doc: "ID of this node, which must be unique in the cluster. With the value hostname, the node uses the " +
			"number at the end of its host name."},
	{Name: "num.partitions", Type: Int, Default: "1", Min: 1, Max: math.MaxInt32,
		Doc: "Number of partitions of a topic that is created without a partition count, including automatically " +
			"created topics."},
	{Name: "offset.metadata.max.bytes", Type: Int, Default: "4096", Min: math.MinInt32, Max: math.MaxInt32,
		Doc: "Maximum size in bytes of the metadata string in an offset commit."},
	{Name: "offsets.commit.timeout.ms", Type: Int, Default: "5000", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum time in milliseconds that the group coordinator waits for all in-sync replicas to store an " +
			"offset commit or a group change."},
	{Name: "offsets.retention.check.interval.ms", Type: Long, Default: "600000", Min: 1, Max: math.MaxInt64,
		Doc: "Interval in milliseconds between checks for expired committed offsets."},
	{Name: "offsets.retention.minutes", Type: Int, Default: "10080", Min: 1, Max: math.MaxInt32,
		Doc: "Time in minutes for which the coordinator keeps the committed offsets of a group that has no members."},
	{Name: "offsets.topic.num.partitions", Type: Int, Default: "50", Min: 1, Max: math.MaxInt32,
		Doc: "Number of partitions with which the __consumer_offsets topic is created."},
	{Name: "offsets.topic.replication.factor", Type: Short, Default: "3", Min: 1, Max: math.MaxInt16,
		Doc: "Replication factor with which the __consumer_offsets topic is created. If not set, a cluster with " +
			"fewer than 3 brokers uses all of them."},
	{Name: "process.roles", Type: List, Default: "broker,controller", Valid: nil,
		Doc: "Roles of this node: broker, controller, or broker,controller."},
	{Name: "producer.id.expiration.check.interval.ms", Type: Int, Default: "600000", Internal: true, Min: 1, Max: math.MaxInt32,
		Doc: "Interval in milliseconds between checks for expired producer IDs."},
	{Name: "producer.id.expiration.ms", Type: Int, Default: "86400000", Min: 1, Max: math.MaxInt32,
		Doc: "Time in milliseconds without a write after which a partition discards the state of a producer ID. " +
			"A jump of the wall clock counts only after an hour."},
	{Name: "producer.id.min.retention.ms", Type: Int, Default: "900000", Internal: true, Min: 1, Max: math.MaxInt32,
		Doc: "Time in milliseconds without a write after which a broker that is short of memory may evict the state " +
			"of a producer ID. Keep it above the delivery.timeout.ms of your producers."},
	{Name: "producer.state.max.bytes", Type: Long, Default: "0", Internal: true, Min: 0, Max: math.MaxInt64 / 2,
		Doc: "Maximum memory in bytes for the state of idempotent producers. Above half of it, the broker evicts " +
			"idle producers. At the limit, it delays new ones. 0 derives the value from the node's memory limit."},
	{Name: "queued.max.request.bytes", Type: Long, Default: "268435456", Min: math.MinInt64, Max: math.MaxInt64,
		Doc: "Maximum bytes of requests held in memory. At the limit, the broker stops reading new requests. 0 or " +
			"less means a quarter of the node's memory limit, which also caps the default."},
	{Name: "quota.window.size.seconds", Type: Int, Default: "1", Min: 1, Max: math.MaxInt32,
		Doc: "Seconds of unused quota that a client can accumulate for a burst. Does not apply to " +
			"controller_mutation_rate."},
	{Name: AlterLogDirsRate, Type: Long, Default: "9223372036854775807", Max: math.MaxInt64, Internal: true,
		Doc: "Maximum bytes per second that this broker copies when it moves replicas between its log directories."},
	{Name: replicaFetchersKey, Type: Int, Default: "1", Min: 1, Max: math.MaxInt32,
		Doc: "Number of connections on which a follower copies from one leader into one log directory. More " +
			"connections lower the latency of acks=all on disks with slow syncs, and use more CPU time. A follower " +
			"opens at most 121 for one leader."},
	{Name: "replica.fetch.backoff.ms", Type: Int, Default: "1000", Min: 0, Max: math.MaxInt32,
		Doc: "Time in milliseconds that a follower waits after a fetch error before it retries."},
	{Name: "replica.fetch.max.bytes", Type: Int, Default: "1048576", Min: 0, Max: math.MaxInt32,
		Doc: "Maximum bytes per partition that a follower requests in one fetch. The leader still returns a first " +
			"batch that is larger."},
	{Name: "replica.fetch.min.bytes", Type: Int, Default: "1", Min: 0, Max: math.MaxInt32,
		Doc: "Minimum bytes that the leader collects before it responds to a follower's fetch. The wait ends after " +
			"replica.fetch.wait.max.ms."},
	{Name: "replica.fetch.response.max.bytes", Type: Int, Default: "10485760", Min: 0, Max: math.MaxInt32,
		Doc: "Maximum bytes that a follower requests in one fetch, for all partitions together."},
	{Name: "replica.fetch.wait.max.ms", Type: Int, Default: "500", Min: 0, Max: math.MaxInt32,
		Doc: "Maximum time in milliseconds that the leader holds a follower's fetch while it waits for " +
			"replica.fetch.min.bytes."},
	{Name: "replica.high.watermark.checkpoint.interval.ms", Type: Long, Default: "5000", Min: 1, Max: math.MaxInt64,
		Doc: "Interval in milliseconds at which the broker saves the high watermarks to disk."},
	{Name: "replica.lag.time.max.ms", Type: Long, Default: "30000", Min: 1, Max: math.MaxInt64,
		Doc: "Time in milliseconds after which the leader removes a follower that has not caught up from the in-sync " +
			"replicas (ISR)."},
	{Name: "replica.selector.class", Type: String,
		Doc: "Set to " + RackAwareSelector + " to let consumers fetch from a replica in their client.rack. " +
			"Otherwise, consumers fetch from the leader."},
	{Name: "replica.socket.timeout.ms", Type: Int, Default: "30000", Min: math.MinInt32, Max: math.MaxInt32,
		Doc: "Milliseconds without progress after which a follower's fetch fails. " +
			"If not set, the follower retries after 2 s and doubles the wait up to the default."},
	{Name: "request.timeout.ms", Type: Int, Default: "30000", Min: math.MinInt32, Max: math.MaxInt32,
		Doc: "Milliseconds without progress after which a transaction marker or verification request fails. " +
			"If not set, the broker retries after 5 s and doubles the wait up to the default."},
	{Name: "sasl.enabled.mechanisms", Type: List, Default: "GSSAPI",
		Doc: "SASL mechanisms that clients can use: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and GSSAPI " +
			"(Kerberos)."},
	{Name: "sasl.jaas.config", Type: Password,
		Doc: "JAAS configuration in Kafka's format. It defines the users of the PLAIN mechanism, and the user name " +
			"and password with which this node authenticates to other nodes, or its Kerberos keytab and principal."},
	{Name: "sasl.kerberos.principal.to.local.rules", Type: List, Default: "DEFAULT",
		Doc: "Rules that map Kerberos principals to user names. DEFAULT uses the first component of a principal in " +
			"the default realm."},
	{Name: "sasl.kerberos.service.name", Type: String,
		Doc: "First component of the Kerberos principals of the other nodes. If empty, that of this node's principal."},
	{Name: "sasl.login.callback.handler.class", Type: Class,
		Doc: "Java class that obtains SASL credentials. Not required. For OAUTHBEARER, only Kafka's built-in handler " +
			"is accepted."},
	{Name: "sasl.login.read.timeout.ms", Type: Int, Default: "10000", Min: math.MinInt32, Max: math.MaxInt32,
		Doc: "Time in milliseconds to wait for a response from the OAuth identity provider."},
	{Name: "sasl.login.retry.backoff.max.ms", Type: Long, Default: "10000", Min: math.MinInt64, Max: math.MaxInt64,
		Doc: "Maximum time in milliseconds between attempts to obtain a token from the OAuth identity provider."},
	{Name: "sasl.login.retry.backoff.ms", Type: Long, Default: "100", Min: math.MinInt64, Max: math.MaxInt64,
		Doc: "Initial time in milliseconds between attempts to obtain an OAuth token. It doubles after each failure, " +
			"up to sasl.login.retry.backoff.max.ms."},
	{Name: "sasl.mechanism.controller.protocol", Type: String, Default: "GSSAPI",
		Doc: "SASL mechanism with which this node authenticates to controllers: PLAIN, OAUTHBEARER or GSSAPI."},
	{Name: "sasl.mechanism.inter.broker.protocol", Type: String, Default: "GSSAPI",
		Doc: "SASL mechanism with which this node authenticates to other brokers."},
	{Name: "sasl.oauthbearer.client.credentials.client.id", Type: String,
		Doc: "OAuth client ID with which this node requests its own tokens from the identity provider."},
	{Name: "sasl.oauthbearer.client.credentials.client.secret", Type: Password,
		Doc: "OAuth client secret with which this node requests its own tokens from the identity provider."},
	{Name: "sasl.oauthbearer.allow.unverified.audience", Type: Bool, Default: "false",
		Doc: "Whether the broker accepts OAuth tokens with any audience when sasl.oauthbearer.expected.audience " +
			"is empty."},
	{Name: "sasl.oauthbearer.allow.unverified.issuer", Type: Bool, Default: "false",
		Doc: "Whether the broker accepts OAuth tokens of any issuer when sasl.oauthbearer.expected.issuer is empty."},
	{Name: "sasl.oauthbearer.clock.skew.seconds", Type: Int, Default: "30", Min: math.MinInt32, Max: math.MaxInt32,
		Doc: "Clock difference in seconds that the broker tolerates when it checks the validity period of an " +
			"OAuth token."},
	{Name: "sasl.oauthbearer.expected.audience", Type: List,
		Doc: "Accepted audiences of OAuth tokens. A token must contain one of them. If empty, the broker rejects " +
			"tokens that have an audience."},
	{Name: "sasl.oauthbearer.expected.issuer", Type: String,
		Doc: "Issuer that an OAuth token must contain. OAUTHBEARER requires it, unless " +
			"sasl.oauthbearer.allow.unverified.issuer is true."},
	{Name: "sasl.oauthbearer.jwks.endpoint.refresh.ms", Type: Long, Default: "3600000", Min: math.MinInt64, Max: math.MaxInt64,
		Doc: "Interval in milliseconds at which the broker reloads the identity provider's public keys (JWKS). A " +
			"token with an unknown key triggers an immediate reload."},
	{Name: "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", Type: Long, Default: "10000", Min: math.MinInt64, Max: math.MaxInt64,
		Doc: "Maximum time in milliseconds between attempts to load the identity provider's public keys (JWKS)."},
	{Name: "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", Type: Long, Default: "100", Min: math.MinInt64, Max: math.MaxInt64,
		Doc: "Initial time in milliseconds between attempts to load the identity provider's public keys (JWKS). It " +
			"doubles after each failure."},
	{Name: "sasl.oauthbearer.jwks.endpoint.url", Type: String,
		Doc: "URL of the identity provider's public keys (JWKS), with the scheme https, http or file."},
	{Name: "sasl.oauthbearer.scope", Type: String,
		Doc: "OAuth scope that this node requests for its own tokens."},
	{Name: "sasl.oauthbearer.sub.claim.name", Type: String, Default: "sub",
		Doc: "Name of the claim in an OAuth token that contains the user name."},
	{Name: "sasl.oauthbearer.token.endpoint.url", Type: String,
		Doc: "URL from which this node obtains its own OAuth tokens. A file: URL names a file in which another " +
			"program stores the token."},
	{Name: "sasl.server.max.receive.size", Type: Int, Default: "524288", Min: math.MinInt32, Max: math.MaxInt32,
		Doc: "Maximum size in bytes of a request from a client that has not yet authenticated."},
	{Name: "security.inter.broker.protocol", Type: String, Default: "PLAINTEXT", Valid: protocolNames,
		Doc: "Security protocol of the listener that brokers use to connect to each other. An alternative to " +
			"inter.broker.listener.name."},
	{Name: HealingDelayKey, Type: Int, Default: "900000", Internal: true, Min: 1000, Max: math.MaxInt32,
		Doc: "Time in milliseconds for which the online brokers must be unchanged before self-healing moves replicas."},
	{Name: HealingExcludedBrokersKey, Type: List, Internal: true, Optional: true,
		Doc: "Comma-separated IDs of the brokers to which and from which self-healing moves no replicas."},
	{Name: HealingExcludedTopicsKey, Type: String, Internal: true, Optional: true,
		Doc: "Regular expression for the whole names of the topics that self-healing never reassigns."},
	{Name: HealingGoalsKey, Type: List, Default: "", Internal: true, Optional: true,
		Valid: []string{"dead-brokers", "racks", "disks", "new-brokers"},
		Doc: "Comma-separated problems that the cluster repairs by reassigning partitions. If empty, self-healing is " +
			"off."},
	{Name: HealingModeKey, Type: String, Default: "act", Internal: true, Valid: []string{"act", "report"},
		Doc: "Whether self-healing starts reassignments (act), or only reports those that it would start (report)."},
	{Name: HealingOverridesKey, Type: List, Internal: true, Optional: true,
		Doc: "Goals that self-healing has suspended because they would undo an operator's reassignment, such as " +
			"new-brokers:4. Self-healing maintains this dynamic property. Delete it to resume the goals."},
	{Name: "share.coordinator.cold.partition.snapshot.interval.ms", Type: Int, Default: "300000",
		Min: 1, Max: math.MaxInt32, Internal: true,
		Doc: "Time in milliseconds after which the share coordinator writes a new snapshot of an idle share " +
			"partition, so that it can delete older records of __share_group_state."},
	{Name: "share.coordinator.snapshot.update.records.per.snapshot", Type: Int, Default: "500", Min: 0, Max: 500,
		Doc: "Number of update records that the share coordinator writes between two snapshots of a share " +
			"partition."},
	{Name: "share.coordinator.state.topic.min.isr", Type: Short, Default: "2", Min: 1, Max: math.MaxInt16,
		Doc: "Value of min.insync.replicas with which the __share_group_state topic is created. It is capped at " +
			"the topic's replication factor. If not set, a topic with two replicas gets 1."},
	{Name: "share.coordinator.state.topic.num.partitions", Type: Int, Default: "50", Min: 1, Max: math.MaxInt32,
		Doc: "Number of partitions with which the __share_group_state topic is created."},
	{Name: "share.coordinator.state.topic.prune.interval.ms", Type: Int, Default: "300000",
		Min: 1, Max: math.MaxInt32, Internal: true,
		Doc: "Interval in milliseconds at which the share coordinator deletes obsolete records of " +
			"__share_group_state."},
	{Name: "share.coordinator.state.topic.replication.factor", Type: Short, Default: "3", Min: 1, Max: math.MaxInt16,
		Doc: "Replication factor with which the __share_group_state topic is created. If not set, a cluster with " +
			"fewer than 3 brokers uses all of them."},
	{Name: "share.coordinator.state.topic.segment.bytes", Type: Int, Default: "104857600", Min: 1, Max: math.MaxInt32,
		Doc: "Value of segment.bytes with which the __share_group_state topic is created. Values below 1 MiB " +
			"count as 1 MiB."},
	{Name: "share.coordinator.write.timeout.ms", Type: Int, Default: "5000", Min: 1, Max: math.MaxInt32,
		Doc: "Time in milliseconds that the share coordinator waits for the replicas to store a write before it " +
			"returns an error."},
	{Name: "socket.connection.setup.timeout.max.ms", Type: Long, Default: "5000",
		Min: math.MinInt64, Max: math.MaxInt64,
		Doc: "Limit in milliseconds up to which socket.connection.setup.timeout.ms doubles after each timeout."},
	{Name: "socket.connection.setup.timeout.ms", Type: Long, Default: "2000", Min: math.MinInt64, Max: math.MaxInt64,
		Doc: "Milliseconds without progress after which an attempt to connect to another node fails, " +
			"including the TLS and SASL handshakes."},
	{Name: "socket.receive.buffer.bytes", Type: Int, Default: "-1", Min: -1, Max: math.MaxInt32,
		Doc: "Size in bytes of the socket receive buffer (SO_RCVBUF) of client connections. -1 uses the operating " +
			"system's default."},
	{Name: "socket.request.max.bytes", Type: Int, Default: "104857600", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum size of a request in bytes."},
	{Name: "socket.send.buffer.bytes", Type: Int, Default: "-1", Min: -1, Max: math.MaxInt32,
		Doc: "Size in bytes of the socket send buffer (SO_SNDBUF) of client connections. -1 uses the operating " +
			"system's default."},
	{Name: "ssl.allow.dn.changes", Type: Bool, Default: "false",
		Doc: "Whether a dynamic keystore change can change the subject of a listener's certificate."},
	{Name: "ssl.allow.san.changes", Type: Bool, Default: "false",
		Doc: "Whether a dynamic keystore change can remove subject alternative names from a listener's certificate."},
	{Name: "ssl.cipher.suites", Type: List,
		Doc: "Names of the enabled TLS 1.2 cipher suites. If empty, a secure default set applies. The TLS 1.3 cipher " +
			"suites are always enabled."},
	{Name: "ssl.client.auth", Type: String, Default: "none", Valid: []string{"required", "requested", "none"},
		Doc: "Whether clients must present a TLS certificate (mutual TLS). With requested, the certificate is " +
			"optional."},
	{Name: "ssl.enabled.protocols", Type: List, Default: "TLSv1.2,TLSv1.3",
		Doc: "Enabled TLS versions: TLSv1.2, TLSv1.3 or both."},
	{Name: "ssl.endpoint.identification.algorithm", Type: String, Default: "https",
		Doc: "With https, this node verifies that another node's certificate matches its host name. An empty value " +
			"disables host name verification."},
	{Name: "ssl.key.password", Type: Password, Doc: "Password of the private key in the key store."},
	{Name: "ssl.keystore.certificate.chain", Type: Password,
		Doc: "TLS certificate chain of this node, as PEM text. An alternative to ssl.keystore.location."},
	{Name: "ssl.keystore.key", Type: Password,
		Doc: "TLS private key of this node, as PEM text (PKCS #8). An alternative to ssl.keystore.location."},
	{Name: "ssl.keystore.location", Type: String,
		Doc: "Path of the key store: a PEM or PKCS #12 file with this node's private key and certificate chain."},
	{Name: "ssl.keystore.password", Type: Password, Doc: "Password of the key store file in ssl.keystore.location."},
	{Name: "ssl.keystore.type", Type: String, Default: "JKS",
		Doc: "Format of the key store. Not required, because the node detects PEM and PKCS #12 from the file. JKS " +
			"files are not supported."},
	{Name: "ssl.principal.mapping.rules", Type: String, Default: "DEFAULT",
		Doc: "Rules that map the distinguished name in a client certificate to a user name, in Kafka's syntax."},
	{Name: "ssl.truststore.certificates", Type: Password,
		Doc: "Trusted certificate authority (CA) certificates, as PEM text. An alternative to " +
			"ssl.truststore.location."},
	{Name: "ssl.truststore.location", Type: String,
		Doc: "Path of the trust store: a PEM or PKCS #12 file with the trusted certificate authority (CA) " +
			"certificates."},
	{Name: "ssl.truststore.password", Type: Password,
		Doc: "Password of the trust store file in ssl.truststore.location."},
	{Name: "ssl.truststore.type", Type: String, Default: "JKS",
		Doc: "Format of the trust store. Not required, because the node detects PEM and PKCS #12 from the file. JKS " +
			"files are not supported."},
	{Name: "super.users", Type: String, Internal: true,
		Doc: "Principals that have all permissions regardless of ACLs, separated by semicolons. Example: " +
			"User:admin;User:broker."},
	{Name: "telemetry.max.bytes", Type: Int, Default: "1048576", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum size in bytes of the metrics in one push from a client, before and after decompression."},
	{Name: PolicyExemptKey, Type: String, Internal: true, Optional: true,
		Doc: "Regular expression for the names of topics to which the name pattern and the rules of the topic " +
			"policy do not apply."},
	{Name: PolicyNameKey, Type: String, Internal: true, Optional: true,
		Doc: "Regular expression that the whole name of a new topic must match."},
	{Name: PolicyProtectedKey, Type: String, Internal: true, Optional: true,
		Doc: "Regular expression for the whole names of protected topics. Brokers reject requests that would delete " +
			"such a topic or its records, or shorten its retention, also from super users."},
	{Name: PolicyRulesKey, Type: List, Internal: true, Optional: true,
		Doc: "Comma-separated bounds on the partitions, replication factor and properties of topics, such as " +
			"replication.factor>=3."},
	{Name: TimeoutCheckKey, Type: Int, Default: "10000", Min: 1, Max: math.MaxInt32,
		Doc: "Interval in milliseconds between checks for transactions that have timed out. A producer can still " +
			"commit until the next check."},
	{Name: "transaction.max.timeout.ms", Type: Int, Default: "900000", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum transaction timeout in milliseconds that a producer can request."},
	{Name: "transaction.partition.verification.enable", Type: Bool, Default: "true",
		Doc: "Whether the leader verifies with the transaction coordinator that a transaction is open before it " +
			"appends records for it. With false, a late batch can cause a hanging transaction."},
	{Name: "transaction.remove.expired.transaction.cleanup.interval.ms", Type: Int, Default: "3600000", Min: 1,
		Max: math.MaxInt32, Doc: "Interval in milliseconds between checks for expired transactional IDs."},
	{Name: "transaction.state.log.min.isr", Type: Int, Default: "2", Min: 1, Max: math.MaxInt32,
		Doc: "Value of min.insync.replicas with which the __transaction_state topic is created. It is capped at the " +
			"topic's replication factor. If not set, a topic with two replicas gets 1."},
	{Name: "transaction.state.log.num.partitions", Type: Int, Default: "50", Min: 1, Max: math.MaxInt32,
		Doc: "Number of partitions with which the __transaction_state topic is created."},
	{Name: "transaction.state.log.replication.factor", Type: Short, Default: "3", Min: 1, Max: math.MaxInt16,
		Doc: "Replication factor with which the __transaction_state topic is created. If not set, a cluster with " +
			"fewer than 3 brokers uses all of them."},
	{Name: "transactional.id.expiration.ms", Type: Int, Default: "604800000", Min: 1, Max: math.MaxInt32,
		Doc: "Time in milliseconds after which the coordinator discards an unused transactional ID."},
	{Name: "unclean.leader.election.enable", Type: Bool, Default: "false",
		Doc: "Whether, by default, an out-of-sync replica can become leader when no in-sync replica is available. " +
			"This can lose acknowledged records."},
	{Name: machineKey, Type: String, Internal: true,
		Doc: "Host name that the node advertises for a listener without a host. If empty, the node uses the host " +
			"name of the machine."},
	{Name: "admin.listener", Type: String, Default: "127.0.0.1:9644",
		Doc: "HTTP address, as HOST:PORT, for health checks (/livez, /readyz), metrics (/metrics) and the console. " +
			"An empty value disables it."},
	{Name: "cluster.color", Type: String, Valid: []string{"", "red", "orange", "yellow", "green", "teal", "blue", "purple", "pink"}, AnyCase: true, Internal: true,
		Doc: "Color that identifies the cluster in the console. If empty, the console derives a color from the " +
			"cluster name."},
	{Name: "cluster.name", Type: String, Internal: true,
		Doc: "Name of the cluster in the console. Use the same value on all nodes. If empty, the console shows the " +
			"cluster ID."},
	{Name: HTTPProxyListenerKey, Type: String, Internal: true,
		Doc: "Address, as HOST:PORT, of the HTTP API for producing and reading records. The usual port is 8082. An " +
			"empty value disables it."},
	{Name: "http.proxy.ssl", Type: Bool, Optional: true, Internal: true, Doc: HTTPSDoc(HTTPProxyListenerKey)},
	{Name: "schema.registry.advertised.url", Type: String, Internal: true,
		Doc: "URL of this node's schema registry that the CLI and the console discover. If empty, the node derives " +
			"it from schema.registry.listener."},
	{Name: RegistryAssignedKey, Type: String, Internal: true,
		Doc: "Summary of the schema IDs that this broker has assigned. The broker stores it as a dynamic property, " +
			"so that the registry does not reuse IDs that its topic has lost. Do not set it."},
	{Name: "schema.registry.compatibility.level", Type: String, Default: "BACKWARD", AnyCase: true, Internal: true,
		Valid: []string{"none", "backward", "backward_transitive", "forward", "forward_transitive", "full",
			"full_transitive"},
		Doc: "Compatibility level of the schema registry until you set one with PUT /config. Use the same value on " +
			"all nodes."},
	{Name: "client.telemetry.enable", Type: Bool, Default: "true", Internal: true,
		Doc: "Whether the broker accepts metrics from clients (KIP-714). Clients push them only if you subscribe."},
	{Name: telemetryEndpointKey, Type: String, Internal: true,
		Doc: "OTLP/HTTP URL to which the broker forwards client metrics, such as http://localhost:4318/v1/metrics."},
	{Name: RegistryListenerKey, Type: String, Internal: true,
		Doc: "HTTP address, as HOST:PORT, of the schema registry. The usual port is 8081. An empty value disables it."},
	{Name: "schema.registry.max.schema.bytes", Type: Int, Default: "1000000", Min: 1, Max: 4 << 20, Internal: true,
		Doc: "Maximum size in bytes of the text of a new schema."},
	{Name: "schema.registry.max.writes.per.second", Type: Int, Default: "100", Min: 1, Max: math.MaxInt32,
		Internal: true,
		Doc: "Maximum rate of schema registry requests that contain a schema or make a change, per user " +
			"and node."},
	{Name: RegistryRestoredKey, Type: String, Internal: true,
		Doc: "Identifies the latest restore, as a dynamic property for all brokers. After it changes, the schema " +
			"registry skips the IDs that the backup may lack. odradek restore sets it."},
	{Name: "schema.registry.ssl", Type: Bool, Optional: true, Internal: true, Doc: HTTPSDoc(RegistryListenerKey)},
	{Name: "schema.registry.topic", Type: String, Default: "_schemas", Internal: true,
		Doc: "Topic that stores the schemas. Use the same value on all brokers, because schema validation reads it."},
	{Name: "schema.registry.yield.group", Type: String, Default: "schema-registry", Internal: true,
		Doc: "Leader election group of another schema registry that uses the same topic. While this group has " +
			"members, the built-in registry is read-only. An empty value disables the check."},
}, groupSourceKeys, tierKeys, mirrorKeys, icebergKeys)

// StandardAuthorizer is the one class that authorizer.class.name may name: what it does is done here.
const StandardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

const noPlugIns = "Odradek cannot load Java plug-in classes"

const noPolicyClasses = noPlugIns + "; use " + PolicyRulesKey + " and " + PolicyNameKey + " instead"

// topicSynonyms are the node's keys that give topic configs their defaults (Kafka's ServerTopicConfigSynonyms).
var topicSynonyms = [][2]string{
	{"cleanup.policy", "log.cleanup.policy"},
	{"compression.gzip.level", "compression.gzip.level"},
	{"compression.lz4.level", "compression.lz4.level"},
	{"compression.type", "compression.type"},
	{"compression.zstd.level", "compression.zstd.level"},
	{"delete.retention.ms", "log.cleaner.delete.retention.ms"},
	{"file.delete.delay.ms", "log.segment.delete.delay.ms"},
	{"flush.messages", "log.flush.interval.messages"},
	{"flush.ms", "log.flush.interval.ms"},
	{"index.interval.bytes", "log.index.interval.bytes"},
	{"local.retention.bytes", "log.local.retention.bytes"},
	{"local.retention.ms", "log.local.retention.ms"},
	{"max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"},
	{"max.decompressed.message.bytes", "max.decompressed.message.bytes"},
	{"max.message.bytes", "message.max.bytes"},
	{"message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms"},
	{"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms"},
	{"message.timestamp.type", "log.message.timestamp.type"},
	{"min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio"},
	{"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"},
	{"min.insync.replicas", "min.insync.replicas"},
	{"preallocate", "log.preallocate"},
	{"remote.copy.lag.bytes", "log.remote.copy.lag.bytes"},
	{"remote.copy.lag.ms", "log.remote.copy.lag.ms"},
	{"retention.bytes", "log.retention.bytes"},
	{"retention.ms", "log.retention.ms"},
	{"segment.bytes", "log.segment.bytes"},
	{"segment.index.bytes", "log.index.size.max.bytes"},
	{"segment.jitter.ms", "log.roll.jitter.ms"},
	{"segment.ms", "log.roll.ms"},
	{"unclean.leader.election.enable", "unclean.leader.election.enable"},
}

// IgnoreCase is the key that says that folders cannot differ in letter case alone.
const IgnoreCase = "log.dirs.ignore.case"
