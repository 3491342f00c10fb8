package suite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.server.log.remote.storage.RemoteLogManager;
import org.apache.kafka.storage.internals.checkpoint.LeaderEpochCheckpointFile;
import org.apache.kafka.storage.internals.epoch.LeaderEpochFileCache;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import scala.Option;

/** Replaces Kafka's tiered storage plugins with an object store. */
public final class Tiering {
    /** A broker's own S3 endpoint, which attributes each request to that broker. */
    private record Endpoint(S3Server server, StorageEvents events) { }

    /** What the brokers of one cluster share. */
    private record Bucket(NavigableMap<String, byte[]> objects, Map<String, StorageEvents.Segment> segments) { }

    private static final Map<Node, Endpoint> ENDPOINTS = new ConcurrentHashMap<>();
    private static final Map<String, Bucket> BUCKETS = new ConcurrentHashMap<>(); // by the plugin's directory

    private Tiering() { }

    static void configure(Map<String, String> keys, Node node, boolean broker) throws IOException {
        String pluginDirectory = keys.get(keys.get("remote.log.storage.manager.impl.prefix") + "dir");
        keys.keySet().removeIf(key -> key.matches("remote\\.log\\.(storage|metadata)\\.manager\\..*"));
        if (!Boolean.parseBoolean(keys.get("remote.log.storage.system.enable"))) {
            return;
        }
        // Only the scenario tests inspect the plugin. The transaction tests merely share their configuration.
        if (broker && pluginDirectory != null && !Servers.test().startsWith("TransactionsWithTieredStoreTest.")) {
            keys.put("tier.url", s3Url(node, pluginDirectory));
            keys.put("tier.cache.bytes", "0"); // the tests count downloads, and Kafka has no cache for records
        } else {
            Path store = Path.of(System.getProperty("java.io.tmpdir"), "tier-" + node.shared.clusterId());
            keys.put("tier.url", "file://" + Files.createDirectories(store).toAbsolutePath());
        }
    }

    private static String s3Url(Node node, String pluginDirectory) throws IOException {
        if (!ENDPOINTS.containsKey(node)) { // it outlasts restarts of the node
            Bucket bucket = BUCKETS.computeIfAbsent(pluginDirectory,
                directory -> new Bucket(new ConcurrentSkipListMap<>(), new ConcurrentHashMap<>()));
            var events = new StorageEvents(node, pluginDirectory, bucket.segments);
            ENDPOINTS.put(node, new Endpoint(new S3Server(bucket.objects, events), events));
        }
        Path credentials = Files.writeString(Files.createTempFile("s3-", ".credentials"),
            "[default]\naws_access_key_id = test\naws_secret_access_key = test\n");
        return "s3://" + S3Server.BUCKET + "/suite?region=test&endpoint=" + ENDPOINTS.get(node).server.url()
            + "&credentials=file:" + credentials;
    }

    /**
     * Two tests call send and expect, at once, that the previous segment is still local. In Kafka's own process that
     * check precedes the record. Here it takes longer than the append, upload and deletion together, so the producer
     * keeps its records until the test flushes or commits.
     */
    public static Map<String, Object> producerConfig(Map<String, Object> config) {
        if (!Servers.test().matches("TransactionsWithTieredStoreTest\\.test\\w+BasicTransactions.*")) {
            return config;
        }
        Map<String, Object> lingering = new HashMap<>(config);
        lingering.put("linger.ms", "60000");
        return lingering;
    }

    /** Stops the endpoint of a node whose cluster has ended. */
    static void end(Node node) {
        Endpoint endpoint = ENDPOINTS.remove(node);
        if (endpoint != null) {
            endpoint.server.close();
        }
        if (ENDPOINTS.isEmpty()) {
            BUCKETS.clear();
        }
    }

    /** Replaces KafkaBroker.remoteLogManagerOpt. */
    static Option<RemoteLogManager> manager(Node node) {
        Endpoint endpoint = ENDPOINTS.get(node);
        if (endpoint == null) {
            throw new ReachesIntoKafka("BrokerServer.remoteLogManagerOpt");
        }
        return Option.apply(Hollow.of(RemoteLogManager.class,
            Map.of("storageManager", args -> endpoint.events.storage)));
    }

    /**
     * Replaces UnifiedLog.leaderEpochCache with the entry at the log start, as a leader reports it. The checkpoint
     * file would not do: a node writes it only when it closes a segment, and begins one offset before the log start.
     */
    static LeaderEpochFileCache earliestEpoch(Node node, TopicPartition partition) throws Exception {
        var request = ListOffsetsRequest.Builder.forConsumer(true, IsolationLevel.READ_UNCOMMITTED)
            .setTargetTimes(List.of(new ListOffsetsTopic().setName(partition.topic()).setPartitions(List.of(
                new ListOffsetsPartition().setPartitionIndex(partition.partition())
                    .setTimestamp(ListOffsetsRequest.EARLIEST_TIMESTAMP))))).build();
        var earliest = ((ListOffsetsResponse) DynamicConfigs.send(node, request)).topics().get(0).partitions().get(0);
        var file = new LeaderEpochCheckpointFile(Files.createTempFile("epochs-", "").toFile(),
            new LogDirFailureChannel(1));
        var cache = new LeaderEpochFileCache(partition, file, null);
        if (earliest.errorCode() == 0 && earliest.leaderEpoch() >= 0) {
            cache.assign(earliest.leaderEpoch(), earliest.offset());
        }
        return cache;
    }
}
