import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A worker of scripts/e2e share-check, like cmd/sharecheck/worker.go. Arguments: BROKERS TOPIC GROUP. */
public class JavaShareWorker {
    public static void main(String[] args) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", args[0], "group.id", args[2], "client.id", "java",
            "share.acknowledgement.mode", "explicit", "max.poll.records", "50");
        try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(args[1]));
            while (true) {
                var records = consumer.poll(Duration.ofSeconds(1));
                Thread.sleep(30);
                for (var record : records) {
                    if (record.value().startsWith("retry") && record.deliveryCount().orElseThrow() == 1) {
                        consumer.acknowledge(record, AcknowledgeType.RELEASE);
                        continue;
                    }
                    System.out.println("processed " + record.value() + ";");
                    boolean poison = record.value().startsWith("poison");
                    consumer.acknowledge(record, poison ? AcknowledgeType.REJECT : AcknowledgeType.ACCEPT);
                }
            }
        }
    }
}
