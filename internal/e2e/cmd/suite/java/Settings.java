package suite;

import java.io.File;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.types.Password;

/** Converts the configuration that a test gave to Kafka's server into a node's properties file. */
final class Settings {
    /** Settings that select Kafka's behavior, for the tests that depend on it. All others use the defaults. */
    private static final Map<String, Map.Entry<String, String>> KAFKAS_BEHAVIOR = Map.of(
        "ConsumerProtocolMigrationTest.testDowngradeMigrationPolicy.*",
        Map.entry("internal.group.consumer.large.above", "0"),
        "EligibleLeaderReplicasIntegrationTest.test(ElrMemberShouldBeKickOut|LastKnownLeader).*",
        Map.entry("log.flush.interval.messages", "" + Long.MAX_VALUE));

    private Settings() { }

    static Map<String, String> of(Node node, boolean broker, boolean controller) throws Exception {
        Map<String, String> keys = new TreeMap<>();
        node.config().originals().forEach((key, value) -> {
            if (value != null) {
                keys.put(key, text(value));
            }
        });
        keys.put("process.roles", broker && controller ? "broker,controller" : broker ? "broker" : "controller");

        // The metadata log is in the first directory.
        var directories = new LinkedHashSet<>(List.of(node.config().metadataLogDir()));
        if (!node.brokerPorts.isEmpty()) {
            directories.addAll(node.config().logDirs());
        }
        keys.put("log.dirs", directories.stream().map(dir -> new File(dir).getAbsolutePath()).distinct()
            .collect(Collectors.joining(",")));
        keys.remove("log.dir");

        Map<String, Integer> ports = new TreeMap<>(node.controllerPorts);
        if (broker) {
            ports.putAll(node.brokerPorts);
        } else {
            keys.remove("inter.broker.listener.name");
        }
        // Kafka serves client telemetry only with a plugin.
        TelemetryBridge.configure(keys);
        keys.putIfAbsent("client.telemetry.enable", "false");
        keys.putIfAbsent("listeners", "PLAINTEXT://:9092");
        for (String key : List.of("listeners", "advertised.listeners")) {
            keys.computeIfPresent(key, (k, listeners) -> withPorts(listeners, ports, key.equals("listeners")));
        }
        if (broker) { // Otherwise a node advertises the address on which each client connected.
            keys.putIfAbsent("advertised.listeners", withPorts(keys.get("listeners"), node.brokerPorts, true));
        }
        if (!keys.getOrDefault("controller.quorum.voters", "").isEmpty()) {
            keys.put("controller.quorum.voters", voters(node));
        }
        Stores.convert(keys, node);
        Logins.add(keys, node, broker, controller);
        Tokens.configure(keys, node);
        Tiering.configure(keys, node, broker);
        KAFKAS_BEHAVIOR.forEach((tests, setting) -> {
            if (Servers.test().matches(tests)) {
                keys.putIfAbsent(setting.getKey(), setting.getValue());
            }
        });
        return keys;
    }

    static String text(Object value) {
        if (value instanceof Password password) {
            return password.value();
        }
        if (value instanceof Collection<?> list) {
            return list.stream().map(Settings::text).collect(Collectors.joining(","));
        }
        return value instanceof Class<?> type ? type.getName() : value.toString();
    }

    /** Gives each listener its chosen port. All listeners bind to loopback. */
    private static String withPorts(String listeners, Map<String, Integer> ports, boolean bound) {
        List<String> all = new ArrayList<>();
        for (String listener : listeners.split("\\s*,\\s*")) {
            String[] parts = listener.split("://|:(?=-?\\d+$)");
            Integer port = ports.get(parts[0].toUpperCase());
            if (port != null) {
                String host = bound && !parts[1].startsWith("127.") ? "localhost" : parts[1];
                all.add(parts[0] + "://" + host + ":" + (bound || parts[2].equals("0") ? port : parts[2]));
            }
        }
        return all.isEmpty() ? null : String.join(",", all);
    }

    private static String voters(Node node) {
        Map<Integer, InetSocketAddress> voters = node.shared.controllerQuorumVotersFuture().getNow(null);
        if (voters == null) { // The only controller has not reported its port yet.
            return node.id + "@localhost:" + node.controllerPorts.values().iterator().next();
        }
        return voters.entrySet().stream().map(voter -> voter.getKey() + "@localhost:" + voter.getValue().getPort())
            .collect(Collectors.joining(","));
    }
}
