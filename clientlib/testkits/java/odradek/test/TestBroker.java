package odradek.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A Kafka-compatible broker for a test: in memory, ready in milliseconds, broken on demand. This class needs no
 * test framework; {@link OdradekBroker} is the same for JUnit 5. docs/develop/test-broker.md in Odradek's repository is the manual.
 */
public class TestBroker implements AutoCloseable {
    /** The node that controls a cluster of several brokers. */
    public static final int CONTROLLER = 100;

    private final List<String> flags = new ArrayList<>();
    private Program program;

    /** Makes a topic: at the start, or now if the broker runs. */
    public synchronized TestBroker topic(String name, int partitions) {
        if (program == null) return flag("--topic=" + name + ":" + partitions);
        createTopic(name, partitions, Map.of());
        return this;
    }

    /** Makes it a cluster of the brokers 1 to n. */
    public TestBroker nodes(int n) { return flag("--nodes=" + n); }
    /** Sets a key of the brokers' configuration, by Kafka's name. */
    public TestBroker set(String key, Object value) { return flag("--set=" + key + "=" + value); }
    /** Takes back the settings by which tests need not wait. */
    public TestBroker likeProduction() { return flag("--like-production"); }

    /** Also starts the schema registry. */
    public TestBroker registry() { return flag("--registry"); }

    private synchronized TestBroker flag(String flag) {
        if (program != null) {
            throw new OdradekException("the broker is already running: set " + flag + " before it starts");
        }
        flags.add(flag);
        return this;
    }

    /** Starts the broker, unless it runs. It ends with close, or with this JVM. */
    public synchronized TestBroker start() {
        if (program == null) program = new Program(flags);
        return this;
    }

    /** Ends the broker. It fails if a rule never struck. */
    @Override
    public synchronized void close() {
        if (program == null) return;
        try {
            finish(false);
        } finally {
            program.end();
            program = null;
        }
    }

    /** Ends a test: its rules go. It fails if one never struck. A test that has failed is told the last requests. */
    public void finish(boolean failed) {
        Map<?, ?> answer = ask("finish");
        List<?> complaints = (List<?>) answer.get("complaints");
        if (failed || !complaints.isEmpty()) System.err.println("odradek: " + answer.get("report"));
        if (!complaints.isEmpty()) {
            throw new AssertionError(complaints.stream().map(String::valueOf).collect(Collectors.joining("\n")));
        }
    }

    /** bootstrap.servers: host:port, and of a cluster several with commas between them. It starts the broker. */
    public String bootstrap() { return program().bootstrap; }
    /** The same, as Testcontainers calls it. */
    /** schema.registry.url, or null without registry(). It starts the broker. */
    public String registryUrl() { return program().registry; }

    public String getBootstrapServers() { return bootstrap(); }

    public void createTopic(String name, int partitions, Map<String, String> configs) {
        ask("topic", "name", name, "partitions", partitions, "configs", configs);
    }

    /** What a topic holds now, by partition and offset, as a reader with read_committed sees it. */
    public List<Message> records(String topic) { return records(topic, 0); }

    /** The same, once there are so many. */
    public List<Message> records(String topic, int atLeast) {
        List<?> all = (List<?>) ask("records", "topic", topic, "least", atLeast).get("records");
        return all.stream().map(Message::new).collect(Collectors.toList());
    }

    /** Puts a record into a topic, as UTF-8. No rule strikes it. */
    public void send(String topic, String key, String value) {
        send(topic, null, key == null ? null : key.getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8),
            Map.of());
    }

    /** Puts a record into a topic. Without a partition its key chooses one. */
    public void send(String topic, Integer partition, byte[] key, byte[] value, Map<String, byte[]> headers) {
        List<Object> list = new ArrayList<>();
        headers.forEach((k, v) -> list.add(Json.object("key", k, "value", encode(v))));
        ask("send", "topic", topic, "records",
            List.of(Json.object("partition", partition, "key", encode(key), "value", encode(value), "headers", list)));
    }

    /** The offset that a group has committed; -1: none. */
    public long committed(String group, String topic, int partition) {
        return (Long) ask("committed", "group", group, "topic", topic, "partition", partition).get("offset");
    }

    /** Selects requests, such as "Produce". */
    public Selector on(String request) { return new Selector(program(), Json.object("request", request)); }

    /** The broker that leads a partition; -1: none does. */
    public int leader(String topic, int partition) {
        return node(ask("leader", "topic", topic, "partition", partition));
    }
    /** Has another broker lead a partition, and returns which. */
    public int moveLeader(String topic, int partition) {
        return node(ask("moveLeader", "topic", topic, "partition", partition));
    }
    /** Has another broker coordinate a group, and returns which. */
    public int moveCoordinator(String group) { return node(ask("moveCoordinator", "group", group)); }
    /** Ends a broker as kill -9 does. */
    public void kill(int node) { ask("kill", "node", node); }
    /** Ends a broker, and takes all from its disk that was not synced. */
    public void powerOff(int node) { ask("powerOff", "node", node); }
    /** Ends a broker in order. */
    public void stop(int node) { ask("stop", "node", node); }
    /** Starts a broker that has ended, with its disk and at its port. */
    public void start(int node) { ask("start", "node", node); }
    /** Has a broker stand still for a time. It returns at once. */
    public void pause(int node, Duration time) { ask("pause", "node", node, "ms", time.toMillis()); }
    /** Has a broker refuse records with KAFKA_STORAGE_ERROR. */
    public void fillDisk(int node) { ask("fillDisk", "node", node); }
    public void freeDisk(int node) { ask("freeDisk", "node", node); }
    /** Keeps two nodes from reaching one another, until heal. */
    public void cut(int a, int b) { ask("cut", "a", a, "b", b); }
    public void heal() { ask("heal"); }
    /** Takes a member out of a group, by its id or its client id; null: all. */
    public void expire(String group, String member) { ask("expire", "group", group, "member", member); }
    /** Moves the brokers' clock. Clients do not know: members of groups were silent for so long. */
    public void advance(Duration time) { ask("advance", "ms", time.toMillis()); }

    private synchronized Program program() { return start().program; }
    private Map<?, ?> ask(String verb, Object... pairs) { return program().ask(verb, Json.object(pairs)); }
    private static int node(Map<?, ?> answer) { return ((Long) answer.get("node")).intValue(); }
    private static String encode(byte[] bytes) {
        return bytes == null ? null : Base64.getEncoder().encodeToString(bytes);
    }
}
