import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Runs Apache Kafka's consumer with its defaults in a group, with manual assignment and with a subscription. Prints
 * lines of the form "name<TAB>result".
 */
public class JavaGroups {
    static final TopicPartition FIRST = new TopicPartition("t", 0);

    public static void main(String[] args) throws Exception {
        Properties p = new Properties();
        p.put("bootstrap.servers", args[0]);
        p.put("group.id", "readers");
        p.put("auto.offset.reset", "earliest");
        p.put("auto.commit.interval.ms", "50");
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(p, new ByteArraySerializer(), new ByteArraySerializer())) {
            Callable<Object> write = () -> producer.send(new ProducerRecord<>("t", 0, null, "v".getBytes())).get();
            report("assigned and sought", () -> read(p, write, c -> {
                c.assign(List.of(FIRST));
                c.seekToBeginning(List.of(FIRST));
            }));
            report("assigned, from where the group was", () -> read(p, write, c -> c.assign(List.of(FIRST))));
            report("subscribed", () -> read(p, write, c -> c.subscribe(List.of("t"))));
        }
    }

    interface Begin {
        void on(KafkaConsumer<byte[], byte[]> consumer);
    }

    /**
     * Produces two records, the second after the first was consumed and an auto-commit was due. Returns the consumed
     * offsets. Closing the consumer commits the second.
     */
    static Object read(Properties p, Callable<Object> write, Begin begin) throws Exception {
        write.call();
        List<Long> read = new ArrayList<>();
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(p, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            begin.on(consumer);
            while (read.size() < 1) {
                consumer.poll(Duration.ofSeconds(1)).forEach(r -> read.add(r.offset()));
            }
            for (int i = 0; i < 10; i++) {
                consumer.poll(Duration.ofMillis(20)).forEach(r -> read.add(r.offset()));
            }
            write.call();
            while (read.size() < 2) {
                consumer.poll(Duration.ofSeconds(1)).forEach(r -> read.add(r.offset()));
            }
        }
        return read;
    }

    static void report(String what, Callable<Object> f) {
        Object result;
        try {
            result = f.call();
        } catch (Exception e) {
            result = e.getClass().getSimpleName() + ": " + e.getMessage();
        }
        System.out.println(what + "\t" + result);
    }
}
