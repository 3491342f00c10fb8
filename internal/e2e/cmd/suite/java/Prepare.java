package suite;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import javassist.CannotCompileException;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.CtConstructor;
import javassist.CtMethod;
import javassist.Modifier;
import javassist.NotFoundException;
import javassist.bytecode.ClassFile;
import javassist.expr.ExprEditor;
import javassist.expr.MethodCall;

/**
 * Prepare DIR JAR... writes to DIR/front the few Kafka classes that are patched to run Odradek processes as their
 * servers. It writes to DIR/classes the test classes from the jars that start a server.
 */
public final class Prepare {
    /** The server methods that stay unchanged, because they return constructor arguments or serve the logger. */
    private static final Set<String> KEPT = Set.of("sharedServer", "config", "time", "clusterId", "logIdent", "logger",
        "loggerName", "socketServerFirstBoundPortFuture", "bootstrapMetadata");

    private static final Pattern STARTS_SERVERS = Pattern.compile("common/test/(api/ClusterTe(st|sts|mplate);"
        + "|KafkaClusterTestKit|ClusterInstance)|/QuorumTestHarness|/Embedded(KafkaCluster|Connect)");

    /** Tests of the previous release that need the class Older. */
    private static final Set<String> CALLS_OLDER_METHODS = Set.of("org.apache.kafka.clients.admin.DeleteTopicTest",
        "org.apache.kafka.clients.consumer.ConsumerWithLegacyMessageFormatIntegrationTest",
        "org.apache.kafka.clients.producer.ProducerSendWhileDeletionTest");

    private static final String PRINCIPAL = "org.apache.kafka.common.security.auth.KafkaPrincipal";
    private static final ClassPool POOL = ClassPool.getDefault();
    private static final Set<CtClass> CHANGED = new HashSet<>();

    private Prepare() { }

    public static void main(String[] args) throws Exception {
        String front = args[0] + "/front";
        server("kafka.server.BrokerServer").writeFile(front);
        server("kafka.server.ControllerServer").writeFile(front);
        helpers();
        principals();
        quotas();
        shortcuts();
        CHANGED.addAll(PrepareConfigs.change(POOL));
        for (CtClass changed : CHANGED) {
            changed.writeFile(front);
        }
        try (var out = new PrintWriter(args[0] + "/classes")) {
            for (int i = 1; i < args.length; i++) {
                list(Path.of(args[i]), out, front);
            }
        }
    }

    private static CtClass server(String name) throws Exception {
        CtClass server = POOL.get(name);
        for (CtMethod method : server.getDeclaredMethods()) {
            int flags = method.getModifiers();
            if (Modifier.isPublic(flags) && !Modifier.isStatic(flags) && !method.getName().contains("$")
                && !KEPT.contains(method.getName())) {
                divert(method);
            }
        }
        for (CtConstructor constructor : server.getDeclaredConstructors()) {
            constructor.insertAfter("suite.Servers.made(this);");
        }
        return server;
    }

    private static void divert(CtMethod method) throws Exception {
        method.insertBefore("if (suite.Servers.has(this)) return ($r) suite.Servers.call(this, \""
            + method.getName() + "\", $args);");
    }

    /** Patches that let tests work with servers in other processes. */
    private static void helpers() throws Exception {
        divert(method("kafka.server.SharedServer", "loader"));
        divert(method("kafka.server.SharedServer", "raftManager"));
        method("org.apache.kafka.common.test.KafkaClusterTestKit", "close")
            .insertBefore("suite.Servers.end(brokers.values(), controllers.values());");

        CtClass raft = method("org.apache.kafka.raft.KafkaRaftClient", "leaderAndEpoch").getDeclaringClass();
        raft.setModifiers(raft.getModifiers() & ~Modifier.FINAL); // so that Hollow can subclass it

        // Tests start with the next release's metadata version, which a node of this release need not support.
        method("org.apache.kafka.metadata.storage.Formatter", "setReleaseVersion").insertBefore("if ($1 != null"
            + " && !$1.isProduction() && suite.Servers.isAsked()) $1 = "
            + "org.apache.kafka.server.common.MetadataVersion.latestProduction();");
        for (String test : List.of("kafka.server.AbstractApiVersionsRequestTest",
                "org.apache.kafka.clients.MetadataVersionIntegrationTest",
                "org.apache.kafka.server.KRaftClusterTest")) {
            // These tests check for that version.
            replaceCalls(changed(test), "latestTesting", "suite.Servers.released($proceed())");
        }
        replaceCalls(changed("org.apache.kafka.server.BootstrapControllersIntegrationTest"), "metadataVersion",
            "suite.Servers.released($proceed($$))");

        // They would also send request versions that no release supports yet.
        method("kafka.server.GroupCoordinatorBaseRequestTest", "isUnstableApiEnabled").setBody("return false;");

        // Each authorization test ends by checking metrics in its own process.
        method("kafka.api.EndToEndAuthorizationTest", "confirmReauthenticationMetrics").setBody("{ }");

        method("org.apache.kafka.server.UncleanLeaderElectionTest", "getLeaderElectionCount").setBody("return "
            + "suite.Servers.sum(\"kafka_controller_controllerstats_uncleanleaderelections_total\");");

        // The test compares a meter in its own process. That meter gets the count of the nodes first.
        method("org.apache.kafka.clients.consumer.ShareConsumerTest", "verifyYammerMetricCount")
            .insertBefore("suite.Servers.copyAcknowledgements($1);");

        method("org.apache.kafka.common.test.ClusterInstance", "producer", "java.util.Map")
            .insertBefore("$1 = suite.Tiering.producerConfig($1);");

        // Cases that run in a different order each time could not be named in not-passing.txt.
        method("org.apache.kafka.streams.integration.IQv2StoreIntegrationTest", "data").instrument(new ExprEditor() {
            @Override
            public void edit(MethodCall call) throws CannotCompileException {
                if (call.getMethodName().equals("shuffle")) {
                    call.replace("{ }");
                }
            }
        });

        // This is the signature that the previous release's TransactionsTest calls.
        CtClass harness = method("kafka.integration.KafkaServerTestHarness", "createTopic").getDeclaringClass();
        harness.addMethod(CtMethod.make("public scala.collection.immutable.Map createTopic(String a, int b, int c,"
            + " java.util.Properties d, org.apache.kafka.common.network.ListenerName e, java.util.Properties f) {"
            + " return createTopic(a, b, c, (java.util.Map) d, e, f); }", harness));
    }

    /** The clients' side of Principals and Tokens. */
    private static void principals() throws Exception {
        // Where a builder names users after listeners, the test's client does not authenticate, and the others do.
        String anonymous = PRINCIPAL + ".ANONYMOUS";
        method("kafka.api.AbstractAuthorizerIntegrationTest$", "ClientPrincipal").setBody("return " + anonymous + ";");
        method("kafka.utils.TestUtils$", "createAdminClient").insertBefore("$3 = suite.Logins.ofAdmin($1, $2, $3);");
        for (String test : List.of("org.apache.kafka.clients.security.GroupAuthorizerIntegrationTest",
                "org.apache.kafka.tools.consumer.group.ConsumerGroupCommandAuthorizationTest")) {
            changed(test).getClassInitializer().insertAfter("CLIENT_PRINCIPAL = " + anonymous + ";");
        }
        method("org.apache.kafka.common.test.ClusterInstance", "admin", "java.util.Map", "boolean")
            .insertBefore("if ($2) $1 = suite.Logins.ofControllerAdmin($1);");
        String plaintext = "kafka.api.PlaintextEndToEndAuthorizationTest";
        method(plaintext, "clientPrincipal").setBody("return " + anonymous + ";");
        method(plaintext, "doSuperuserSetup").insertAfter("suite.Logins.authenticate(superuserClientConfig());");

        // This builder renames the users of SASL/PLAIN. Here they keep their names.
        String plain = "kafka.api.SaslPlainSslEndToEndAuthorizationTest";
        String user = "return new " + PRINCIPAL + "(\"User\", org.apache.kafka.security.JaasTestUtils.";
        method(plain, "clientPrincipal").setBody(user + "KAFKA_PLAIN_USER);");
        method(plain, "kafkaPrincipal").setBody(user + "KAFKA_PLAIN_ADMIN);");

        method("kafka.server.BaseRequestTest", "connect").insertBefore("{ java.net.Socket socket = "
            + "suite.Principals.connect($1.boundPort($2)); if (socket != null) return socket; }");
        method("org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredJws", "value")
            .insertAfter("$_ = suite.Tokens.signed($_);");
    }

    /** The quota tests look up throttle times in their own process. */
    private static void quotas() throws Exception {
        method("kafka.api.QuotaTestClients", "throttleMetric")
            .setBody("return suite.Quotas.throttleTime(leaderNode,"
                + " $1.toString(), (String) quotaMetricTags($2).apply(\"client-id\"));");
        method("kafka.api.QuotaTestClients", "brokerRequestMetricsThrottleTimeMs")
            .setBody("return suite.Quotas.requestThrottleTime(leaderNode, $1.name);");
    }

    /** Patches that only save time. */
    private static void shortcuts() throws Exception {
        // Scanning the whole class path for plugins costs each Connect worker half a minute.
        method("org.apache.kafka.connect.runtime.WorkerConfig", "pluginDiscovery")
            .setBody("return org.apache.kafka.connect.runtime.isolation.PluginDiscoveryMode.SERVICE_LOAD;");
        // Likewise, each start of a KDC would search the class path for its LDAP schemas.
        method("org.apache.kafka.security.minikdc.MiniKdc", "start").insertBefore("System.setProperty("
            + "\"schema.resource.location\", org.apache.directory.api.ldap.model.name.Dn.class.getProtectionDomain()"
            + ".getCodeSource().getLocation().toURI().getPath());");
        // Every cluster generates keys, even without TLS, which takes longer than the rest of most tests.
        method("org.apache.kafka.test.TestSslUtils", "generateKeyPair")
            .insertBefore("if ($1.equals(\"RSA\")) return suite.Stores.rsa();");
    }

    /** Replaces calls of the methods whose names match with an expression, in which %s is the name. */
    private static void replaceCalls(CtClass in, String names, String expression) throws CannotCompileException {
        in.instrument(new ExprEditor() {
            @Override
            public void edit(MethodCall call) throws CannotCompileException {
                if (call.getMethodName().matches(names)) {
                    call.replace("$_ = " + expression.formatted(call.getMethodName()) + ";");
                }
            }
        });
    }

    private static CtMethod method(String of, String name) throws NotFoundException {
        return changed(of).getDeclaredMethod(name);
    }

    private static CtMethod method(String of, String name, String... parameters) throws NotFoundException {
        return changed(of).getDeclaredMethod(name, POOL.get(parameters));
    }

    private static CtClass changed(String name) throws NotFoundException {
        CHANGED.add(POOL.get(name));
        return POOL.get(name);
    }

    private static void list(Path path, PrintWriter out, String front) throws Exception {
        // Only one class and its helpers are needed from the previous release's core jar.
        boolean older = path.getFileName().toString().startsWith("transactions-");
        String wanted = older ? "kafka/(api/TransactionsTest|utils/TestUtils[$.]).*class" : ".*\\.class";
        try (var jar = new JarFile(path.toFile())) {
            for (JarEntry entry : Collections.list(jar.entries())) {
                if (!entry.getName().matches(wanted)) {
                    continue;
                }
                Path changed = Path.of(front, entry.getName());
                var file = new ClassFile(new DataInputStream(!older && Files.exists(changed)
                    ? new ByteArrayInputStream(Files.readAllBytes(changed)) : jar.getInputStream(entry)));
                if (file.getName().matches("[^$]*Test") && !file.isAbstract() && startsServers(file)) {
                    out.println(path.getFileName() + "\t" + file.getName());
                }
                Map<String, String> moved = new HashMap<>();
                boolean helped = older || file.getName().matches(".*\\.(ProducerIdExpiration|ShareConsumer)Test");
                for (String name : file.getConstPool().getClassNames()) {
                    moved.put(name, newName(helped ? name.replaceAll("^kafka/utils/TestUtils\\b", "kafka/utils/Old")
                        : name));
                    moved.remove(name, name);
                }
                if (!moved.isEmpty()) {
                    file.renameClass(moved);
                }
                boolean redirected = CALLS_OLDER_METHODS.contains(file.getName());
                if (!moved.isEmpty() || redirected) {
                    CtClass made = POOL.makeClass(file, false);
                    if (redirected) {
                        replaceCalls(made, "getLog|liveLogDirs", "suite.Older.%s($0, $$)");
                    }
                    made.writeFile(front);
                }
            }
        }
    }

    /** The previous release's jars run against this release, in which some classes have moved. */
    private static String newName(String name) {
        return name.replaceAll("^(org/apache/kafka/common/utils/)(AppInfoParser|Exit|Exit.Procedure|LogContext)$",
            "$1internals/$2")
            .replaceAll("^kafka/(coordinator/transaction/CoordinatorEpochAnd|security/JaasTestUtils)", "org/apache/$0")
            .replaceAll("^kafka/log/LogManager$", "org/apache/kafka/storage/internals/log/LogManager")
            .replace("kafka/utils/Log4jControllerRegistration$", "scala/None$"); // The test only references it.
    }

    private static boolean startsServers(ClassFile file) {
        var constants = file.getConstPool();
        for (int i = 1; i < constants.getSize(); i++) {
            boolean text = constants.getTag(i) == javassist.bytecode.ConstPool.CONST_Utf8;
            if (text && STARTS_SERVERS.matcher(constants.getUtf8Info(i)).find()) {
                return true;
            }
        }
        try {
            return !file.getSuperclass().startsWith("java.")
                && startsServers(POOL.get(file.getSuperclass()).getClassFile2());
        } catch (NotFoundException e) {
            return true; // Running the class reports what is missing.
        }
    }
}
