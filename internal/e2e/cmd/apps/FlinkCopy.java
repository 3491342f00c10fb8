import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Copies a topic of numbers exactly once, in a Flink cluster inside this process.
 *
 * <p>Usage: FlinkCopy BOOTSTRAP INPUT OUTPUT EVERY AT. A task fails when it first reads a number that leaves the
 * remainder AT when divided by EVERY.
 */
public class FlinkCopy {
    // Static, so that it survives the restart of a task.
    private static final Set<Integer> FAILED = ConcurrentHashMap.newKeySet();

    public static void main(String[] args) throws Exception {
        String bootstrap = args[0];
        int every = Integer.parseInt(args[3]), at = Integer.parseInt(args[4]);
        Configuration config = Configuration.fromMap(Map.of(
            "restart-strategy.type", "fixed-delay",
            "restart-strategy.fixed-delay.attempts", "100",
            "restart-strategy.fixed-delay.delay", "200 ms",
            "rest.address", "127.0.0.1",
            "rest.bind-address", "127.0.0.1",
            "jobmanager.bind-host", "127.0.0.1",
            "taskmanager.bind-host", "127.0.0.1",
            "taskmanager.host", "127.0.0.1"));
        StreamExecutionEnvironment env = StreamExecutionEnvironment.createLocalEnvironment(2, config);
        env.enableCheckpointing(2000);
        KafkaSource<String> source = KafkaSource.<String>builder()
            .setBootstrapServers(bootstrap)
            .setTopics(args[1])
            .setGroupId("flink")
            .setStartingOffsets(OffsetsInitializer.earliest())
            .setValueOnlyDeserializer(new SimpleStringSchema())
            .build();
        KafkaSink<String> sink = KafkaSink.<String>builder()
            .setBootstrapServers(bootstrap)
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
            .setTransactionalIdPrefix("flink")
            // Flink's default of one hour exceeds the brokers' default transaction.max.timeout.ms.
            .setProperty("transaction.timeout.ms", "600000")
            .setRecordSerializer(KafkaRecordSerializationSchema.<String>builder()
                .setTopic(args[2])
                .setKeySerializationSchema(new SimpleStringSchema())
                .setValueSerializationSchema(new SimpleStringSchema())
                .build())
            .build();
        env.fromSource(source, WatermarkStrategy.noWatermarks(), "input").map(value -> {
            int number = Integer.parseInt(value);
            if (number % every == at && FAILED.add(number)) {
                System.out.println("FlinkCopy: failing a task at " + number);
                throw new IllegalStateException("injected failure");
            }
            return value;
        }).sinkTo(sink);
        env.execute("copy");
    }
}
