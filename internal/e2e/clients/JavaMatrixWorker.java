import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** An application of scripts/e2e client-matrix. cmd/availability/matrixworker.go describes its input and output. */
public class JavaMatrixWorker {
    public static void main(String[] args) throws Exception {
        var topics = List.of(args[4], args[5]);
        Thread.ofPlatform().daemon().start(() -> consume(args[0], args[3], topics.getFirst()));
        var config = new HashMap<String, Object>(Map.of("bootstrap.servers", args[0]));
        if (!args[2].equals("0")) {
            config.put("metadata.max.age.ms", args[2]);
        }
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        new BufferedReader(new InputStreamReader(System.in)).lines().map(line -> line.split(" ")).forEach(words -> {
            for (String topic : topics.subList(0, Integer.parseInt(words[2]))) {
                var record = new ProducerRecord<>(topic, words[1], words[0]);
                try {
                    producer.send(record, (_, e) -> report(topic, words[0], e));
                } catch (KafkaException e) {
                    report(topic, words[0], e);
                }
            }
        });
    }

    static void report(String topic, String number, Exception e) {
        String record = topic + " " + number;
        System.out.println(e == null ? "@acknowledged " + record : "@failed " + record + " " + e);
    }

    static void consume(String brokers, String group, String topic) {
        Map<String, Object> config = Map.of("bootstrap.servers", brokers, "group.id", group,
            "auto.offset.reset", "earliest");
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        while (true) {
            try {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    System.out.println("@read " + topic + " " + record.value());
                }
            } catch (KafkaException e) {
                System.out.println("@error consumer: " + e);
            }
        }
    }
}
