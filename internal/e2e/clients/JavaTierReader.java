import java.io.BufferedOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A reader of scripts/e2e tier-check. Arguments: BROKERS TOPIC, then OFFSET TIMESTAMP ISOLATION for each pass. A pass
 * starts at TIMESTAMP unless that is 0. It prints each record up to the end of the topic, and then a line "end".
 */
public class JavaTierReader {
    public static void main(String[] args) {
        var out = new PrintStream(new BufferedOutputStream(System.out, 1 << 16));
        for (int i = 2; i < args.length; i += 3) {
            read(args[0], args[1], Long.parseLong(args[i]), Long.parseLong(args[i + 1]), args[i + 2], out);
            out.println("end");
        }
        out.flush();
    }

    static void read(String brokers, String topic, long offset, long timestamp, String isolation, PrintStream out) {
        Map<String, Object> config = Map.of("bootstrap.servers", brokers, "isolation.level", isolation,
            "auto.offset.reset", "none", "default.api.timeout.ms", "180000", "fetch.max.wait.ms", "100");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            var times = new HashMap<TopicPartition, Long>();
            consumer.partitionsFor(topic).forEach(p -> times.put(new TopicPartition(topic, p.partition()), timestamp));
            consumer.assign(times.keySet());
            if (timestamp == 0) {
                times.keySet().forEach(p -> consumer.seek(p, offset));
            } else {
                consumer.offsetsForTimes(times).forEach((p, found) -> consumer.seek(p, found.offset()));
            }
            var ends = consumer.endOffsets(times.keySet());
            while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                for (var r : consumer.poll(Duration.ofMillis(100))) {
                    out.println(r.partition() + " " + r.offset() + " " + r.timestamp() + " " + r.value());
                }
            }
        }
    }
}
