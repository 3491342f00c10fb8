import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * A group member for members_test.go, which describes its output. Arguments: BROKERS TOPIC GROUP [assignor=cooperative]
 * [instance=ID] [protocol=consumer] [pattern=RE2].
 */
public class JavaMember {
    public static void main(String[] args) {
        Properties p = new Properties();
        p.put("bootstrap.servers", args[0]);
        p.put("group.id", args[2]);
        p.put("auto.offset.reset", "earliest");
        p.put("enable.auto.commit", "false");
        p.put("session.timeout.ms", "3000");
        p.put("heartbeat.interval.ms", "300");
        p.put("partition.assignment.strategy", RangeAssignor.class.getName());
        String pattern = null;
        for (int i = 3; i < args.length; i++) {
            if (args[i].equals("assignor=cooperative")) {
                p.put("partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
            } else if (args[i].startsWith("instance=")) {
                p.put("group.instance.id", args[i].substring("instance=".length()));
                p.put("session.timeout.ms", "60000");
            } else if (args[i].startsWith("pattern=")) {
                pattern = args[i].substring("pattern=".length());
            } else if (args[i].equals("protocol=consumer")) {
                p.put("group.protocol", "consumer");
                p.keySet().removeAll(List.of("partition.assignment.strategy", "session.timeout.ms", "heartbeat.interval.ms"));
            }
        }
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(p, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            ConsumerRebalanceListener listener = new ConsumerRebalanceListener() {
                public void onPartitionsAssigned(Collection<TopicPartition> all) {
                    say("assigned " + all.size());
                }

                public void onPartitionsRevoked(Collection<TopicPartition> all) {
                    say("revoked " + all.size());
                }

                public void onPartitionsLost(Collection<TopicPartition> all) {
                    say("lost " + all.size());
                }
            };
            if (pattern != null) {
                consumer.subscribe(new SubscriptionPattern(pattern), listener);
            } else {
                consumer.subscribe(List.of(args[1]), listener);
            }
            while (true) {
                try {
                    process(consumer);
                } catch (UnknownMemberIdException e) {
                    // poll throws this if the session expires during an offset fetch, also with Apache Kafka.
                    say("error: " + e.getClass().getSimpleName());
                }
            }
        }
    }

    static void process(KafkaConsumer<byte[], byte[]> consumer) {
        Map<TopicPartition, OffsetAndMetadata> done = new HashMap<>();
        for (ConsumerRecord<byte[], byte[]> r : consumer.poll(Duration.ofMillis(100))) {
            say("read " + r.partition() + " " + r.offset());
            done.put(new TopicPartition(r.topic(), r.partition()), new OffsetAndMetadata(r.offset() + 1));
        }
        if (done.isEmpty()) {
            return;
        }
        done.forEach((tp, at) -> say("try " + tp.partition() + " " + at.offset()));
        try {
            consumer.commitSync(done);
            done.forEach((tp, at) -> say("committed " + tp.partition() + " " + at.offset()));
        } catch (CommitFailedException | RebalanceInProgressException | UnknownMemberIdException e) {
            // The consumer protocol reports an expired session as UnknownMemberIdException.
            say("error: " + e.getClass().getSimpleName());
        }
    }

    static void say(String line) {
        System.out.println(line);
    }
}
