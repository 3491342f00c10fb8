package odradek.test;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The subset of JSON that test-broker uses, so that the kit adds no dependency to your tests. */
final class Json {
    private final String text;
    private int at;

    private Json(String text) {
        this.text = text;
    }

    /** Formats an object from alternating names and values. */
    static Map<String, Object> object(Object... pairs) {
        Map<String, Object> out = new LinkedHashMap<>();
        for (int i = 0; i < pairs.length; i += 2) out.put((String) pairs[i], pairs[i + 1]);
        return out;
    }

    static String write(Object value) {
        if (value instanceof Map) {
            return ((Map<?, ?>) value).entrySet().stream().map(e -> write(e.getKey()) + ":" + write(e.getValue()))
                .collect(Collectors.joining(",", "{", "}"));
        }
        if (value instanceof List) {
            return ((List<?>) value).stream().map(Json::write).collect(Collectors.joining(",", "[", "]"));
        }
        if (!(value instanceof String)) return String.valueOf(value);
        StringBuilder out = new StringBuilder("\"");
        for (char c : ((String) value).toCharArray()) {
            out.append(c < ' ' || c == '"' || c == '\\' ? String.format("\\u%04x", (int) c) : String.valueOf(c));
        }
        return out.append('"').toString();
    }

    /** Parses an object as Go writes it, without white space. All numbers must be integers. */
    static Map<?, ?> read(String text) {
        return (Map<?, ?>) new Json(text).value();
    }

    private Object value() {
        if (take("null")) return null;
        if (take("\"")) return string();
        if (take("[")) {
            List<Object> list = new ArrayList<>();
            for (; !take("]"); take(",")) list.add(value());
            return list;
        }
        if (take("{")) {
            Map<Object, Object> map = new LinkedHashMap<>();
            for (; !take("}"); take(",")) {
                Object name = value();
                take(":");
                map.put(name, value());
            }
            return map;
        }
        int from = at;
        while ("-0123456789".indexOf(text.charAt(at)) >= 0) at++;
        return Long.valueOf(text.substring(from, at));
    }

    private String string() {
        StringBuilder out = new StringBuilder();
        while (!take("\"")) {
            if (take("\\u")) {
                out.append((char) Integer.parseInt(text.substring(at, at += 4), 16));
            } else if (take("\\")) {
                out.append("\b\f\n\r\t\"\\/".charAt("bfnrt\"\\/".indexOf(text.charAt(at++))));
            } else {
                out.append(text.charAt(at++));
            }
        }
        return out.toString();
    }

    private boolean take(String next) {
        boolean is = text.startsWith(next, at);
        if (is) at += next.length();
        return is;
    }
}
