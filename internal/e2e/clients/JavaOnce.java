import java.io.FileInputStream;
import java.util.Properties;

import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.KeyValueStore;

/**
 * Counts the records of topic "numbers" by key with Kafka Streams, exactly once, and writes each new count to topic "out". It runs until it is killed.
 *
 * <p>Arguments: bootstrap server, directory of the local state, and a client.properties if it needs one.
 * With once.timed in that file, it starts after a byte on standard input, and prints the milliseconds until it runs a task.
 */
public class JavaOnce {
    public static void main(String[] args) throws Exception {
        Properties p = new Properties();
        if (args.length > 2) {
            p.load(new FileInputStream(args[2]));
        }
        p.put(StreamsConfig.APPLICATION_ID_CONFIG, "once");
        p.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, args[0]);
        p.put(StreamsConfig.STATE_DIR_CONFIG, args[1]);
        p.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
        p.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, 50);
        p.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0);
        p.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.String().getClass());
        p.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.String().getClass());
        p.put(StreamsConfig.consumerPrefix("auto.offset.reset"), "earliest");
        boolean classic = !"streams".equals(p.get("group.protocol"));
        if (classic) { // a streams group gets its session timeout from the broker
            p.put(StreamsConfig.consumerPrefix("session.timeout.ms"), "6000");
        }
        p.put(StreamsConfig.consumerPrefix("max.poll.records"), "20");
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("numbers").groupByKey().count(Materialized.<String, Long, KeyValueStore<Bytes, byte[]>>as("counts").withValueSerde(Serdes.Long()))
            .toStream().mapValues(String::valueOf).to("out");
        KafkaStreams streams = new KafkaStreams(builder.build(), p);
        if (p.containsKey("once.timed")) {
            System.in.read();
        }
        long began = System.nanoTime();
        streams.start();
        if (p.containsKey("once.timed")) {
            while (streams.metadataForLocalThreads().stream().allMatch(t -> t.activeTasks().isEmpty())) {
                Thread.sleep(20);
            }
            System.out.println((System.nanoTime() - began) / 1_000_000);
        }
        while (streams.state() != KafkaStreams.State.ERROR) {
            Thread.sleep(100);
        }
        System.exit(1);
    }
}
