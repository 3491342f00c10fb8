import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A client of scripts/e2e half-dead and leader-changes. cmd/availability/worker.go describes arguments and output. */
public class JavaAvailabilityWorker {
    static String brokers;
    static int partitions;
    static long intervalMs;
    static volatile boolean stopping;

    public static void main(String[] args) throws Exception {
        System.setProperty("log4j2.level", "WARN"); // logs the error of each response
        Thread.setDefaultUncaughtExceptionHandler((thread, e) -> fail(e));
        brokers = args[0];
        partitions = Integer.parseInt(args[1]);
        intervalMs = Long.parseLong(args[2]);
        var threads = new ArrayList<>(List.of(new Thread(() -> write())));
        if (args.length > 3) {
            threads.add(new Thread(() -> commit(args[3])));
            threads.add(new Thread(() -> transact(args[4])));
        }
        threads.forEach(Thread::start);
        System.in.readAllBytes();
        stopping = true;
    }

    static void fail(Throwable e) {
        System.out.println("fatal: " + e + ", caused by " + e.getCause());
        Runtime.getRuntime().halt(1);
    }

    static void repeat(String kind, BiConsumer<Integer, Runnable> operation) {
        for (int number = 0; !stopping; number++) {
            String line = "done " + kind + " " + number + " " + System.currentTimeMillis() + " ";
            operation.accept(number, () -> System.out.println(line + System.currentTimeMillis()));
            LockSupport.parkNanos(intervalMs * 1_000_000);
        }
    }

    static KafkaProducer<String, String> producer(Map<String, Object> config) {
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    static void write() {
        var producer = producer(Map.of("bootstrap.servers", brokers));
        repeat("writes", (number, done) -> {
            var acknowledged = new AtomicInteger();
            for (int p = 0; p < partitions; p++) {
                producer.send(new ProducerRecord<>("writes", p, "Java", number.toString()), (metadata, e) -> {
                    if (e != null) {
                        fail(e);
                    } else if (acknowledged.incrementAndGet() == partitions) {
                        done.run();
                    }
                });
            }
        });
        producer.close();
    }

    static void commit(String group) {
        Map<String, Object> config = Map.of("bootstrap.servers", brokers, "group.id", group,
            "enable.auto.commit", false);
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("commits"));
        repeat("commits", (number, done) -> {
            consumer.poll(Duration.ZERO);
            try {
                if (!consumer.assignment().isEmpty()) {
                    consumer.commitSync(Map.of(new TopicPartition("commits", 0), new OffsetAndMetadata(number)));
                    done.run();
                }
            } catch (CommitFailedException | RebalanceInProgressException | TimeoutException e) {
                System.out.println("commit failed: " + e);
            }
        });
    }

    static void transact(String id) {
        var producer = producer(Map.of("bootstrap.servers", brokers, "transactional.id", id));
        retry(producer::initTransactions);
        repeat("transactions", (number, done) -> {
            producer.beginTransaction();
            try {
                for (int p = 0; p < partitions; p++) {
                    producer.send(new ProducerRecord<>("transactions", p, "Java", number.toString()));
                }
                retry(producer::commitTransaction);
                done.run();
            } catch (KafkaException e) {
                System.out.println("aborting: " + e);
                retry(producer::abortTransaction); // throws if the error is fatal
            }
        });
    }

    static void retry(Runnable call) {
        while (true) {
            try {
                call.run();
                return;
            } catch (TimeoutException e) {
                System.out.println("retrying: " + e);
            }
        }
    }
}
