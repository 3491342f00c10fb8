import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Writes the segments in this directory with Apache Kafka's classes. Each has 12 records, in groups
 * of four if they are compressed. Record i has the key "key" + i % 5, the value "value" + i and the
 * timestamp 1000 + i. The last one is a tombstone. Run it in this directory:
 *
 *   java -cp "$(cat "$(../../../../scripts/kafka-jars)")" Generate.java
 */
public class Generate {
    public static void main(String[] args) throws Exception {
        for (byte magic = 0; magic <= 1; magic++) {
            for (String codec : List.of("none", "gzip", "snappy", "lz4")) {
                ByteBuffer buffer = ByteBuffer.allocate(1 << 20);
                for (int base = 0; base < 12; base += 4) {
                    var builder = MemoryRecords.builder(buffer, magic, Compression.of(codec).build(),
                        TimestampType.CREATE_TIME, base);
                    for (int i = base; i < base + 4; i++) {
                        builder.append(1000 + i, ("key" + i % 5).getBytes(), i == 11 ? null : ("value" + i).getBytes());
                    }
                    builder.close();
                }
                Files.write(Path.of("v" + magic + "-" + codec + ".segment"),
                    Arrays.copyOf(buffer.array(), buffer.position()));
            }
        }
    }
}
