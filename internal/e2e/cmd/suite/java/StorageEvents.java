package suite;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.server.log.remote.storage.LocalTieredStorage;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;

/**
 * Repeats one broker's requests for segment objects on Kafka's LocalTieredStorage, whose events and files the scenario
 * tests inspect. docs/internals/object-formats.md describes the objects.
 */
final class StorageEvents implements S3Server.Listener {
    /** A segment object: its batches lie between the header and the tail. */
    record Segment(RemoteLogSegmentMetadata metadata, int tail) { }

    private static final Pattern KEY = Pattern.compile(".*/topics/([^/]+)/(\\d+)/(\\d{20})-[^/]+\\.segment");
    private static final int HEADER_SIZE = 60;
    private static final int TAIL_FIELD = 8; // the position of the header field that locates the tail

    final LocalTieredStorage storage = new LocalTieredStorage();

    private final Node node;
    private final Map<String, Segment> segments; // of all brokers, by key

    StorageEvents(Node node, String directory, Map<String, Segment> segments) {
        this.node = node;
        this.segments = segments;
        storage.configure(Map.of(LocalTieredStorage.STORAGE_DIR_CONFIG, directory,
            LocalTieredStorage.NODE_ID, node.id));
    }

    @Override
    public void stored(String key, byte[] object) throws Exception {
        Matcher name = KEY.matcher(key);
        if (!name.matches()) {
            return;
        }
        int tail = Math.toIntExact(ByteBuffer.wrap(object).getLong(TAIL_FIELD));
        byte[] batches = Arrays.copyOfRange(object, HEADER_SIZE, tail);
        byte[] footer = Arrays.copyOfRange(object, tail, object.length);
        RemoteLogSegmentMetadata metadata = describe(name, batches);
        Path log = Files.write(Files.createTempFile("segment-", ""), batches);
        Path index = Files.write(Files.createTempFile("footer-", ""), footer); // it replaces all of Kafka's indexes
        try {
            storage.copyLogSegmentData(metadata,
                new LogSegmentData(log, index, index, Optional.of(index), index, ByteBuffer.wrap(footer)));
        } finally {
            Files.delete(log);
            Files.delete(index);
        }
        segments.put(key, new Segment(metadata, tail));
    }

    private RemoteLogSegmentMetadata describe(Matcher name, byte[] batches) throws Exception {
        Uuid topic = Uuid.fromString(name.group(1));
        var partition = new TopicIdPartition(topic, Integer.parseInt(name.group(2)),
            node.image.read().topics().getTopic(topic).name());
        long lastOffset = -1;
        long maxTimestamp = -1;
        Map<Integer, Long> epochs = new HashMap<>();
        for (var batch : MemoryRecords.readableRecords(ByteBuffer.wrap(batches)).batches()) {
            lastOffset = batch.lastOffset();
            maxTimestamp = Math.max(maxTimestamp, batch.maxTimestamp());
            epochs.putIfAbsent(batch.partitionLeaderEpoch(), batch.baseOffset());
        }
        return new RemoteLogSegmentMetadata(RemoteLogSegmentId.generateNew(partition), Long.parseLong(name.group(3)),
            lastOffset, maxTimestamp, node.id, System.currentTimeMillis(), batches.length, epochs);
    }

    @Override
    public void read(String key, int from) throws Exception {
        Segment segment = segments.get(key);
        if (segment == null) {
            return;
        }
        if (from < segment.tail) {
            storage.fetchLogSegment(segment.metadata, Math.max(from - HEADER_SIZE, 0)).close();
            return;
        }
        for (IndexType index : List.of(IndexType.OFFSET, IndexType.TIMESTAMP, IndexType.TRANSACTION)) {
            storage.fetchIndex(segment.metadata, index).close();
        }
    }

    @Override
    public void deleted(String key) throws Exception {
        Segment segment = segments.remove(key);
        if (segment != null) {
            storage.deleteLogSegmentData(segment.metadata);
        }
    }
}
