package suite;

import java.io.IOException;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import kafka.api.SaslPlainSslEndToEndAuthorizationTest;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import scala.jdk.javaapi.CollectionConverters;

/** Replaces the principal builder classes of tests, which a node cannot load, with real authentication. */
public final class Principals {
    private static final String BUILDER = "principal.builder.class";
    private static final String AUTHORIZER = "authorizer.class.name";
    private static final String CERTIFICATE_RULES = "RULE:^O=A server,CN=.*$/server/,RULE:^.*,CN=super-user$/server/,";

    /** The users that the builders return which ignore the connection. */
    private static final List<String> CHOSEN_USERS = List.of("Unauthorized", "ThrottledPrincipal",
        "UnboundedPrincipal");

    private Principals() { }

    /** The simple name of the test class that declares the node's builder, or "". */
    private static String owner(Node node) {
        return node.config().originals().entrySet().stream().filter(key -> key.getKey().endsWith(BUILDER))
            .map(key -> Settings.text(key.getValue())).filter(name -> name.contains("Test"))
            .map(name -> name.replaceAll(".*\\.|\\$.*", "")).findAny().orElse("");
    }

    /** Whether the builder makes a client of one listener, and a super user of all others. */
    static boolean byListener(Node node) {
        return List.of("AbstractAuthorizerIntegrationTest", "GroupAuthorizerIntegrationTest",
            "ConsumerGroupCommandAuthorizationTest").contains(owner(node));
    }

    private static boolean chosenByTest(Node node) {
        return List.of("AlterCredentialsTest", "DescribeCredentialsTest", "ControllerMutationQuotaTest")
            .contains(owner(node));
    }

    static void replace(Map<String, String> keys, Node node, boolean broker) {
        replaceAuthorizer(keys);
        String owner = owner(node);
        if (owner.isEmpty()) {
            return;
        }
        keys.keySet().removeIf(key -> key.endsWith(BUILDER));
        if (byListener(node)) {
            Logins.require(keys, "CONTROLLER", List.of());
            keys.put("sasl.mechanism.controller.protocol", "PLAIN");
            if (broker) {
                Logins.listenAsBroker(keys, node, List.of());
                keys.put("inter.broker.listener.name", Logins.LISTENER);
                keys.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
            }
        } else if (chosenByTest(node)) {
            allowAnonymous(keys); // it prepares the cluster
            if (broker) {
                Logins.listenAsBroker(keys, node, CHOSEN_USERS);
            }
        } else {
            replaceOther(owner, keys);
        }
    }

    private static void replaceOther(String owner, Map<String, String> keys) {
        switch (owner) {
            case "SslEndToEndAuthorizationTest" ->
                keys.put("ssl.principal.mapping.rules", CERTIFICATE_RULES + "DEFAULT");
            case "SslAdminIntegrationTest" -> keys.put("ssl.principal.mapping.rules",
                CERTIFICATE_RULES + "RULE:^.*,CN=client$/client/,RULE:^.*$/ANONYMOUS/");
            case "PlaintextEndToEndAuthorizationTest" -> {
                Logins.require(keys, "SERVER", List.of());
                keys.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
            }
            case "SaslPlainSslEndToEndAuthorizationTest" -> replaceCallbackHandlers(keys);
            default -> throw new ReachesIntoKafka(BUILDER);
        }
    }

    /** The test's callback handlers hold the passwords that a node reads from its login module. */
    private static void replaceCallbackHandlers(Map<String, String> keys) {
        Map<String, String> passwords =
            CollectionConverters.asJava(SaslPlainSslEndToEndAuthorizationTest.Credentials$.MODULE$.allUsers());
        String admin = org.apache.kafka.security.JaasTestUtils.KAFKA_PLAIN_ADMIN;
        keys.keySet().removeIf(key -> key.endsWith("callback.handler.class"));
        keys.put("listener.name.sasl_ssl.plain.sasl.jaas.config", Logins.module(admin, passwords.get(admin))
            + passwords.entrySet().stream().map(user -> Logins.user(user.getKey(), user.getValue()))
                .collect(Collectors.joining()) + ";");
    }

    /** Two subclasses of the standard authorizer have an equivalent in its settings. */
    private static void replaceAuthorizer(Map<String, String> keys) {
        String authorizer = keys.getOrDefault(AUTHORIZER, "");
        if (authorizer.endsWith("AlterCredentialsTest$TestStandardAuthorizer")) {
            allowAnonymous(keys);
        } else if (!authorizer.endsWith("SslAdminIntegrationTest$TestableStandardAuthorizer")) {
            return;
        }
        keys.put(AUTHORIZER, StandardAuthorizer.class.getName());
    }

    private static void allowAnonymous(Map<String, String> keys) {
        keys.merge("super.users", KafkaPrincipal.ANONYMOUS.toString(), (theirs, ours) -> theirs + ";" + ours);
    }

    /** Connects to the broker with this port as the user that its builder returns now. Null: no user is chosen. */
    public static Socket connect(int port) throws IOException, ReflectiveOperationException {
        for (Node node : Servers.nodes()) {
            if (node.brokerPorts.containsValue(port) && chosenByTest(node)) {
                var builder = (KafkaPrincipalBuilder) node.config().getClass(BUILDER).getConstructor().newInstance();
                KafkaPrincipal user = builder.build(null);
                return user.equals(KafkaPrincipal.ANONYMOUS) ? null : Logins.connect(node.ownPort, user.getName());
            }
        }
        return null;
    }
}
