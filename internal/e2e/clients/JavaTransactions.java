import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Runs Apache Kafka's transactional producer with its defaults, alone and with a consumer's offsets. Prints lines of
 * the form "name<TAB>result". The topics "in" and "out" have one partition.
 */
public class JavaTransactions {
    static final Properties COMMON = new Properties();

    public static void main(String[] args) throws Exception {
        COMMON.put("bootstrap.servers", args[0]);
        KafkaProducer<String, String> first = producer("writer");
        report("commits and aborts", () -> {
            for (int i = 0; i < 6; i++) {
                first.beginTransaction();
                for (int n = 0; n < 3; n++) {
                    first.send(new ProducerRecord<>("in", 0, null, i + "." + n));
                }
                if (i % 2 == 0) {
                    first.commitTransaction();
                } else {
                    first.flush(); // Otherwise the records are not sent.
                    first.abortTransaction();
                }
            }
            return read("in", 9);
        });
        report("without records", () -> {
            first.beginTransaction();
            first.commitTransaction();
            first.beginTransaction();
            first.abortTransaction();
            first.beginTransaction();
            first.send(new ProducerRecord<>("in", 0, null, "last"));
            first.commitTransaction();
            return read("in", 10).get(9);
        });
        report("a group's offsets", () -> {
            passOn("passer", 4, false);
            passOn("passer", 4, true);
            passOn("passer", 6, true);
            return read("out", 10);
        });
        report("replaced", () -> {
            try (KafkaProducer<String, String> second = producer("writer")) {
                first.beginTransaction();
                first.send(new ProducerRecord<>("in", 0, null, "of nobody")).get();
                first.commitTransaction();
                return "not noticed";
            } catch (java.util.concurrent.ExecutionException e) {
                return e.getCause().getClass().getSimpleName();
            }
        });
        first.close(Duration.ofSeconds(5));
    }

    static KafkaProducer<String, String> producer(String id) {
        Properties p = new Properties();
        p.putAll(COMMON);
        p.put("transactional.id", id);
        KafkaProducer<String, String> producer = new KafkaProducer<>(p, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    static KafkaConsumer<String, String> consumer(String group) {
        Properties p = new Properties();
        p.putAll(COMMON);
        p.put("group.id", group);
        p.put("enable.auto.commit", "false");
        p.put("auto.offset.reset", "earliest");
        p.put("isolation.level", "read_committed");
        return new KafkaConsumer<>(p, new StringDeserializer(), new StringDeserializer());
    }

    /** Returns the first values that were committed. */
    static List<String> read(String topic, int count) {
        List<String> values = new ArrayList<>();
        try (KafkaConsumer<String, String> c = consumer("reader of " + topic)) {
            c.assign(List.of(new TopicPartition(topic, 0)));
            c.seekToBeginning(List.of(new TopicPartition(topic, 0)));
            while (values.size() < count) {
                c.poll(Duration.ofSeconds(1)).forEach(r -> values.add(r.value()));
            }
        }
        return values;
    }

    /**
     * Consumes the given number of records as a group member, copies them to another topic, and ends the transaction
     * that holds the copies and the offsets.
     */
    static void passOn(String group, int count, boolean commit) throws Exception {
        try (KafkaProducer<String, String> producer = producer(group); KafkaConsumer<String, String> c = consumer(group)) {
            c.subscribe(List.of("in"));
            producer.beginTransaction();
            Map<TopicPartition, OffsetAndMetadata> at = new HashMap<>();
            for (int n = 0; n < count;) {
                ConsumerRecords<String, String> records = c.poll(Duration.ofSeconds(1));
                for (ConsumerRecord<String, String> r : records) {
                    if (n++ < count) {
                        producer.send(new ProducerRecord<>("out", 0, null, r.value())).get();
                        at.put(new TopicPartition("in", 0), new OffsetAndMetadata(r.offset() + 1));
                    }
                }
            }
            producer.sendOffsetsToTransaction(at, c.groupMetadata());
            if (commit) {
                producer.commitTransaction();
            } else {
                producer.abortTransaction();
            }
        }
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
