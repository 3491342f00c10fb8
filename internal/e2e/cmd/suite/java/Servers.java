package suite;

import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import kafka.server.BrokerServer;
import kafka.server.ControllerServer;
import kafka.server.SharedServer;
import org.apache.kafka.server.common.MetadataVersion;

/** Handles the calls that tests make to Kafka's servers. Prepare redirects them here. */
public final class Servers {
    private record View(Node node, Map<String, Hollow.Answer> answers) { }

    private static final Map<Object, View> VIEWS = Collections.synchronizedMap(new IdentityHashMap<>());
    private static final Map<String, Node> NODES = new ConcurrentHashMap<>(); // by metadata directory
    private static volatile boolean used;
    private static volatile String test = "";

    private Servers() { }

    public static void made(Object server) {
        SharedServer shared = server instanceof BrokerServer broker ? broker.sharedServer()
            : ((ControllerServer) server).sharedServer();
        Node node = NODES.computeIfAbsent(shared.brokerConfig().metadataLogDir(), dir -> new Node(shared));
        if (server instanceof ControllerServer controller) {
            node.addController(shared);
            VIEWS.put(server, new View(node, ControllerView.of(node, controller)));
        } else {
            node.addBroker(shared);
            VIEWS.put(server, new View(node, BrokerView.of(node)));
        }
        VIEWS.put(shared, new View(node, ControllerView.shared(node)));
    }

    public static boolean has(Object server) {
        return VIEWS.containsKey(server);
    }

    public static Object call(Object server, String method, Object[] args) throws Exception {
        Hollow.Answer answer = VIEWS.get(server).answers.get(method);
        if (answer == null) {
            throw new ReachesIntoKafka(server.getClass().getSimpleName() + "." + method);
        }
        return answer.to(args);
    }

    /** Whether a test cluster is being formatted, as opposed to the storage tool being under test. */
    public static boolean isAsked() {
        return StackWalker.getInstance().walk(frames -> frames.anyMatch(frame ->
            frame.getClassName().matches(".*\\.(KafkaClusterTestKit|QuorumTestHarness)")));
    }

    /** The version with which a cluster is formatted if a test asks for this one. */
    public static MetadataVersion released(MetadataVersion version) {
        return version.isProduction() ? version : MetadataVersion.latestProduction();
    }

    /** Stops all nodes of a cluster at once. */
    public static void end(Collection<?> brokers, Collection<?> controllers) {
        Stream.concat(brokers.stream(), controllers.stream()).map(Servers::node).forEach(node -> {
            node.kill();
            NODES.values().remove(node); // the next cluster in its directories has other ports
        });
    }

    /** The sum of a metric over all nodes. */
    public static long sum(String metric) {
        return NODES.values().stream().filter(Node::alive)
            .mapToLong(node -> node.metric("/metrics", metric).orElse(0L)).sum();
    }

    /** Registers the nodes' count of one type of share acknowledgements, given as "ackType=Renew". */
    public static void copyAcknowledgements(String tag) {
        String label = "=\"" + tag.substring(tag.indexOf('=') + 1) + "\"";
        long count = NODES.values().stream().filter(Node::alive).mapToLong(node -> node.metric("/metrics",
            "kafka_server_sharegroupmetrics_recordacknowledgements_total", label).orElse(0L)).sum();
        var name = new com.yammer.metrics.core.MetricName("kafka.server", "ShareGroupMetrics", "Acks", null,
            "kafka.server:type=ShareGroupMetrics," + tag);
        var meter = org.apache.kafka.server.metrics.KafkaYammerMetrics.defaultRegistry()
            .newMeter(name, "records", java.util.concurrent.TimeUnit.SECONDS);
        meter.mark(count - meter.count());
    }

    static Node node(Object server) {
        return VIEWS.get(server).node;
    }

    static Collection<Node> nodes() {
        return NODES.values();
    }

    /** The running test, as Class.method[invocation]. */
    static String test() {
        return test;
    }

    static void beginTest(String name) {
        test = name;
        used = NODES.values().stream().anyMatch(Node::alive);
    }

    static void use() {
        used = true;
    }

    /** Whether a node ran during the test. */
    static boolean used() {
        return used;
    }

    /** Reports, once, the nodes that exited unexpectedly. */
    static String died() {
        return NODES.values().stream().flatMap(node -> node.died().stream()).collect(Collectors.joining("; "));
    }

    static void forget() {
        NODES.values().forEach(Node::kill);
        NODES.clear();
        VIEWS.clear();
    }
}
