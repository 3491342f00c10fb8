package suite;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import scala.collection.Seq;

/** Configures authentication from the tests' JAAS files, and adds the suite's own administrator. */
public final class Logins {
    static final String USER = "suite";
    static final String LISTENER = "SUITE";

    private static final String PASSWORD = "suite-secret";
    private static final String LISTENER_OF_CONTROLLER = "SUITE_CONTROLLER";
    private static final Map<String, List<String>> MECHANISMS = Map.of("PlainLoginModule", List.of("plain"),
        "ScramLoginModule", List.of("scram-sha-256", "scram-sha-512"),
        "OAuthBearerLoginModule", List.of("oauthbearer"), "Krb5LoginModule", List.of("gssapi"));

    private Logins() { }

    static boolean hasAuthorizer(Node node) {
        return !node.config().getString("authorizer.class.name").isEmpty();
    }

    static void add(Map<String, String> keys, Node node, boolean broker, boolean controller) {
        keys.put("listener.security.protocol.map", node.config().effectiveListenerSecurityProtocolMap().entrySet()
            .stream().map(e -> e.getKey().value() + ":" + e.getValue()).collect(Collectors.joining(",")));
        fromFile(keys, node);
        Principals.replace(keys, node, broker);
        if (!hasAuthorizer(node)) {
            return;
        }
        keys.merge("super.users", "User:" + USER, (theirs, ours) -> theirs + ";" + ours);
        if (controller) { // Acls uses this listener for changes that Kafka's tests make inside the controller.
            listen(keys, LISTENER_OF_CONTROLLER, node.ownControllerPort, List.of());
            keys.merge("controller.listener.names", "," + LISTENER_OF_CONTROLLER, String::concat);
        }
    }

    /** Adds a broker listener for the administrator and some other users. */
    static void listenAsBroker(Map<String, String> keys, Node node, List<String> users) {
        String address = listen(keys, LISTENER, node.ownPort, users);
        keys.computeIfPresent("advertised.listeners", (key, all) -> all + "," + address);
    }

    private static String listen(Map<String, String> keys, String listener, int port, List<String> users) {
        String address = listener + "://localhost:" + port;
        keys.merge("listeners", "," + address, String::concat);
        require(keys, listener, users);
        return address;
    }

    /** Makes a listener require SASL/PLAIN. The users have the administrator's password. */
    static void require(Map<String, String> keys, String listener, List<String> users) {
        String others = keys.get("listener.security.protocol.map").replaceAll("\\b" + listener + ":\\w+,?", "");
        keys.put("listener.security.protocol.map", listener + ":SASL_PLAINTEXT," + others.replaceAll(",$", ""));
        String prefix = "listener.name." + listener.toLowerCase();
        keys.put(prefix + ".sasl.enabled.mechanisms", "PLAIN");
        keys.put(prefix + ".plain.sasl.jaas.config", module(USER, PASSWORD) + user(USER, PASSWORD)
            + users.stream().map(name -> user(name, PASSWORD)).collect(Collectors.joining()) + ";");
    }

    static String module(String user, String password) {
        return "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"" + user
            + "\" password=\"" + password + "\"";
    }

    static String user(String name, String password) {
        return " user_" + name + "=\"" + password + "\"";
    }

    /** Converts the entries of the JAAS file to listener properties, because the node is not given the file. */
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

    /** Makes an admin client authenticate if the test expects its listener to make it a super user. */
    public static Properties ofAdmin(Seq<?> brokers, ListenerName listener, Properties config) {
        Node node = brokers.isEmpty() ? null : Servers.node(brokers.head());
        if (node == null || !listener.value().equals("BROKER") || !Principals.byListener(node)) {
            return config;
        }
        var all = new Properties();
        all.putAll(config);
        all.put("bootstrap.servers", "localhost:" + node.ownPort);
        authenticate(all);
        return all;
    }

    /** Does the same for an admin client that bootstraps from the controllers. */
    public static Map<Object, Object> ofControllerAdmin(Map<?, ?> config) {
        Map<Object, Object> all = new HashMap<>(config);
        if (Servers.nodes().stream().anyMatch(Principals::byListener)) {
            authenticate(all);
        }
        return all;
    }

    /** Makes a client authenticate as the administrator. */
    public static void authenticate(Map<Object, Object> client) {
        client.putAll(Map.of("security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "PLAIN",
            "sasl.jaas.config", module(USER, PASSWORD) + ";"));
    }

    /** Opens an authenticated connection to a listener that this class has added. */
    static Socket connect(int port, String user) throws IOException {
        var socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(30_000);
        byte[] token = ("\0" + user + "\0" + PASSWORD).getBytes();
        ask(socket, new SaslHandshakeRequest(new SaslHandshakeRequestData().setMechanism("PLAIN"), (short) 1));
        ask(socket, new SaslAuthenticateRequest(new SaslAuthenticateRequestData().setAuthBytes(token), (short) 1));
        return socket;
    }

    /** Sends a request, and throws any error in its response. */
    static AbstractResponse ask(Socket socket, AbstractRequest request) throws IOException {
        var header = new RequestHeader(request.apiKey(), request.version(), "suite", 1);
        ByteBuffer bytes = request.serializeWithHeader(header);
        var out = new DataOutputStream(socket.getOutputStream());
        out.writeInt(bytes.remaining());
        out.write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
        var in = new DataInputStream(socket.getInputStream());
        var answer = AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
        answer.errorCounts().keySet().forEach(Errors::maybeThrow);
        return answer;
    }
}
