import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.storage.internals.log.LogConfig;

/**
 * Prints what Apache Kafka's own classes define about configuration, for scripts/kafka-keys. With "keys", it prints
 * each broker property with its type, bounds and default. With "values", it prints which values Kafka accepts and
 * rejects for each broker and topic property. It tries spellings of the default, the bounds, and values beyond them.
 */
public class KafkaConfigs {
    private static final Pattern RANGE = Pattern.compile("\\[(-?\\d+)?,?\\.\\.\\.,?(-?\\d+)?\\]");
    private static final Pattern NAMES = Pattern.compile("\\[([A-Za-z_.]+(, [A-Za-z_.]+)*)\\]");

    /** Test values for the properties that have their own syntax. */
    private static final Map<String, List<String>> FORMS = Map.of(
        "advertised.listeners", List.of("PLAINTEXT://h:9092", "plaintext://h:9092", "PLAINTEXT://:9092", "PLAINTEXT://0.0.0.0:9092", "PLAINTEXT://h:9092,CONTROLLER://h:9093",
            "PLAINTEXT://h", "PLAINTEXT://h:65536", "OTHER://h:9092", " PLAINTEXT://h:9092 "),
        "compression.type", List.of("uncompressed", "gzip", "snappy", "lz4", "zstd", "none", "Gzip"),
        "controller.quorum.voters", List.of("1@h:9093", " 1@h:9093 ", "2@h:9093", "1@h", "h:9093"),
        "listener.security.protocol.map", List.of("PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT", "plaintext:PLAINTEXT,controller:PLAINTEXT", "PLAINTEXT:plaintext,CONTROLLER:PLAINTEXT",
            "PLAINTEXT:PLAINTEXT , CONTROLLER:PLAINTEXT", "PLAINTEXT:PLAINTEXT", "PLAINTEXT:OTHER,CONTROLLER:PLAINTEXT"),
        "listeners", List.of("PLAINTEXT://h:9092,CONTROLLER://h:9093", "plaintext://h:9092,controller://h:9093", "PLAINTEXT://:9092 , CONTROLLER://:9093", "PLAINTEXT://h:9092",
            "PLAINTEXT://0.0.0.0:9092,CONTROLLER://h:9093", "PLAINTEXT://h:9092,CONTROLLER://h:9092", "PLAINTEXT://h:1,PLAINTEXT://h:2,CONTROLLER://h:3", "PLAINTEXT://h:9092,CONTROLLER://h:9093,"),
        "max.connections.per.ip.overrides", List.of("10.0.0.7:200", "10.0.0.7:200, h:5", "10.0.0.7", "10.0.0.7:many", "h h:5"),
        "process.roles", List.of("broker,controller", "controller, broker", "Broker,controller", "broker,controller,worker"));

    public static void main(String[] args) {
        Map<String, ConfigDef.ConfigKey> broker = new TreeMap<>(AbstractKafkaConfig.CONFIG_DEF.configKeys());
        if (args[0].equals("keys")) {
            broker.values().forEach(k -> System.out.println((k.name + " " + k.type + bounds(k) + " " + text(k.hasDefault() ? k.defaultValue : "")).stripTrailing()));
            return;
        }
        KafkaConfig node = new KafkaConfig(base(), false);
        broker.values().forEach(k -> judge("node", k, value -> {
            Properties p = base();
            p.setProperty(k.name, value);
            KafkaConfig config = new KafkaConfig(p, false);
            new LogConfig(config.extractLogConfigMap()); // The log manager does this at startup.
            return config.values().get(k.name);
        }));
        new TreeMap<>(LogConfig.configKeys()).values().forEach(k -> judge("topic", k, value -> {
            LogConfig.validate(Map.of(), Map.of(k.name, value), node.extractLogConfigMap(), false);
            return ConfigDef.parseType(k.name, value, k.type);
        }));
    }

    /** The configuration of a single-node cluster. */
    private static Properties base() {
        Properties p = new Properties();
        p.setProperty("process.roles", "broker,controller");
        p.setProperty("node.id", "1");
        p.setProperty("listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093");
        p.setProperty("controller.listener.names", "CONTROLLER");
        p.setProperty("controller.quorum.voters", "1@localhost:9093");
        return p;
    }

    private interface Reader {
        Object read(String value);
    }

    /** Prints the values that a property accepts, with the parsed form if it differs, and those that it rejects. */
    private static void judge(String of, ConfigDef.ConfigKey key, Reader reader) {
        StringBuilder taken = new StringBuilder();
        StringBuilder refused = new StringBuilder();
        for (String value : candidates(key)) {
            try {
                String read = ConfigDef.convertToString(reader.read(value), key.type);
                taken.append(' ').append(quoted(value));
                if (read != null && !read.equals(value) && key.type != ConfigDef.Type.PASSWORD) {
                    taken.append('=').append(quoted(read));
                }
            } catch (RuntimeException e) {
                refused.append(' ').append(quoted(value));
            }
        }
        System.out.println(of + " " + key.name + "\n  takes" + taken + "\n  refuses" + refused);
    }

    private static Set<String> candidates(ConfigDef.ConfigKey key) {
        Set<String> out = new LinkedHashSet<>();
        if (key.hasDefault() && key.defaultValue != null) {
            String written = text(key.defaultValue);
            out.addAll(List.of(written, " " + written + "\t"));
            if (key.type != ConfigDef.Type.CLASS) {
                out.addAll(List.of(written.toUpperCase(Locale.ROOT), written.toLowerCase(Locale.ROOT)));
            }
        }
        out.addAll(List.of("", "0", "-1"));
        out.addAll(FORMS.getOrDefault(key.name, List.of()));
        switch (key.type) {
            case BOOLEAN -> out.addAll(List.of("true", "True", "FALSE", " true", "yes", "1"));
            case INT -> numbers(out, key, Integer.MIN_VALUE, Integer.MAX_VALUE);
            case LONG -> numbers(out, key, Long.MIN_VALUE, Long.MAX_VALUE);
            case SHORT -> numbers(out, key, Short.MIN_VALUE, Short.MAX_VALUE);
            case DOUBLE -> out.addAll(List.of("0.25", ".5", "1", "1.0", "1.01", "-0.1", "1e-1", "1_0", "half"));
            case STRING, LIST -> {
                for (String name : names(key)) {
                    out.addAll(List.of(name, name.toUpperCase(Locale.ROOT)));
                }
                out.add("no-such");
                if (key.type == ConfigDef.Type.LIST) {
                    out.addAll(List.of("a,b", "a,,b", "a,a", ","));
                }
            }
            default -> out.add("no.such");
        }
        return out;
    }

    private static void numbers(Set<String> out, ConfigDef.ConfigKey key, long least, long most) {
        java.math.BigInteger one = java.math.BigInteger.ONE;
        List<Long> edges = new ArrayList<>(List.of(least, most));
        Matcher range = RANGE.matcher(String.valueOf(key.validator));
        if (range.find()) {
            for (int i = 1; i <= 2; i++) {
                if (range.group(i) != null) {
                    edges.add(Long.parseLong(range.group(i)));
                }
            }
        }
        for (long edge : edges) {
            java.math.BigInteger n = java.math.BigInteger.valueOf(edge);
            out.addAll(List.of(n.subtract(one).toString(), n.toString(), n.add(one).toString()));
        }
        out.addAll(List.of("+7", "007", "1.5", "1e3", "0x10", "1_000", "ten"));
    }

    private static List<String> names(ConfigDef.ConfigKey key) {
        Matcher names = NAMES.matcher(String.valueOf(key.validator));
        return names.matches() ? List.of(names.group(1).split(", ")) : List.of();
    }

    /** Formats a property's type and bounds, such as INT:1.. or STRING:a|b. */
    private static String bounds(ConfigDef.ConfigKey key) {
        Matcher range = RANGE.matcher(String.valueOf(key.validator));
        if (range.matches()) {
            return ":" + (range.group(1) == null ? "" : range.group(1)) + ".." + (range.group(2) == null ? "" : range.group(2));
        }
        return names(key).isEmpty() ? "" : ":" + String.join("|", names(key));
    }

    private static String text(Object value) {
        return value instanceof Class<?> c ? c.getName() : value instanceof List<?> l ? String.join(",", l.stream().map(Object::toString).toList()) : String.valueOf(value);
    }

    private static String quoted(String s) {
        return '"' + s.replace("\\", "\\\\").replace("\"", "\\\"").replace("\t", "\\t").replace("\n", "\\n") + '"';
    }
}
