package suite;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.test.ClusterInstance;

/** Gives the nodes a log level that Kafka's brokers get from a test's log4j configuration. */
public final class Loggers {
    private Loggers() { }

    public static void set(ClusterInstance cluster, String logger, String level) throws Exception {
        try (var admin = cluster.admin()) {
            for (int id : cluster.brokerIds()) {
                admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.BROKER_LOGGER, "" + id),
                    List.of(new AlterConfigOp(new ConfigEntry(logger, level), AlterConfigOp.OpType.SET)))).all().get();
            }
        }
    }
}
