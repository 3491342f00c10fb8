import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.*;
import java.math.BigDecimal;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.*;
import java.util.*;
import org.apache.hadoop.conf.Configuration;
import org.apache.iceberg.*;
import org.apache.iceberg.aws.s3.S3FileIO;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.data.IcebergGenerics;
import org.apache.iceberg.data.Record;
import org.apache.iceberg.expressions.*;
import org.apache.iceberg.hadoop.HadoopTables;
import org.apache.iceberg.jdbc.JdbcCatalog;
import org.apache.iceberg.rest.*;
import org.apache.iceberg.util.*;
import org.eclipse.jetty.ee10.servlet.*;
import org.eclipse.jetty.server.*;

/** Serves the requests of readers_test.go with Iceberg's Java library: one line of JSON in, one line out. */
public class Reader {
    public record Request(String action, String location, String catalog, String table, String database,
            Map<String, String> properties) {}

    public static void main(String[] args) throws IOException {
        var json = new ObjectMapper();
        var in = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = in.readLine()) != null; System.out.println()) {
            try {
                var request = json.readValue(line, Request.class);
                System.out.write(json.writeValueAsBytes(request.action.equals("serve")
                        ? Map.of("catalog", serve(request)) : Map.of("rows", read(load(request)))));
            } catch (Throwable e) {
                var trace = new StringWriter();
                e.printStackTrace(new PrintWriter(trace));
                System.out.write(json.writeValueAsBytes(Map.of("error", trace.toString())));
            }
        }
        System.exit(0);
    }

    static String serve(Request request) throws Exception {
        request.properties.putAll(
                Map.of("uri", "jdbc:sqlite:" + request.database, "warehouse", request.location, "clients", "1",
                        "jdbc.schema-version", "V1"));
        var catalog = new JdbcCatalog();
        catalog.setConf(new Configuration());
        catalog.initialize("test", request.properties);
        var context = new ServletContextHandler();
        context.addServlet(new ServletHolder(new RESTCatalogServlet(new RESTCatalogAdapter(catalog))), "/*");
        var server = new Server(new InetSocketAddress("127.0.0.1", 0));
        server.setHandler(context);
        server.start();
        return "http://127.0.0.1:" + ((ServerConnector) server.getConnectors()[0]).getLocalPort();
    }

    static Table load(Request request) throws IOException {
        if (!request.catalog.isEmpty()) {
            request.properties.put("uri", request.catalog);
            var catalog = new RESTCatalog();
            catalog.setConf(new Configuration());
            catalog.initialize("test", request.properties);
            return catalog.loadTable(TableIdentifier.parse(request.table));
        }
        if (request.location.startsWith("file:")) {
            return new HadoopTables(new Configuration()).load(request.location);
        }
        var files = new S3FileIO();
        files.initialize(request.properties);
        try (var hint = files.newInputFile(request.location + "/metadata/version-hint.text").newStream()) {
            var metadata = request.location + "/metadata/v" + new String(hint.readAllBytes()) + ".metadata.json";
            return new BaseTable(new StaticTableOperations(metadata, files), request.table);
        }
    }

    static Object read(Table table) throws IOException {
        var rows = scan(table, Expressions.alwaysTrue());
        var bySchema = new HashMap<Object, Record>();
        rows.forEach(row -> bySchema.put(row.getField("_kafka_schema_id"), row));
        bySchema.remove(null);
        for (var row : bySchema.values()) {
            Expression filter = Expressions.alwaysTrue();
            for (var field : table.schema().columns()) {
                var value = literal(row.getField(field.name()));
                if (field.type().isPrimitiveType() && value != null && !NaNUtil.isNaN(value)) {
                    filter = Expressions.and(filter, Expressions.equal(field.name(), value));
                }
            }
            if (scan(table, filter).isEmpty()) {
                throw new AssertionError("a filter for its own values does not find " + row);
            }
        }
        return render(rows);
    }

    static List<Record> scan(Table table, Expression filter) throws IOException {
        var rows = new ArrayList<Record>();
        try (var records = IcebergGenerics.read(table).where(filter).build()) {
            records.forEach(rows::add);
        }
        return rows;
    }

    static Object literal(Object value) {
        if (value instanceof LocalDate v) return DateTimeUtil.daysFromDate(v);
        if (value instanceof LocalTime v) return DateTimeUtil.microsFromTime(v);
        if (value instanceof LocalDateTime v) return DateTimeUtil.microsFromTimestamp(v);
        if (value instanceof OffsetDateTime v) return DateTimeUtil.microsFromTimestamptz(v);
        return value;
    }

    static Object render(Object value) {
        var object = new HashMap<String, Object>();
        if (value instanceof Record record) {
            record.struct().fields().forEach(f -> object.put(f.name(), render(record.getField(f.name()))));
            object.values().removeIf(Objects::isNull);
            return object;
        }
        if (value instanceof Map<?, ?> map) {
            map.forEach((k, v) -> object.put(render(k).toString(), render(v)));
            return object;
        }
        if (value instanceof List<?> list) return list.stream().map(Reader::render).toList();
        if (value instanceof ByteBuffer bytes) return HexFormat.of().formatHex(ByteBuffers.toByteArray(bytes));
        if (value instanceof BigDecimal number) return number.toPlainString();
        return literal(value);
    }
}
