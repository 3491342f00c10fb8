import java.time.Duration;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A client of scripts/e2e mirror-check. It runs until its standard input is closed.
 *
 * <p>Arguments: bootstrap servers, topic, and optionally a group. With a group, it prints the committed records.
 * Without one, it writes transactions and aborts every third.
 */
public class JavaMirrorLoad {
    static volatile boolean running = true;

    public static void main(String[] args) throws Exception {
        Thread client = new Thread(args.length > 2 ? () -> consume(args) : () -> produce(args));
        client.setUncaughtExceptionHandler((thread, e) -> {
            e.printStackTrace();
            System.exit(1);
        });
        client.start();
        System.in.readAllBytes();
        running = false;
    }

    static void consume(String[] args) {
        Map<String, Object> config = Map.of("bootstrap.servers", args[0], "group.id", args[2], "isolation.level",
            "read_committed", "auto.offset.reset", "earliest", "auto.commit.interval.ms", 200);
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(args[1]));
            while (running) {
                StringBuilder lines = new StringBuilder();
                for (var r : consumer.poll(Duration.ofMillis(100))) {
                    lines.append(r.partition() + " " + r.offset() + " " + r.value() + "\n");
                }
                System.out.print(lines);
            }
        }
    }

    static void produce(String[] args) {
        Map<String, Object> config = Map.of("bootstrap.servers", args[0], "transactional.id", "java",
            "compression.type", "gzip");
        for (int i = 0, failures = 0; running; ) {
            try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
                for (producer.initTransactions(); running; i++) {
                    producer.beginTransaction();
                    for (int j = 0; j < 20; j++) {
                        producer.send(new ProducerRecord<>(args[1], "key" + j, "java-" + i + "-" + j));
                    }
                    producer.flush();
                    java.util.concurrent.locks.LockSupport.parkNanos(20_000_000);
                    if (i % 3 > 0) {
                        producer.commitTransaction();
                    } else {
                        producer.abortTransaction();
                    }
                }
            } catch (KafkaException e) { // a broker was killed
                if (++failures > 5) {
                    throw e;
                }
            }
        }
    }
}
