package suite;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.kafka.common.utils.internals.Exit;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs the test classes named on standard input, in sequence. worker.go is the other side. */
public final class Worker implements TestExecutionListener, ExecutionCondition {
    private static final String NOT_WANTED = "not wanted";
    private static final PrintStream OUT = System.out;
    private static final BlockingQueue<String> IN = new LinkedBlockingQueue<>();
    private static final Thread MAIN = Thread.currentThread();
    private static volatile String cutShort; // why the current test was interrupted
    private static volatile boolean testing;

    private final Set<UniqueId> told = new HashSet<>();
    private TestPlan plan;

    public static void main(String[] args) throws InterruptedException {
        System.setOut(System.err);
        new Thread(Worker::listen, "junit-suite-input").start(); // Kafka's tests overlook threads of this name
        var launcher = LauncherFactory.create();
        while (true) {
            String name = IN.take();
            try {
                launcher.execute(LauncherDiscoveryRequestBuilder.request()
                    .selectors(DiscoverySelectors.selectClass(name))
                    .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
                    .build(), new Worker());
            } catch (RuntimeException | LinkageError e) {
                e.printStackTrace();
                say("failed", "(class)", describe(e));
            }
            Servers.forget();
            Thread.interrupted();
            say("done", "", Thread.getAllStackTraces().keySet().stream().map(Thread::getName)
                .filter(thread ->
                    thread.matches("(?i).*(kafka|consumer|producer|stream|admin|connect|qtp|executor-).*"))
                .findAny().orElse(""));
        }
    }

    private static void listen() {
        try (var lines = new BufferedReader(new InputStreamReader(System.in))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (line.equals("interrupt")) {
                    interrupt("no end within its time");
                } else {
                    IN.add(line);
                }
            }
        } catch (IOException e) {
            e.printStackTrace();
        }
        ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
        Runtime.getRuntime().halt(0);
    }

    private static synchronized void interrupt(String why) {
        if (testing && cutShort == null) {
            cutShort = why;
            MAIN.interrupt();
        }
    }

    private static void say(String what, String test, String text) {
        OUT.println("suite\t" + what + "\t" + test + "\t" + text.replaceAll("\\s+", " "));
    }

    /** The method, and the number of its invocation where it has several. */
    private static String name(UniqueId id) {
        var name = new StringBuilder();
        for (var segment : id.getSegments()) {
            String value = segment.getValue();
            switch (segment.getType()) {
                case "engine", "class", "class-template" -> { }
                case "nested-class" -> name.append(value).append('.');
                case "method", "test-template", "test-factory" -> name.append(value, 0, value.indexOf('('));
                default -> name.append('[').append(value.substring(1)).append(']');
            }
        }
        return name.isEmpty() ? "(class)" : name.toString();
    }

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        UniqueId id = UniqueId.parse(context.getUniqueId());
        if (!Set.of("method", "test-template-invocation").contains(id.getLastSegment().getType())) {
            return ConditionEvaluationResult.enabled("");
        }
        say("wanted?", name(id), "");
        while (true) {
            try {
                return IN.take().equals("yes") ? ConditionEvaluationResult.enabled("")
                    : ConditionEvaluationResult.disabled(NOT_WANTED);
            } catch (InterruptedException e) {
                System.err.println("an interrupt was left over from the last test");
            }
        }
    }

    @Override
    public void testPlanExecutionStarted(TestPlan started) {
        plan = started;
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        told.add(test.getUniqueIdObject());
        if (!test.isTest()) {
            return;
        }
        System.err.println("=== " + name(test.getUniqueIdObject()) + " " + test.getDisplayName());
        Exit.setExitProcedure((code, message) -> {
            throw new AssertionError("exit " + code + ": " + message);
        });
        Servers.beginTest(test.getUniqueIdObject().getSegments().get(1).getValue().replaceAll(".*\\.", "") + "."
            + name(test.getUniqueIdObject()));
        cutShort = null;
        testing = true;
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        told.add(test.getUniqueIdObject());
        if (!NOT_WANTED.equals(reason)) {
            say("skipped", name(test.getUniqueIdObject()), reason);
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        synchronized (Worker.class) {
            testing = false;
            Thread.interrupted();
        }
        Throwable thrown = result.getThrowable().orElse(null);
        if (thrown != null) {
            thrown.printStackTrace();
        }
        String outcome = result.getStatus() == TestExecutionResult.Status.ABORTED ? "skipped" : "failed";
        String name = name(test.getUniqueIdObject());
        if (!test.isTest()) {
            if (thrown != null) {
                neverBegun(test, outcome, describe(thrown));
            }
            return;
        }
        String died = Servers.died();
        if (!died.isEmpty()) {
            say("failed", name, died);
        } else if (thrown != null) {
            say(outcome, name, cutShort != null ? cutShort : describe(thrown));
        } else {
            say(Servers.used() || Boolean.getBoolean("suite.kafka") ? "passed" : "no-server", name, "");
        }
    }

    /** Reports the tests that a failed class or method did not reach with the same result. */
    private void neverBegun(TestIdentifier container, String outcome, String why) {
        if (plan.getChildren(container).isEmpty()) {
            say(outcome, name(container.getUniqueIdObject()), why);
        }
        for (TestIdentifier child : plan.getChildren(container)) {
            if (told.add(child.getUniqueIdObject())) {
                neverBegun(child, outcome, why);
            }
        }
    }

    private static String describe(Throwable thrown) {
        Throwable root = thrown;
        for (int depth = 0; root.getCause() != null && depth < 20; depth++) {
            root = root.getCause();
        }
        return root == thrown || root instanceof ReachesIntoKafka ? root.toString() : root + " <- " + thrown;
    }
}
