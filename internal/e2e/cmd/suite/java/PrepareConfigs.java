package suite;

import java.util.List;
import java.util.Set;
import javassist.CannotCompileException;
import javassist.ClassPool;
import javassist.CtBehavior;
import javassist.CtClass;
import javassist.Modifier;
import javassist.expr.ExprEditor;
import javassist.expr.MethodCall;

/** The part of Prepare for the tests of dynamic configuration and broker loggers. */
final class PrepareConfigs {
    static final String RECONFIGURATION = "kafka.server.DynamicBrokerReconfigurationTest";

    private static final String CONFIG_COMMAND = "org.apache.kafka.tools.ConfigCommandIntegrationTest";
    private static final Set<String> DIVERTED = Set.of("KafkaBroker.config", "UnifiedLog.config",
        "DynamicBrokerConfig.reconfigurables");

    private PrepareConfigs() { }

    /** Returns the classes that it has changed. */
    static List<CtClass> change(ClassPool pool) throws Exception {
        CtClass reconfiguration = pool.get(RECONFIGURATION);
        CtClass changes = pool.get("kafka.server.DynamicConfigChangeTest");
        for (CtClass test : List.of(reconfiguration, changes)) {
            test.instrument(new ExprEditor() {
                @Override
                public void edit(MethodCall call) throws CannotCompileException {
                    if (DIVERTED.contains(call.getClassName().replaceAll(".*\\.", "") + "." + call.getMethodName())) {
                        call.replace("$_ = suite.DynamicConfigs.of($0);");
                    }
                }
            });
        }

        // The test stops the brokers without waiting for its change, and a node stops before the request arrives.
        reconfiguration.getDeclaredMethod("testSocketServerConfigTest").instrument(new ExprEditor() {
            @Override
            public void edit(MethodCall call) throws CannotCompileException {
                if (call.getMethodName().equals("incrementalAlterConfigs")) {
                    call.replace("{ $_ = $proceed($$); $_.all().get(); }");
                }
            }
        });

        CtClass stores = pool.get("org.apache.kafka.test.TestSslUtils");
        stores.getDeclaredMethod("createEmptyKeyStore").setBody("{ java.security.KeyStore store = java.security."
            + "KeyStore.getInstance(suite.DynamicConfigs.storeFormat()); store.load(null, null); return store; }");

        // The test expects the level that its log4j configuration gives to Kafka's packages.
        CtClass command = pool.get(CONFIG_COMMAND);
        command.getDeclaredMethod("testBrokerLoggerConfigUpdate")
            .insertBefore("suite.Loggers.set(cluster, \"org.apache.kafka\", \"ERROR\");");

        // The test changes the loggers of its own class, which a broker in another process does not have.
        CtClass cluster = pool.get("org.apache.kafka.server.KRaftClusterTest");
        cluster.getClassInitializer().instrument(new ExprEditor() {
            private int next;

            @Override
            public void edit(MethodCall call) throws CannotCompileException {
                if (call.getMethodName().equals("getLogger")) {
                    String name = List.of("kafka.log.LogCleaner", "kafka.server.ReplicaManager").get(next++);
                    call.replace("$_ = org.slf4j.LoggerFactory.getLogger(\"" + name + "\");");
                }
            }
        });

        // The test is of the previous release, which had this tool in another package.
        CtClass telemetry = pool.get("org.apache.kafka.clients.admin.ClientTelemetryTest");
        CtClass tool = pool.get("org.apache.kafka.tools.ConfigCommand");
        CtClass options = pool.get(tool.getName() + "$ConfigCommandOptions");
        telemetry.replaceClassName("kafka.admin.ConfigCommand", tool.getName());
        telemetry.replaceClassName("kafka.admin.ConfigCommand$ConfigCommandOptions", options.getName());
        options.setModifiers(Modifier.setPublic(options.getModifiers()));
        for (CtBehavior used : List.of(tool.getDeclaredMethod("alterConfig"), options.getDeclaredConstructors()[0])) {
            used.setModifiers(Modifier.setPublic(used.getModifiers()));
        }
        return List.of(reconfiguration, changes, stores, command, cluster, telemetry, tool, options);
    }
}
