package suite;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import kafka.network.DataPlaneAcceptor;
import kafka.server.DynamicBrokerConfig;
import kafka.server.KafkaBroker;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.Reconfigurable;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import scala.Option;

/** The configuration objects that tests read inside a broker, built from the node's DescribeConfigs responses. */
public final class DynamicConfigs {
    private record Described(List<Properties> stored, long brokerEpoch, KafkaConfig config) { }

    private static final Map<Node, Described> LATEST = Collections.synchronizedMap(new WeakHashMap<>());

    private DynamicConfigs() { }

    /** Replaces KafkaBroker.config. */
    public static KafkaConfig of(KafkaBroker broker) throws Exception {
        Node node = Servers.node(broker);
        return node.isBroker() ? of(node) : broker.config();
    }

    private static KafkaConfig of(Node node) throws Exception {
        var configs = node.image.read().configs();
        var self = new ConfigResource(ConfigResource.Type.BROKER, "" + node.id);
        var stored = List.of(configs.configProperties(self),
            configs.configProperties(new ConfigResource(ConfigResource.Type.BROKER, "")));
        Described latest = LATEST.get(node);
        long epoch = node.image.read().cluster().broker(node.id).epoch(); // changes with a restart
        if (latest != null && latest.stored.equals(stored) && latest.brokerEpoch == epoch) {
            return latest.config;
        }
        var own = new Properties();
        var defaults = new Properties();
        for (var entry : describe(node, self)) {
            if (entry.configSource() == ConfigSource.DYNAMIC_BROKER_CONFIG.id()) { // only the log has the passwords
                own.put(entry.name(),
                    entry.isSensitive() ? stored.get(0).getOrDefault(entry.name(), "") : entry.value());
            } else if (entry.configSource() == ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG.id()) {
                defaults.put(entry.name(), entry.value());
            }
        }
        var config = new KafkaConfig(node.config().originals(), false);
        config.dynamicConfig().initialize(Option.empty());
        config.dynamicConfig().updateDefaultConfig(defaults, false);
        config.dynamicConfig().updateBrokerConfig(node.id, own, false);
        LATEST.put(node, new Described(stored, epoch, config));
        return config;
    }

    /** Replaces UnifiedLog.config. */
    public static LogConfig of(UnifiedLog log) throws Exception {
        return ofTopic(owner(log.dir().getParentFile()), log.dir().getName().replaceAll("-\\d+$", ""));
    }

    static LogConfig ofTopic(Node node, String name) throws Exception {
        var topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
        Map<String, String> values = new HashMap<>();
        Set<String> overridden = new HashSet<>();
        for (var entry : describe(node, topic)) {
            values.put(entry.name(), entry.value());
            if (entry.configSource() == ConfigSource.TOPIC_CONFIG.id()) {
                overridden.add(entry.name());
            }
        }
        return new LogConfig(values, overridden);
    }

    /** Replaces DynamicBrokerConfig.reconfigurables: one acceptor for each listener that the node has open. */
    public static CopyOnWriteArrayList<Reconfigurable> of(DynamicBrokerConfig dynamic) {
        Node node = owner(new File(dynamic.currentKafkaConfig().logDirs().get(0)));
        var acceptors = new CopyOnWriteArrayList<Reconfigurable>();
        for (var listener : node.config().effectiveListenerSecurityProtocolMap().keySet()) {
            if (node.metric("/metrics", "kafka_server_socket_server_metrics_connection_count",
                    "=\"" + listener.value() + "\"").isPresent()) {
                acceptors.add(Hollow.of(DataPlaneAcceptor.class, Map.of("listenerName", args -> listener)));
            }
        }
        return acceptors;
    }

    private static Node owner(File logDir) {
        return Servers.nodes().stream().filter(node -> node.config().logDirs().stream()
            .anyMatch(dir -> new File(dir).getAbsoluteFile().equals(logDir.getAbsoluteFile()))).findAny().orElseThrow();
    }

    private static List<DescribeConfigsResourceResult> describe(Node node, ConfigResource resource) throws Exception {
        var request = new DescribeConfigsRequest.Builder(new DescribeConfigsRequestData().setResources(List.of(
            new DescribeConfigsRequestData.DescribeConfigsResource().setResourceType(resource.type().id())
                .setResourceName(resource.name()).setConfigurationKeys(null)))).build();
        return ((DescribeConfigsResponse) send(node, request)).data().results().get(0).configs();
    }

    static AbstractResponse send(Node node, AbstractRequest request) throws Exception {
        var header = new RequestHeader(request.apiKey(), request.version(), "suite", 1);
        byte[] bytes = Utils.toArray(request.serializeWithHeader(header));
        try (Socket socket = connect(node)) {
            socket.setSoTimeout(30_000);
            var out = new DataOutputStream(socket.getOutputStream());
            out.writeInt(bytes.length);
            out.write(bytes);
            var in = new DataInputStream(socket.getInputStream());
            return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
        }
    }

    private static Socket connect(Node node) throws IOException, GeneralSecurityException {
        int port = node.brokerPorts.get(node.config().interBrokerListenerName().value());
        if (node.config().interBrokerSecurityProtocol() != SecurityProtocol.SSL) {
            return new Socket(InetAddress.getLoopbackAddress(), port);
        }
        var context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {new X509TrustManager() { // the tests keep replacing the certificates
            @Override
            public void checkClientTrusted(X509Certificate[] chain, String type) { }

            @Override
            public void checkServerTrusted(X509Certificate[] chain, String type) { }

            @Override
            public X509Certificate[] getAcceptedIssuers() {
                return new X509Certificate[0];
            }
        }}, null);
        return context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port);
    }

    /**
     * The format in which a test creates its stores. A test that passes their paths to a running node needs PKCS #12,
     * because nothing can convert them on the way. Java also reads that format under the type JKS.
     */
    public static String storeFormat() {
        return StackWalker.getInstance().walk(frames -> frames.anyMatch(frame ->
            frame.getClassName().equals(PrepareConfigs.RECONFIGURATION))) ? "PKCS12" : "JKS";
    }

    static boolean isPkcs12(String path) throws IOException {
        try (var in = new FileInputStream(path)) {
            return in.read() == 0x30; // an ASN.1 sequence
        }
    }
}
