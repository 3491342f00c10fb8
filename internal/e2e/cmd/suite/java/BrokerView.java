package suite;

import static java.util.Map.entry;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import kafka.cluster.Partition;
import kafka.network.SocketServer;
import kafka.server.KafkaApis;
import kafka.server.ReplicaManager;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.security.authenticator.CredentialCache;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCache;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.group.Group;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.security.CredentialProvider;
import org.apache.kafka.server.BrokerLifecycleManager;
import org.apache.kafka.storage.internals.log.LogFileUtils;
import org.apache.kafka.storage.internals.log.LogManager;
import org.apache.kafka.storage.internals.log.LogOffsetMetadata;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import scala.Option;
import scala.jdk.javaapi.OptionConverters;

/** Exposes the broker state that tests can get from outside: its metadata log, metrics and files. */
final class BrokerView {
    private final Node node;

    private BrokerView(Node node) {
        this.node = node;
    }

    static Map<String, Hollow.Answer> of(Node node) {
        var view = new BrokerView(node);
        return Map.ofEntries(
            entry("startup", args -> {
                node.startBroker();
                return null;
            }),
            entry("shutdown", args -> {
                node.stopBroker();
                return null;
            }),
            entry("awaitShutdown", args -> null), // shutdown waits
            entry("isShutdown", args -> !node.isBroker()),
            entry("brokerState", args -> node.isBroker() ? BrokerState.RUNNING : BrokerState.NOT_RUNNING),
            entry("boundPort", view::port),
            entry("socketServer", args -> Hollow.of(SocketServer.class, Map.of("boundPort", view::port))),
            entry("metadataCache", args -> node.image.cache()),
            entry("authorizerPlugin", args -> Acls.plugin(node)),
            entry("raftManager", args -> ControllerView.raft(node)),
            entry("dataPlaneRequestProcessor", args -> view.apis()),
            entry("quotaManagers", args -> Quotas.managers(node)),
            entry("replicaManager", args -> view.replicas()),
            entry("logManager", args -> view.logs()),
            entry("remoteLogManagerOpt", args -> Tiering.manager(node)),
            entry("credentialProvider", args -> view.credentials()),
            entry("tokenCache", args -> view.tokens()),
            entry("lifecycleManager", args -> Hollow.of(BrokerLifecycleManager.class,
                Map.of("brokerEpoch", a -> node.image.read().cluster().broker(node.id).epoch()))),
            entry("groupCoordinator", args -> Hollow.of(GroupCoordinator.class, Map.of("groupMetadataTopicConfigs",
                a -> Map.of("cleanup.policy", "compact", "compression.type", "producer", "segment.bytes",
                    "" + node.config().groupCoordinatorConfig().offsetsTopicSegmentBytes())))));
    }

    private Object port(Object[] args) {
        Integer port = node.brokerPorts.get(((ListenerName) args[0]).value());
        if (port == null) {
            throw new org.apache.kafka.common.KafkaException("node " + node.id + " does not listen at " + args[0]);
        }
        return port;
    }

    private KafkaApis apis() {
        return Hollow.of(KafkaApis.class, Map.of(
            "brokerId", args -> node.id,
            "quotas", args -> Quotas.managers(node),
            "metadataCache", args -> node.image.cache(),
            "authorizerPlugin", args -> Acls.plugin(node),
            "isConsumerGroupProtocolEnabled", args ->
                node.config().groupCoordinatorRebalanceProtocols().contains(Group.GroupType.CONSUMER)
                    && node.image.read().features().finalizedVersions().getOrDefault("group.version", (short) 0) > 0));
    }

    private ReplicaManager replicas() {
        return Hollow.of(ReplicaManager.class, Map.of(
            "metadataCache", args -> node.image.cache(),
            "logManager", args -> logs(),
            "onlinePartition", args -> OptionConverters.toScala(partition((TopicPartition) args[0])),
            "localLog", args -> OptionConverters.toScala(log((TopicPartition) args[0])),
            "getLog", args -> OptionConverters.toScala(log((TopicPartition) args[0])),
            "localLogOrException", args -> log((TopicPartition) args[0]).orElseThrow()));
    }

    private LogManager logs() {
        return Hollow.of(LogManager.class, Map.of(
            "liveLogDirs", args -> node.config().logDirs().stream().map(File::new).toList(),
            "getLog", args -> args.length > 1 && (Boolean) args[1] ? future((TopicPartition) args[0])
                : log((TopicPartition) args[0])));
    }

    private PartitionRegistration state(TopicPartition partition) throws IOException {
        var topic = node.image.read().topics().getTopic(partition.topic());
        return topic == null ? null : topic.partitions().get(partition.partition());
    }

    private Optional<Partition> partition(TopicPartition name) throws Exception {
        PartitionRegistration state = state(name);
        Optional<UnifiedLog> log = log(name);
        if (state == null || log.isEmpty()) {
            return Optional.empty();
        }
        boolean leads = state.leader == node.id;
        return Optional.of(Hollow.of(Partition.class, Map.of(
            "isLeader", args -> leads,
            "leaderLogIfLocal", args -> Option.apply(leads ? log.get() : null),
            "leaderIdIfLocal", args -> Option.apply(leads ? (Integer) node.id : null),
            "leaderReplicaIdOpt", args -> Option.apply(state.leader < 0 ? null : (Integer) state.leader),
            "getLeaderEpoch", args -> state.leaderEpoch,
            "log", args -> Option.apply(log.get()))));
    }

    private List<File> directories(String pattern) {
        return node.config().logDirs().stream().map(dir -> new File(dir).listFiles((d, name) -> name.matches(pattern)))
            .filter(files -> files != null).flatMap(java.util.Arrays::stream).toList();
    }

    private Optional<UnifiedLog> future(TopicPartition partition) {
        return directories("\\Q" + partition + "\\E\\..*-future").stream().findFirst()
            .map(dir -> Hollow.of(UnifiedLog.class, Map.of("dir", args -> dir, "parentDir", args -> dir.getParent())));
    }

    /** A node creates a replica's directory only with its first record, so the path comes from the metadata. */
    private Optional<File> directory(TopicPartition partition) throws IOException {
        Optional<File> found = directories("\\Q" + partition + "\\E").stream().findFirst();
        PartitionRegistration state = found.isPresent() ? null : state(partition);
        if (state == null || !Replicas.contains(state.replicas, node.id)) {
            return found;
        }
        String in = node.config().logDirs().get(0);
        for (String dir : node.config().logDirs()) {
            if (Files.readString(Path.of(dir, "meta.properties")).contains(state.directory(node.id).toString())) {
                in = dir;
            }
        }
        return Optional.of(new File(in, partition.toString()));
    }

    private Optional<UnifiedLog> log(TopicPartition partition) throws IOException {
        return directory(partition).map(File::getAbsoluteFile).map(dir -> Hollow.of(UnifiedLog.class, Map.ofEntries(
            entry("dir", args -> dir),
            entry("parentDir", args -> dir.getParent()),
            entry("config", args -> DynamicConfigs.ofTopic(node, partition.topic())),
            entry("numberOfSegments", args -> !dir.exists() ? 1 : segments(dir).size()),
            entry("logStartOffset", args -> figure("kafka_log_log_logstartoffset", partition)),
            entry("localLogStartOffset", args -> Math.max(figure("kafka_log_log_logstartoffset", partition),
                segments(dir).stream().mapToLong(LogFileUtils::offsetFromFileName).min().orElse(-1))),
            entry("leaderEpochCache", args -> Tiering.earliestEpoch(node, partition)),
            entry("logEndOffset", args -> figure("kafka_log_log_logendoffset", partition)),
            entry("logEndOffsetMetadata", args ->
                new LogOffsetMetadata(figure("kafka_log_log_logendoffset", partition))),
            entry("appendAsLeaderWithRecordVersion", args -> plant(partition, dir, (MemoryRecords) args[0])),
            entry("maybeIncrementHighWatermark", args -> Optional.empty()), // the node advances it
            entry("size", args -> figure("kafka_log_log_size", partition)))));
    }

    private static List<String> segments(File dir) {
        String[] names = dir.list((d, name) -> name.endsWith(".log"));
        return names == null ? List.of() : List.of(names);
    }

    /** No request can write an old message format, so the records become the first segment during a restart. */
    private Object plant(TopicPartition partition, File dir, MemoryRecords records) throws Exception {
        var topic = node.image.read().topics().getTopic(partition.topic());
        node.stopBroker();
        Path segment = Files.createDirectories(dir.toPath()).resolve("%020d.log".formatted(0));
        if (segment.toFile().length() > 0) {
            throw new ReachesIntoKafka("an append to a log that is not empty");
        }
        Files.writeString(segment.resolveSibling("partition.metadata"), "version: 0\ntopic_id: " + topic.id());
        Files.write(segment, Utils.toArray(records.buffer()));
        node.startBroker();
        return null;
    }

    private long figure(String name, TopicPartition partition) {
        return node.metric("/metrics/detail", name, "topic=\"" + partition.topic() + "\"",
            "partition=\"" + partition.partition() + "\"").orElse(-1L);
    }

    private CredentialProvider credentials() {
        var provider = new CredentialProvider(ScramMechanism.mechanismNames(), null);
        var cache = Hollow.of(CredentialCache.class, Map.of("cache", named -> Hollow.of(CredentialCache.Cache.class,
            Map.of("get", user -> {
                var mechanism = org.apache.kafka.clients.admin.ScramMechanism.fromMechanismName((String) named[0]);
                var stored = node.image.read().scram().mechanisms().getOrDefault(mechanism, Map.of()).get(user[0]);
                return stored == null ? null : stored.toCredential();
            }))));
        try {
            var field = CredentialProvider.class.getField("credentialCache");
            field.setAccessible(true);
            field.set(provider, cache);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
        return provider;
    }

    private DelegationTokenCache tokens() {
        return Hollow.of(DelegationTokenCache.class, Map.of("tokens", args -> node.image.read().delegationTokens()
            .tokens().values().stream().map(token -> token.tokenInformation()).collect(Collectors.toSet())));
    }
}
