package suite;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import kafka.server.KafkaConfig;
import kafka.server.SharedServer;
import org.apache.kafka.common.Endpoint;
import scala.jdk.javaapi.CollectionConverters;

/**
 * An Odradek process that replaces a Kafka broker, a controller or both. Kafka's tests can stop the broker of a
 * combined node while its controller keeps running. Here, that is a restart with one role.
 */
final class Node {
    private static final AtomicInteger COUNT = new AtomicInteger();
    private static final int FIRST_PORT = 20_000;
    private static final int PORTS = 10_000;
    private static final AtomicInteger LAST_PORT = new AtomicInteger((int) (Math.random() * PORTS));

    final int id;
    final Image image;
    final Map<String, Integer> brokerPorts = new LinkedHashMap<>(); // by listener
    final Map<String, Integer> controllerPorts = new LinkedHashMap<>();
    final int ownPort = freePort(); // of the listeners that Logins adds
    final int ownControllerPort = freePort();
    volatile SharedServer shared;

    private final int adminPort = freePort();
    private final Path files;
    private boolean brokerWanted;
    private boolean controllerWanted;
    private boolean ended; // stopped together with its cluster
    private volatile boolean broker; // the roles of the process
    private volatile boolean controller;
    private volatile Process process;

    Node(SharedServer shared) {
        this.shared = shared;
        id = shared.nodeId();
        image = new Image(this);
        files = Path.of(System.getProperty("suite.logs"), COUNT.incrementAndGet() + "-node" + id);
    }

    /** Picks a port below the ephemeral range, so that no client can take it before the node binds it. */
    private static int freePort() {
        for (int tries = 0; tries < PORTS; tries++) {
            int port = FIRST_PORT + LAST_PORT.incrementAndGet() % PORTS;
            try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (IOException e) {
                System.err.println("port " + port + " is taken");
            }
        }
        throw new IllegalStateException("no port is free");
    }

    KafkaConfig config() {
        return shared.brokerConfig();
    }

    synchronized void addBroker(SharedServer newest) {
        shared = newest;
        brokerWanted = true;
        ended = false;
    }

    synchronized void addController(SharedServer newest) {
        shared = newest;
        controllerWanted = true;
        ended = false;
    }

    /** Takes over the ports that Kafka's test kit has chosen and holds open. */
    private void takePorts(List<Endpoint> listeners, Map<String, Integer> ports) throws IOException {
        for (Endpoint listener : listeners) {
            var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), listener.port());
            try (var socket = shared.socketFactory().openServerSocket(listener.listener(), address, -1, -1)) {
                ports.put(listener.listener(), socket.socket().getLocalPort());
            }
        }
    }

    void startBroker() throws Exception {
        synchronized (this) {
            brokerWanted = true;
            run();
        }
        await("serve", () -> {
            var registered = image.read().cluster().broker(id);
            return registered != null && !registered.fenced() && !registered.inControlledShutdown()
                && listens(brokerPorts.values().iterator().next());
        });
    }

    void startController() throws Exception {
        synchronized (this) {
            controllerWanted = true;
            run();
        }
        await("listen", () -> listens(controllerPorts.values().iterator().next()));
    }

    synchronized void stopBroker() throws Exception {
        boolean served = isBroker();
        brokerWanted = false;
        run();
        if (served && alive() && config().quorumConfig().voters().size() == 1) {
            // No other controller has seen the broker stop.
            await("fence its broker", () -> {
                var registered = image.read().cluster().broker(id);
                return registered == null || registered.fenced();
            });
        }
    }

    synchronized void stopController() throws Exception {
        if (broker && alive()) {
            throw new ReachesIntoKafka("a controller that ends inside a process");
        }
        controllerWanted = false;
        run();
    }

    /** Starts, restarts or stops the process so that it has the wanted roles. */
    private void run() throws Exception {
        if (ended || alive() && broker == brokerWanted && controller == controllerWanted) {
            return;
        }
        stop();
        broker = brokerWanted;
        controller = controllerWanted;
        if (!broker && !controller) {
            return;
        }
        if (controller && controllerPorts.isEmpty()) {
            takePorts(CollectionConverters.asJava(config().controllerListeners()), controllerPorts);
        }
        if (broker) {
            takePorts(CollectionConverters.asJava(config().dataPlaneListeners()), brokerPorts);
        }
        var properties = new Properties();
        properties.putAll(Settings.of(this, broker, controller));
        properties.put("admin.listener", "127.0.0.1:" + adminPort);
        try (OutputStream out = Files.newOutputStream(file(".properties"))) {
            properties.store(out, null);
        }
        System.err.println("starting " + files.getFileName());
        Servers.use();
        var command = new ProcessBuilder(System.getProperty("suite.binary"), "serve", file(".properties").toString());
        Optional.ofNullable(System.getProperty("java.security.krb5.conf")) // MiniKdc's
            .ifPresent(path -> command.environment().put("KRB5_CONFIG", path));
        process = command.redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(file(".log").toFile())).start();
        process.getOutputStream().close();
    }

    private void stop() throws InterruptedException {
        Process old = process;
        if (old == null || !old.isAlive()) {
            return;
        }
        broker = controller = false;
        old.destroy();
        try {
            if (!old.waitFor(60, TimeUnit.SECONDS)) {
                throw new AssertionError("node " + id + " does not end within a minute of SIGTERM");
            }
        } finally {
            old.destroyForcibly();
        }
    }

    synchronized void kill() {
        ended = true;
        if (alive()) {
            broker = controller = false;
            process.destroyForcibly().onExit().join();
        }
        Tiering.end(this);
    }

    Path file(String ending) {
        return Path.of(files + ending);
    }

    boolean alive() {
        return process != null && process.isAlive();
    }

    boolean isBroker() {
        return broker && alive();
    }

    /** Reports, once, how the process exited if that was unexpected. */
    synchronized Optional<String> died() {
        if (process == null || alive() || !broker && !controller) {
            return Optional.empty();
        }
        broker = controller = false;
        try {
            List<String> lines = Files.readAllLines(file(".log"));
            return Optional.of("node " + id + " ended: " + lines.get(lines.size() - 1));
        } catch (IOException | IndexOutOfBoundsException e) {
            return Optional.of("node " + id + " ended without a word");
        }
    }

    void await(String what, Callable<Boolean> condition) throws Exception {
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        for (long pause = 20; !condition.call(); pause = Math.min(200, pause + 10)) {
            synchronized (this) { // Wait for a restart in progress.
                if (!alive()) {
                    throw new IllegalStateException(died().orElse("node " + id + " has ended"));
                }
            }
            if (System.nanoTime() > end) {
                throw new IllegalStateException("node " + id + " does not " + what + " within a minute");
            }
            Thread.sleep(pause);
        }
    }

    private static boolean listens(int port) {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    Optional<Long> metric(String page, String name, String... labels) {
        return value(page, name, labels).map(Double::longValue);
    }

    /** The value of the first series of the page that begins with name and has all labels. */
    Optional<Double> value(String page, String name, String... labels) {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), adminPort)) {
            socket.setSoTimeout(10_000);
            socket.getOutputStream().write(("GET " + page + " HTTP/1.0\r\nHost: localhost\r\n\r\n").getBytes());
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8).lines()
                .filter(line -> line.startsWith(name) && List.of(labels).stream().allMatch(line::contains))
                .findFirst().map(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))));
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
