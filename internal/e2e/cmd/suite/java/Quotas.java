package suite;

import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.Measurable;
import org.apache.kafka.common.metrics.MetricConfig;
import org.apache.kafka.common.metrics.Quota;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.quota.ClientQuotaManager;
import org.apache.kafka.server.quota.ClientRequestQuotaManager;
import org.apache.kafka.server.quota.ControllerMutationQuotaManager;
import org.apache.kafka.server.quota.QuotaFactory.QuotaManagers;

/** The quotas in the metadata that a node has applied, and the throttling that its metrics report. */
public final class Quotas {
    private static final String ABSENT = "\0"; // the entity has no such part; null is the default entity

    private Quotas() { }

    static QuotaManagers managers(Node node) {
        return new QuotaManagers(manager(ClientQuotaManager.class, node, "consumer_byte_rate"),
            manager(ClientQuotaManager.class, node, "producer_byte_rate"),
            manager(ClientRequestQuotaManager.class, node, "request_percentage"),
            manager(ControllerMutationQuotaManager.class, node, "controller_mutation_rate"),
            null, null, null, Optional.empty());
    }

    private static <T> T manager(Class<T> type, Node node, String key) {
        return Hollow.of(type, Map.of("quota", args -> Quota.upperBound(bound(node, key,
            args[0] instanceof KafkaPrincipal user ? user.getName() : (String) args[0], (String) args[1]))));
    }

    /** The quota of the most specific entity that has one. */
    private static double bound(Node node, String key, String user, String client) throws IOException {
        var entities = node.image.read().clientQuotas().entities();
        for (String userPart : Arrays.asList(user, null, ABSENT)) {
            for (String clientPart : Arrays.asList(client, null, ABSENT)) {
                Map<String, String> parts = new HashMap<>();
                parts.put(ClientQuotaEntity.USER, userPart);
                parts.put(ClientQuotaEntity.CLIENT_ID, clientPart);
                parts.values().removeIf(ABSENT::equals);
                var entity = entities.get(new ClientQuotaEntity(parts));
                if (entity != null && entity.quotas().containsKey(key)) {
                    return entity.quotas().get(key);
                }
            }
        }
        return Long.MAX_VALUE;
    }

    /** The time for which a broker has throttled a client. As in Kafka, it is NaN until that happens. */
    public static KafkaMetric throttleTime(Object broker, String type, String clientId) {
        Measurable millis = new Measurable() { // the tests poll it in a busy loop
            private long nextRead;
            private double seconds;

            @Override
            public double measure(MetricConfig config, long now) {
                if (now >= nextRead) {
                    seconds = Servers.node(broker).value("/metrics/detail", "odradek_throttled_entity_seconds_total",
                        kind(type), "client_id=\"" + clientId + "\"").orElse(Double.NaN);
                    nextRead = Time.SYSTEM.milliseconds() + 200;
                }
                return seconds * 1000;
            }
        };
        return new KafkaMetric(new Object(), new MetricName("throttle-time", type, "", Map.of()), millis,
            new MetricConfig(), Time.SYSTEM);
    }

    /** The milliseconds for which a broker has throttled all requests of a type. */
    public static double requestThrottleTime(Object broker, String type) {
        return Servers.node(broker).value("/metrics", "odradek_throttled_seconds_total", kind(type)).orElseThrow()
            * 1000;
    }

    private static String kind(String type) {
        return "kind=\"" + type.toLowerCase() + "\"";
    }
}
