package suite;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.telemetry.ClientTelemetryContext;
import org.apache.kafka.server.telemetry.ClientTelemetryExporter;
import org.apache.kafka.server.telemetry.ClientTelemetryExporterProvider;
import org.apache.kafka.server.telemetry.ClientTelemetryPayload;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData;

/**
 * An OTLP/HTTP collector that passes what the nodes forward to a test's telemetry plugin. It uses a plain socket,
 * because the threads of the JDK's HTTP server would keep the worker alive.
 */
final class TelemetryBridge {
    private static final Map<String, String> ENDPOINTS = new HashMap<>(); // by plugin class

    private TelemetryBridge() { }

    /** Enables client telemetry if the test configures a plugin for it. */
    static synchronized void configure(Map<String, String> keys) throws Exception {
        for (String name : keys.getOrDefault("metric.reporters", "").split("\\s*,\\s*")) {
            if (!name.contains("Telemetry")
                || !ClientTelemetryExporterProvider.class.isAssignableFrom(Class.forName(name))) {
                continue;
            }
            if (!ENDPOINTS.containsKey(name)) {
                var plugin = (ClientTelemetryExporterProvider) Class.forName(name).getConstructor().newInstance();
                ENDPOINTS.put(name, listen(plugin.clientTelemetryExporter()));
            }
            keys.put("client.telemetry.enable", "true");
            keys.put("client.telemetry.otlp.endpoint", ENDPOINTS.get(name));
        }
    }

    private static String listen(ClientTelemetryExporter exporter) throws IOException {
        var server = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
        var thread = new Thread(() -> {
            while (true) {
                try (var socket = server.accept()) {
                    socket.setSoTimeout(10_000);
                    export(MetricsData.parseFrom(body(new BufferedInputStream(socket.getInputStream()))), exporter);
                    socket.getOutputStream().write("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"
                        .getBytes(StandardCharsets.US_ASCII));
                } catch (IOException | RuntimeException e) {
                    e.printStackTrace();
                }
            }
        }, "executor-telemetry"); // it outlives the test: only one of Kafka's two leak checks ignores this prefix
        thread.setDaemon(true);
        thread.start();
        return "http://127.0.0.1:" + server.getLocalPort() + "/v1/metrics";
    }

    private static byte[] body(InputStream in) throws IOException {
        var head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = in.read();
            if (next < 0) {
                throw new IOException("the request ends within its header");
            }
            head.append((char) next);
        }
        return in.readNBytes(Integer.parseInt(head.toString().replaceAll("(?is).*content-length: (\\d+).*", "$1")));
    }

    /** A request can combine the pushes of several clients. */
    private static void export(MetricsData all, ClientTelemetryExporter exporter) {
        Map<String, MetricsData.Builder> pushes = new LinkedHashMap<>();
        for (var metrics : all.getResourceMetricsList()) {
            String id = metrics.getResource().getAttributesList().stream()
                .filter(attribute -> attribute.getKey().equals("client_instance_id")).findAny().orElseThrow()
                .getValue().getStringValue();
            pushes.computeIfAbsent(id, absent -> MetricsData.newBuilder()).addResourceMetrics(metrics);
        }
        // OTLP does not carry the push interval, which the plugins only log.
        var context = Hollow.of(ClientTelemetryContext.class, Map.of("pushIntervalMs", args -> -1));
        pushes.forEach((id, push) -> exporter.exportMetrics(context, Hollow.of(ClientTelemetryPayload.class, Map.of(
            "clientInstanceId", args -> Uuid.fromString(id),
            "data", args -> ByteBuffer.wrap(push.build().toByteArray())))));
    }
}
