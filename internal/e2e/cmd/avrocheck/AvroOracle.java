import java.nio.charset.StandardCharsets;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

/** Reads lines with a reader and a writer schema, and prints Apache Avro's verdict and its text of both schemas. */
public class AvroOracle {
    public static void main(String[] args) throws Exception {
        try (var out = new PrintWriter(System.out, false, StandardCharsets.UTF_8)) {
            for (String line : Files.readAllLines(Path.of(args[0]))) {
                String[] pair = line.split("\t");
                try {
                    Schema reader = new Schema.Parser().parse(pair[0]), writer = new Schema.Parser().parse(pair[1]);
                    var verdict = SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getType();
                    out.print(verdict + "\t" + reader + "\t" + writer + "\n");
                } catch (RuntimeException e) {
                    out.print(e.toString().replaceAll("\\s", " ") + "\n");
                }
            }
        }
    }
}
