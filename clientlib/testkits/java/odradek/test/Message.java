package odradek.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/** A record of a topic. The key, the value and header values may be null. */
public final class Message {
    private final Map<?, ?> fields;

    Message(Object fields) {
        this.fields = (Map<?, ?>) fields;
    }

    public int partition() { return ((Long) fields.get("partition")).intValue(); }
    public long offset() { return (Long) fields.get("offset"); }
    public long timestamp() { return (Long) fields.get("timestamp"); }
    public byte[] key() { return bytes(fields.get("key")); }
    public byte[] value() { return bytes(fields.get("value")); }

    /** Returns the value decoded as UTF-8. */
    public String text() { return value() == null ? null : new String(value(), UTF_8); }

    public List<Map.Entry<String, byte[]>> headers() {
        List<Map.Entry<String, byte[]>> out = new ArrayList<>();
        for (Object each : (List<?>) fields.get("headers")) {
            Map<?, ?> header = (Map<?, ?>) each;
            out.add(new AbstractMap.SimpleImmutableEntry<>((String) header.get("key"), bytes(header.get("value"))));
        }
        return out;
    }

    @Override
    public String toString() { return partition() + "@" + offset() + ": " + text(); }

    private static byte[] bytes(Object text) { return text == null ? null : Base64.getDecoder().decode((String) text); }
}
