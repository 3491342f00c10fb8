package odradek.test;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.opentest4j.TestAbortedException;

/**
 * A {@link TestBroker} for JUnit 5. In an instance field, each test gets its own broker. In a static field, the tests
 * of the class share one. Fault rules are removed after each test.
 *
 * <pre>{@code @RegisterExtension OdradekBroker kafka = OdradekBroker.with().topic("orders", 3);}</pre>
 */
public final class OdradekBroker extends TestBroker implements BeforeAllCallback, BeforeEachCallback,
        AfterEachCallback, AfterAllCallback, TestExecutionExceptionHandler, LifecycleMethodExecutionExceptionHandler {
    /** The test class or method at whose end the broker stops. */
    private String owner;

    public static OdradekBroker with() { return new OdradekBroker(); }

    @Override public OdradekBroker topic(String name, int partitions) { super.topic(name, partitions); return this; }
    @Override public OdradekBroker nodes(int n) { super.nodes(n); return this; }
    @Override public OdradekBroker set(String key, Object value) { super.set(key, value); return this; }
    @Override public OdradekBroker likeProduction() { super.likeProduction(); return this; }
    @Override public OdradekBroker registry() { super.registry(); return this; }

    @Override
    public void beforeAll(ExtensionContext context) { beforeEach(context); }

    @Override
    public synchronized void beforeEach(ExtensionContext context) {
        start();
        if (owner == null) owner = context.getUniqueId();
    }

    @Override
    public synchronized void afterEach(ExtensionContext context) {
        if (owner == null) return; // The broker did not start.
        boolean skipped = context.getExecutionException().filter(e -> e instanceof TestAbortedException).isPresent();
        try {
            finish(!skipped && context.getExecutionException().isPresent());
        } catch (AssertionError neverStruck) {
            if (!skipped) throw neverStruck;
        } finally {
            afterAll(context);
        }
    }

    @Override
    public synchronized void afterAll(ExtensionContext context) {
        if (!context.getUniqueId().equals(owner)) return;
        owner = null;
        close();
    }

    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable thrown) throws Throwable {
        throw thrown instanceof OdradekException.NeedsFaults ? new TestAbortedException(thrown.getMessage()) : thrown;
    }

    @Override
    public void handleBeforeEachMethodExecutionException(ExtensionContext context, Throwable thrown) throws Throwable {
        handleTestExecutionException(context, thrown);
    }
}
