import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;

/** Prints Apache Kafka's error codes with their number, their name, and whether they are retriable. */
public class JavaErrors {
    public static void main(String[] args) {
        for (Errors e : Errors.values()) {
            System.out.println(e.code() + " " + e.name() + " " + (e.exception() instanceof RetriableException));
        }
    }
}
