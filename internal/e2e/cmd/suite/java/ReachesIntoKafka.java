package suite;

/** A test wants an object from inside Kafka's server, which another process does not have. */
final class ReachesIntoKafka extends Error {
    ReachesIntoKafka(String what) {
        super(what);
    }
}
