package suite;

import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.apache.kafka.common.network.ListenerName;
import scala.collection.Seq;

/** Who logs in where: what tests say in a JAAS file, and an administrator of the suite's own. */
public final class Logins {
    static final String USER = "suite";
    static final String PASSWORD = "suite-secret";

    private static final String LISTENER = "SUITE";
    private static final String LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required username=\""
        + USER + "\" password=\"" + PASSWORD + "\"";
    private static final Map<String, List<String>> MECHANISMS = Map.of("PlainLoginModule", List.of("plain"),
        "ScramLoginModule", List.of("scram-sha-256", "scram-sha-512"),
        "OAuthBearerLoginModule", List.of("oauthbearer"));

    private Logins() { }

    static boolean hasAuthorizer(Node node) {
        return !node.config().getString("authorizer.class.name").isEmpty();
    }

    /** Whether the test names users after the listener that they come by, with a class of its own. */
    private static boolean byListener(Node node) {
        return String.valueOf(node.config().originals().get("principal.builder.class"))
            .contains("AbstractAuthorizerIntegrationTest");
    }

    static void add(Map<String, String> keys, Node node, boolean broker, boolean controller) {
        keys.put("listener.security.protocol.map", node.config().effectiveListenerSecurityProtocolMap().entrySet()
            .stream().map(e -> e.getKey().value() + ":" + e.getValue()).collect(Collectors.joining(",")));
        fromFile(keys, node);
        if (!byListener(node) && keys.entrySet().stream()
                .anyMatch(key -> key.getKey().endsWith("principal.builder.class") && key.getValue().contains("Test"))) {
            throw new ReachesIntoKafka("principal.builder.class");
        }
        if (!hasAuthorizer(node)) {
            return;
        }
        keys.merge("super.users", "User:" + USER, (theirs, ours) -> theirs + ";" + ours);
        if (controller) { // where Acls changes what Kafka's tests change inside the controller
            listen(keys, node);
            keys.merge("controller.listener.names", "," + LISTENER, String::concat);
        }
        if (byListener(node)) {
            keys.remove("principal.builder.class");
            wantLogin(keys, "CONTROLLER");
            keys.put("sasl.mechanism.controller.protocol", "PLAIN");
            if (broker) {
                listen(keys, node);
                keys.computeIfPresent("advertised.listeners", (key, all) -> all + "," + address(node));
                keys.put("inter.broker.listener.name", LISTENER);
                keys.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
            }
        }
    }

    private static String address(Node node) {
        return LISTENER + "://localhost:" + node.ownPort;
    }

    private static void listen(Map<String, String> keys, Node node) {
        keys.merge("listeners", "," + address(node), String::concat);
        wantLogin(keys, LISTENER);
    }

    private static void wantLogin(Map<String, String> keys, String listener) {
        String others = keys.get("listener.security.protocol.map").replaceAll("\\b" + listener + ":\\w+,?", "");
        keys.put("listener.security.protocol.map", listener + ":SASL_PLAINTEXT," + others.replaceAll(",$", ""));
        String prefix = "listener.name." + listener.toLowerCase();
        keys.put(prefix + ".sasl.enabled.mechanisms", "PLAIN");
        keys.put(prefix + ".plain.sasl.jaas.config", LOGIN + " user_" + USER + "=\"" + PASSWORD + "\";");
    }

    /** A node reads no JAAS file: its entries become keys of the listeners. */
    private static void fromFile(Map<String, String> keys, Node node) {
        if (System.getProperty("java.security.auth.login.config") == null) {
            return;
        }
        node.config().effectiveListenerSecurityProtocolMap().forEach((listener, protocol) -> {
            String name = listener.value().toLowerCase();
            var entries = Configuration.getConfiguration().getAppConfigurationEntry(name + ".KafkaServer");
            if (entries == null) {
                entries = Configuration.getConfiguration().getAppConfigurationEntry("KafkaServer");
            }
            if (entries == null || !protocol.name.startsWith("SASL")) {
                return;
            }
            for (AppConfigurationEntry entry : entries) {
                String module = entry.getLoginModuleName();
                String options = entry.getOptions().entrySet().stream()
                    .map(option -> " " + option.getKey() + "=\"" + option.getValue() + "\"")
                    .collect(Collectors.joining());
                for (String mechanism : MECHANISMS.getOrDefault(module.replaceAll(".*\\.", ""), List.of())) {
                    keys.putIfAbsent("listener.name." + name + "." + mechanism + ".sasl.jaas.config",
                        module + " required" + options + ";");
                }
            }
        });
    }

    /** An admin client that is to be a super user for its listener's sake logs in instead. */
    public static Properties ofAdmin(Seq<?> brokers, ListenerName listener, Properties config) {
        if (brokers.isEmpty() || !listener.value().equals("BROKER") || !byListener(Servers.node(brokers.head()))) {
            return config;
        }
        var all = new Properties();
        all.putAll(config);
        all.putAll(Map.of("bootstrap.servers", "localhost:" + Servers.node(brokers.head()).ownPort,
            "security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "PLAIN", "sasl.jaas.config", LOGIN + ";"));
        return all;
    }
}
