package suite;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.metadata.BeginTransactionRecord;
import org.apache.kafka.common.metadata.EndTransactionRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.server.common.KRaftVersion;

/** A node's metadata image. Kafka's own classes replay the node's metadata log up to its applied offset. */
final class Image {
    private static final String APPLIED = "kafka_server_broker_metadata_metrics_last_applied_record_offset";
    private static final int FIRST_TIER_RECORD = 10_000; // image.TypeTierStore

    private final Node node;
    private MetadataImage image = MetadataImage.EMPTY;

    Image(Node node) {
        this.node = node;
    }

    /** The offset of the last record that the node has applied, or -1 if the node does not report it. */
    long applied() {
        return node.metric("/metrics", APPLIED).orElse(-1L);
    }

    /** For a node that is down, this returns the metadata image from the last call. */
    synchronized MetadataImage read() throws IOException {
        long applied = applied();
        if (applied <= image.offset()) {
            return image;
        }
        var delta = new MetadataDelta.Builder().setImage(image).build();
        long next = image.offset() + 1;
        for (Path segment : segments()) {
            for (var batch : MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(segment))).batches()) {
                if (batch.baseOffset() < next || batch.lastOffset() > applied) {
                    continue;
                }
                if (batch.baseOffset() > next) {
                    throw new ReachesIntoKafka("metadata that only a snapshot holds");
                }
                for (var record : batch) {
                    if (!batch.isControlBatch() && isKafkas(record.value())) {
                        var bytes = new ByteBufferAccessor(record.value());
                        replay(delta, MetadataRecordSerde.INSTANCE.read(bytes, record.valueSize()).message());
                    }
                }
                next = batch.nextOffset();
            }
        }
        image = delta.apply(new MetadataProvenance(next - 1, 0, 0, true));
        return image;
    }

    /** Whether Kafka's classes can read a record. They do not know those of tiered storage and backup. */
    private static boolean isKafkas(ByteBuffer record) {
        var header = new ByteBufferAccessor(record.duplicate());
        header.readUnsignedVarint(); // the frame version
        return header.readUnsignedVarint() < FIRST_TIER_RECORD;
    }

    /** In Odradek, a metadata transaction begins and ends in one batch. */
    private static void replay(MetadataDelta delta, ApiMessage record) {
        if (!(record instanceof BeginTransactionRecord || record instanceof EndTransactionRecord)) {
            delta.replay(record);
        }
    }

    private List<Path> segments() throws IOException {
        try (var files = Files.list(Path.of(node.config().metadataLogDir(), "__cluster_metadata-0"))) {
            return files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
        }
    }

    /** A metadata cache that catches up with the node on each call. */
    KRaftMetadataCache cache() {
        return Hollow.handled(KRaftMetadataCache.class, (method, args) -> {
            var cache = new KRaftMetadataCache(node.id, () -> KRaftVersion.KRAFT_VERSION_0);
            cache.setImage(read());
            return method.invoke(cache, args);
        });
    }
}
