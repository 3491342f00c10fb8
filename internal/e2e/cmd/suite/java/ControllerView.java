package suite;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import kafka.network.SocketServer;
import kafka.raft.KafkaRaftManager;
import kafka.server.ControllerServer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.controller.Controller;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.image.loader.MetadataLoader;
import org.apache.kafka.image.publisher.ControllerRegistrationsPublisher;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.raft.RaftLog;

/** Exposes the controller state that tests can get from outside: its metadata log and its metrics. */
final class ControllerView {
    private ControllerView() { }

    static Map<String, Hollow.Answer> of(Node node, ControllerServer server) {
        return Map.of(
            "startup", args -> {
                node.startController();
                server.socketServerFirstBoundPortFuture().complete(node.controllerPorts.values().iterator().next());
                return null;
            },
            "shutdown", args -> {
                node.stopController();
                return null;
            },
            "awaitShutdown", args -> null, // shutdown waits
            "socketServer", args -> Hollow.of(SocketServer.class,
                Map.of("boundPort", a -> node.controllerPorts.get(((ListenerName) a[0]).value()),
                    "config", a -> server.config())),
            "metadataCache", args -> node.image.cache(),
            "authorizerPlugin", args -> Acls.plugin(node),
            "raftManager", args -> raft(node),
            "registrationsPublisher", args -> Hollow.of(ControllerRegistrationsPublisher.class,
                Map.of("controllers", a -> node.image.read().cluster().controllers())),
            "quotaManagers", args -> Quotas.managers(node),
            "controller", args -> controller(node));
    }

    /** The stubbed methods of the SharedServer, which brokers and controllers both have. */
    static Map<String, Hollow.Answer> shared(Node node) {
        return Map.of(
            "raftManager", args -> raft(node),
            "loader", args -> !node.alive() ? null
                : Hollow.of(MetadataLoader.class, Map.of("lastAppliedOffset", a -> node.image.applied())));
    }

    static Object raft(Node node) {
        Hollow.Answer end = args ->
            new LogOffsetMetadata(node.metric("/metrics", "kafka_server_raftmetrics_log_end_offset").orElse(0L));
        return Hollow.of(KafkaRaftManager.class,
            Map.of("raftLog", args -> Hollow.of(RaftLog.class, Map.of("endOffset", end)),
                "client", args -> Hollow.of(KafkaRaftClient.class, Map.of("leaderAndEpoch", a -> leader(node)))));
    }

    private static LeaderAndEpoch leader(Node node) {
        int id = node.metric("/metrics", "kafka_server_raftmetrics_current_leader").orElse(-1L).intValue();
        return new LeaderAndEpoch(id < 0 ? OptionalInt.empty() : OptionalInt.of(id),
            node.metric("/metrics", "kafka_server_raftmetrics_current_epoch").orElse(0L).intValue());
    }

    static boolean isActive(Node node) {
        return node.metric("/metrics", "kafka_controller_kafkacontroller_activecontrollercount").orElse(0L) == 1;
    }

    private static Controller controller(Node node) {
        return Hollow.of(Controller.class, Map.of(
            "isActive", args -> isActive(node),
            "waitForReadyBrokers", args -> {
                node.await("see " + args[0] + " brokers", () -> node.image.read().cluster().brokers().values().stream()
                    .filter(broker -> !broker.fenced()).count() >= (Integer) args[0]);
                return CompletableFuture.completedFuture(null);
            },
            "findAllTopicIds", args ->
                CompletableFuture.completedFuture(node.image.read().topics().topicNameToIdView()),
            "findTopicIds", args -> {
                Map<Object, ResultOrError<Uuid>> found = new HashMap<>();
                var ids = node.image.read().topics().topicNameToIdView();
                ((Collection<?>) args[1]).forEach(name -> found.put(name, ResultOrError.of(ids.get(name))));
                return CompletableFuture.completedFuture(found);
            }));
    }
}
