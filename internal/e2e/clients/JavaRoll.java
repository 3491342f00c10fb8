import java.io.FileInputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Runs Apache Kafka's clients with their defaults while cmd/beside replaces all nodes: two group members for each group
 * protocol, a transactional producer with a group that consumes its output, and Kafka Streams. The program exits if one
 * of them fails. When standard input ends, the producer stops and the others continue.
 *
 * <p>Arguments: a client.properties, a directory for the state of Kafka Streams, the topic that groups read.
 *
 * <p>It prints "read GROUP PARTITION OFFSET VALUE", "committed GROUP PARTITION OFFSET", "refused GROUP ERROR" for a
 * rejected commit, "wrote N" for a transaction, "again N ERROR" for a transaction that an error aborted, and "ended N"
 * with the total number of transactions.
 */
public class JavaRoll {
    static final int PARTITIONS = 3; // of topic "transactions"
    static volatile boolean ends;

    public static void main(String[] args) throws Exception {
        Properties common = new Properties();
        common.load(new FileInputStream(args[0]));
        for (String protocol : List.of("classic", "consumer")) {
            for (int member = 0; member < 2; member++) {
                begin(() -> consume(common, protocol, protocol, args[2]));
            }
        }
        begin(() -> consume(common, "transactions", "classic", "transactions"));
        begin(() -> JavaOnce.main(new String[] {common.getProperty("bootstrap.servers"), args[1], args[0]}));
        Thread producer = begin(() -> produce(common));
        while (System.in.read() >= 0) {
        }
        ends = true;
        producer.join();
        Thread.currentThread().join();
    }

    interface Client {
        void run() throws Exception;
    }

    static Thread begin(Client c) {
        Thread t = new Thread(() -> {
            try {
                c.run();
            } catch (Throwable e) {
                e.printStackTrace();
                Runtime.getRuntime().halt(1);
            }
        });
        t.start();
        return t;
    }

    static void consume(Properties common, String group, String protocol, String topic) {
        Properties p = new Properties();
        p.putAll(common);
        p.put("group.id", group);
        p.put("group.protocol", protocol);
        p.put("auto.offset.reset", "earliest");
        p.put("enable.auto.commit", "false");
        p.put("isolation.level", "read_committed");
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(p, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (true) {
                Map<TopicPartition, OffsetAndMetadata> done = new HashMap<>();
                StringBuilder lines = new StringBuilder();
                for (ConsumerRecord<String, String> r : consumer.poll(Duration.ofMillis(500))) {
                    lines.append("read " + group + " " + r.partition() + " " + r.offset() + " " + r.value() + "\n");
                    done.put(new TopicPartition(r.topic(), r.partition()), new OffsetAndMetadata(r.offset() + 1));
                }
                if (done.isEmpty()) {
                    continue;
                }
                say(lines.toString());
                try {
                    consumer.commitSync(done);
                    done.forEach((tp, at) -> say("committed " + group + " " + tp.partition() + " " + at.offset() + "\n"));
                } catch (CommitFailedException | RebalanceInProgressException | UnknownMemberIdException e) {
                    // The group has dropped this member, which rejoins.
                    say("refused " + group + " " + e.getClass().getSimpleName() + "\n");
                }
            }
        }
    }

    /** Runs transactions that each write a number to every partition, and aborts every fourth. */
    static void produce(Properties common) {
        Properties p = new Properties();
        p.putAll(common);
        p.put("transactional.id", "roll");
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(p, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            int n = 0;
            for (int turn = 0; !ends; turn++) {
                boolean abort = turn % 4 == 3;
                try {
                    producer.beginTransaction();
                    for (int i = 0; i < PARTITIONS; i++) {
                        producer.send(new ProducerRecord<>("transactions", i, null, abort ? "aborted" : "" + n));
                    }
                    if (abort) {
                        producer.flush(); // Otherwise the records are not sent.
                        producer.abortTransaction();
                        continue;
                    }
                    commit(producer);
                    say("wrote " + n++ + "\n");
                } catch (ProducerFencedException | AuthorizationException e) {
                    throw e;
                } catch (KafkaException e) {
                    say("again " + n + " " + e.getClass().getSimpleName() + ": " + e.getMessage() + "\n");
                    producer.abortTransaction();
                }
            }
            say("ended " + n + "\n");
        }
    }

    /** Retries a commit that times out, because it may have succeeded. */
    static void commit(KafkaProducer<String, String> producer) {
        while (true) {
            try {
                producer.commitTransaction();
                return;
            } catch (TimeoutException e) {
                say("slow commit\n");
            }
        }
    }

    static synchronized void say(String lines) {
        System.out.print(lines);
        System.out.flush();
    }
}
