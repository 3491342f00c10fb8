import java.io.DataInputStream;
import java.io.EOFException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.zip.CRC32;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;

/**
 * Prints how Apache Kafka reads record batches. Each line has the sizes and CRC-32s of a batch's values, or "refused".
 * The tests in internal/e2e check the output.
 */
public class JavaFrames {
    public static void main(String[] args) throws Exception {
        if (args[0].equals("judge")) {
            judge();
        } else {
            read(args[1], args[2], Integer.parseInt(args[3]));
        }
    }

    /** Validates length-prefixed batches from stdin, as a broker does before it appends them. */
    static void judge() throws Exception {
        DataInputStream in = new DataInputStream(System.in);
        BufferSupplier buffers = BufferSupplier.create();
        for (int size; (size = lengthOrEnd(in)) >= 0; ) {
            byte[] bytes = in.readNBytes(size);
            StringBuilder line = new StringBuilder();
            try {
                for (RecordBatch batch : MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)).batches()) {
                    batch.ensureValid();
                    try (CloseableIterator<Record> records = batch.streamingIterator(buffers)) {
                        while (records.hasNext()) {
                            ByteBuffer value = records.next().value();
                            byte[] copy = new byte[value.remaining()];
                            value.get(copy);
                            tell(line, copy);
                        }
                    }
                }
            } catch (Exception e) {
                line = new StringBuilder("refused");
            }
            System.out.println(line);
        }
    }

    static int lengthOrEnd(DataInputStream in) throws Exception {
        try {
            return in.readInt();
        } catch (EOFException e) {
            return -1;
        }
    }

    static void tell(StringBuilder line, byte[] value) {
        CRC32 crc = new CRC32();
        crc.update(value);
        line.append(value.length).append(' ').append(crc.getValue());
    }

    /** Reads records with Apache Kafka's consumer. */
    static void read(String broker, String topic, int count) {
        Properties p = new Properties();
        p.put("bootstrap.servers", broker);
        p.put("auto.offset.reset", "none");
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(p, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            List<TopicPartition> all = List.of(new TopicPartition(topic, 0));
            consumer.assign(all);
            consumer.seekToBeginning(all);
            while (count > 0) {
                for (ConsumerRecord<byte[], byte[]> r : consumer.poll(Duration.ofMinutes(1))) {
                    StringBuilder line = new StringBuilder();
                    tell(line, r.value());
                    System.out.println(line);
                    count--;
                }
            }
        }
    }
}
