package odradek.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * An in-memory Kafka-compatible broker for tests. It starts in milliseconds and supports fault injection. This class
 * needs no test framework; use {@link OdradekBroker} with JUnit 5. The manual is docs/develop/test-broker.md in
 * Odradek's repository.
 */
public class TestBroker implements AutoCloseable {
    /** The node ID of the controller in a cluster of several brokers. */
    public static final int CONTROLLER = 100;

    private final List<String> flags = new ArrayList<>();
    private Program program;

    /** Creates a topic at startup, or immediately if the broker is running. */
    public synchronized TestBroker topic(String name, int partitions) {
        if (program == null) return flag("--topic=" + name + ":" + partitions);
        createTopic(name, partitions, Map.of());
        return this;
    }

    /** Starts a cluster of brokers 1 to n instead of a single broker. */
    public TestBroker nodes(int n) { return flag("--nodes=" + n); }
    /** Sets a broker property, by Kafka's name. */
    public TestBroker set(String key, Object value) { return flag("--set=" + key + "=" + value); }
    /** Reverts the settings that shorten waits in tests. */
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

    /** Starts the broker unless it is running. It stops on close, or when this JVM exits. */
    public synchronized TestBroker start() {
        if (program == null) program = new Program(flags);
        return this;
    }

    /** Stops the broker. Fails if a rule never fired. */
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

    /** Ends a test and removes its rules. Fails if a rule never fired. A failed test gets the latest requests. */
    public void finish(boolean failed) {
        Map<?, ?> answer = ask("finish");
        List<?> complaints = (List<?>) answer.get("complaints");
        if (failed || !complaints.isEmpty()) System.err.println("odradek: " + answer.get("report"));
        if (!complaints.isEmpty()) {
            throw new AssertionError(complaints.stream().map(String::valueOf).collect(Collectors.joining("\n")));
        }
    }

    /** Returns bootstrap.servers, a comma-separated list of host:port. Starts the broker if necessary. */
    public String bootstrap() { return program().bootstrap; }

    /** Returns schema.registry.url, or null without registry(). Starts the broker if necessary. */
    public String registryUrl() { return program().registry; }

    /** Returns bootstrap.servers, under the method name that Testcontainers uses. */
    public String getBootstrapServers() { return bootstrap(); }

    public void createTopic(String name, int partitions, Map<String, String> configs) {
        ask("topic", "name", name, "partitions", partitions, "configs", configs);
    }

    /** Returns a topic's current records by partition and offset, as a read_committed consumer sees them. */
    public List<Message> records(String topic) { return records(topic, 0); }

    /** Waits until a topic has the given number of committed records, and returns them. */
    public List<Message> records(String topic, int atLeast) {
        List<?> all = (List<?>) ask("records", "topic", topic, "least", atLeast).get("records");
        return all.stream().map(Message::new).collect(Collectors.toList());
    }

    /** Produces a record from UTF-8 text. Fault rules do not apply to it. */
    public void send(String topic, String key, String value) {
        send(topic, null, key == null ? null : key.getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8),
            Map.of());
    }

    /** Produces a record. If no partition is given, the key selects it. */
    public void send(String topic, Integer partition, byte[] key, byte[] value, Map<String, byte[]> headers) {
        List<Object> list = new ArrayList<>();
        headers.forEach((k, v) -> list.add(Json.object("key", k, "value", encode(v))));
        ask("send", "topic", topic, "records",
            List.of(Json.object("partition", partition, "key", encode(key), "value", encode(value), "headers", list)));
    }

    /** Returns a group's committed offset, or -1 if there is none. */
    public long committed(String group, String topic, int partition) {
        return (Long) ask("committed", "group", group, "topic", topic, "partition", partition).get("offset");
    }

    /** Selects requests, such as "Produce". */
    public Selector on(String request) { return new Selector(program(), Json.object("request", request)); }

    /** Returns the leader of a partition, or -1 if there is none. */
    public int leader(String topic, int partition) {
        return node(ask("leader", "topic", topic, "partition", partition));
    }
    /** Moves a partition's leadership to another broker, and returns its ID. */
    public int moveLeader(String topic, int partition) {
        return node(ask("moveLeader", "topic", topic, "partition", partition));
    }
    /** Moves a group to another coordinator, and returns its ID. */
    public int moveCoordinator(String group) { return node(ask("moveCoordinator", "group", group)); }
    /** Kills a broker, like kill -9. */
    public void kill(int node) { ask("kill", "node", node); }
    /** Kills a broker and discards its unsynced data. */
    public void powerOff(int node) { ask("powerOff", "node", node); }
    /** Shuts a broker down gracefully. */
    public void stop(int node) { ask("stop", "node", node); }
    /** Restarts a stopped broker with the same disk and port. */
    public void start(int node) { ask("start", "node", node); }
    /** Pauses a broker for a time. Returns immediately. */
    public void pause(int node, Duration time) { ask("pause", "node", node, "ms", time.toMillis()); }
    /** Makes a broker reject records with KAFKA_STORAGE_ERROR. */
    public void fillDisk(int node) { ask("fillDisk", "node", node); }
    public void freeDisk(int node) { ask("freeDisk", "node", node); }
    /** Partitions the network between two nodes, until heal is called. */
    public void cut(int a, int b) { ask("cut", "a", a, "b", b); }
    public void heal() { ask("heal"); }
    /** Removes a member from a group, by member ID or client ID. Null removes all members. */
    public void expire(String group, String member) { ask("expire", "group", group, "member", member); }
    /** Advances only the brokers' clock, so group members appear to have been silent for that long. */
    public void advance(Duration time) { ask("advance", "ms", time.toMillis()); }

    private synchronized Program program() { return start().program; }
    private Map<?, ?> ask(String verb, Object... pairs) { return program().ask(verb, Json.object(pairs)); }
    private static int node(Map<?, ?> answer) { return ((Long) answer.get("node")).intValue(); }
    private static String encode(byte[] bytes) {
        return bytes == null ? null : Base64.getEncoder().encodeToString(bytes);
    }
}
