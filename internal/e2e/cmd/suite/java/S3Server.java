package suite;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeSet;

/** A loopback endpoint with the S3 requests that tiering needs: put, get, list and delete. It ignores signatures. */
final class S3Server implements AutoCloseable {
    static final String BUCKET = "tier";

    /** Receives each request for an object before the client gets its response. */
    interface Listener {
        void stored(String key, byte[] object) throws Exception;

        void read(String key, int from) throws Exception;

        void deleted(String key) throws Exception;
    }

    private final NavigableMap<String, byte[]> objects;
    private final Listener listener;
    private final HttpServer server;

    S3Server(NavigableMap<String, byte[]> objects, Listener listener) throws IOException {
        this.objects = objects;
        this.listener = listener;
        server = HttpServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
        server.createContext("/" + BUCKET + "/", this::handle);
        server.start();
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    @Override
    public void close() {
        server.stop(0);
    }

    private void handle(HttpExchange exchange) throws IOException {
        String key = exchange.getRequestURI().getPath().substring(BUCKET.length() + 2);
        try {
            switch (key.isEmpty() ? "LIST" : exchange.getRequestMethod()) {
                case "LIST" -> list(exchange);
                case "PUT" -> put(exchange, key);
                case "GET" -> get(exchange, key);
                case "DELETE" -> delete(exchange, key);
                default -> fail(exchange, 501, "NotImplemented");
            }
        } catch (Exception e) {
            e.printStackTrace();
            fail(exchange, 500, "InternalError");
        } finally {
            exchange.close();
        }
    }

    private void put(HttpExchange exchange, String key) throws Exception {
        if (exchange.getRequestHeaders().containsKey("x-amz-copy-source")) {
            fail(exchange, 501, "NotImplemented");
            return;
        }
        byte[] object = exchange.getRequestBody().readAllBytes();
        listener.stored(key, object);
        objects.put(key, object);
        respond(exchange, 200, new byte[0]);
    }

    private void get(HttpExchange exchange, String key) throws Exception {
        byte[] object = objects.get(key);
        if (object == null) {
            fail(exchange, 404, "NoSuchKey");
            return;
        }
        String range = exchange.getRequestHeaders().getFirst("Range");
        String[] bounds = (range == null ? "0-" : range.substring("bytes=".length())).split("-");
        int from = Integer.parseInt(bounds[0]);
        int to = bounds.length == 1 ? object.length : Math.min(Integer.parseInt(bounds[1]) + 1, object.length);
        if (range != null && from >= to) {
            fail(exchange, 416, "InvalidRange");
            return;
        }
        listener.read(key, from);
        exchange.getResponseHeaders().set("Last-Modified", "Thu, 01 Jan 1970 00:00:00 GMT"); // the client requires one
        respond(exchange, range == null ? 200 : 206, Arrays.copyOfRange(object, from, to));
    }

    private void delete(HttpExchange exchange, String key) throws Exception {
        if (objects.remove(key) != null) {
            listener.deleted(key);
        }
        respond(exchange, 204, new byte[0]);
    }

    /** Returns all keys in one page. They have no characters that XML would need to escape. */
    private void list(HttpExchange exchange) throws IOException {
        Map<String, String> query = new HashMap<>();
        for (String parameter : exchange.getRequestURI().getRawQuery().split("&")) {
            String[] pair = parameter.split("=", 2);
            query.put(pair[0], pair.length == 1 ? "" : URLDecoder.decode(pair[1], UTF_8));
        }
        String prefix = query.getOrDefault("prefix", "");
        String delimiter = query.getOrDefault("delimiter", "");
        var folders = new TreeSet<String>();
        var xml = new StringBuilder("<ListBucketResult><Name>" + BUCKET + "</Name><IsTruncated>false</IsTruncated>");
        objects.tailMap(query.getOrDefault("start-after", ""), false).forEach((key, object) -> {
            if (!key.startsWith(prefix)) {
                return;
            }
            int folderEnd = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
            if (folderEnd >= 0) {
                folders.add(key.substring(0, folderEnd + delimiter.length()));
            } else {
                xml.append("<Contents><Key>" + key + "</Key><Size>" + object.length + "</Size></Contents>");
            }
        });
        folders.forEach(folder -> xml.append("<CommonPrefixes><Prefix>" + folder + "</Prefix></CommonPrefixes>"));
        respond(exchange, 200, (xml + "</ListBucketResult>").getBytes(UTF_8));
    }

    private static void fail(HttpExchange exchange, int status, String code) throws IOException {
        respond(exchange, status, ("<Error><Code>" + code + "</Code></Error>").getBytes(UTF_8));
    }

    private static void respond(HttpExchange exchange, int status, byte[] body) throws IOException {
        exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
        if (body.length > 0) {
            exchange.getResponseBody().write(body);
        }
    }
}
