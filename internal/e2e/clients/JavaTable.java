import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;

import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StoreQueryParameters;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.InvalidStateStoreException;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.QueryableStoreTypes;

/**
 * Counts a topic's records by key in a Kafka Streams table, whose changelog is on the broker. Prints the counts and
 * exits after the given number of records.
 *
 * <p>Arguments: bootstrap server, directory of the local state, topic, number of records.
 */
public class JavaTable {
    public static void main(String[] args) throws Exception {
        Properties p = new Properties();
        p.put(StreamsConfig.APPLICATION_ID_CONFIG, "table");
        p.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, args[0]);
        p.put(StreamsConfig.STATE_DIR_CONFIG, args[1]);
        p.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, 100);
        p.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0);
        p.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.String().getClass());
        p.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.String().getClass());
        p.put(StreamsConfig.consumerPrefix("auto.offset.reset"), "earliest");
        // Streams does not leave its group, so the next instance waits this long.
        p.put(StreamsConfig.consumerPrefix("session.timeout.ms"), 6000);
        p.put(StreamsConfig.consumerPrefix("heartbeat.interval.ms"), 1000);
        p.put(StreamsConfig.topicPrefix("internal.segment.bytes"), "4000");
        p.put(StreamsConfig.topicPrefix("min.cleanable.dirty.ratio"), "0.01");
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream(args[2]).groupByKey().count(Materialized.<String, Long, KeyValueStore<Bytes, byte[]>>as("counts").withValueSerde(Serdes.Long()));
        long wanted = Long.parseLong(args[3]);
        try (KafkaStreams streams = new KafkaStreams(builder.build(), p)) {
            streams.start();
            Map<String, Long> counts = new TreeMap<>();
            for (long sum = 0; sum != wanted; Thread.sleep(100)) {
                if (streams.state() == KafkaStreams.State.ERROR || sum > wanted) {
                    throw new IllegalStateException(streams.state() + ", " + sum + " records are counted: " + counts);
                }
                counts.clear();
                sum = 0;
                try (var all = streams.store(StoreQueryParameters.fromNameAndType("counts", QueryableStoreTypes.<String, Long>keyValueStore())).all()) {
                    while (all.hasNext()) {
                        var next = all.next();
                        counts.put(next.key, next.value);
                        sum += next.value;
                    }
                } catch (InvalidStateStoreException e) {
                    sum = 0; // The store is being restored.
                }
            }
            counts.forEach((key, count) -> System.out.println(key + "=" + count));
        }
    }
}
