package suite;

/** Thrown when a test needs an internal object of Kafka's server, which a separate process does not have. */
final class ReachesIntoKafka extends Error {
    ReachesIntoKafka(String what) {
        super(what);
    }
}
