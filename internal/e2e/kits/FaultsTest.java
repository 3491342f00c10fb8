import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.*;

import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.Collectors;
import odradek.test.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.serialization.*;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.*;

/** Tests each fault of the test broker with Kafka's own client. scripts/testkits-check runs this. */
class FaultsTest {
    /** A broker, and a non-idempotent producer that has produced the record "a". */
    abstract static class Scene {
        @RegisterExtension final OdradekBroker kafka;
        KafkaProducer<String, String> shop;
        KafkaConsumer<String, String> member;

        Scene(int nodes) { kafka = OdradekBroker.with().nodes(nodes).topic("orders", 1); }

        @BeforeEach
        void open() throws Exception {
            shop = new KafkaProducer<>(Map.of("bootstrap.servers", kafka.bootstrap(), "enable.idempotence", false,
                "request.timeout.ms", 1500), new StringSerializer(), new StringSerializer());
            sell("a").get();
        }

        @AfterEach
        void close() {
            shop.close();
            if (member != null) member.close();
        }

        Future<RecordMetadata> sell(String value) { return shop.send(new ProducerRecord<>("orders", value)); }
        String held() { return kafka.records("orders").stream().map(Message::text).collect(Collectors.joining()); }

        void join() {
            member = new KafkaConsumer<>(Map.of("bootstrap.servers", kafka.bootstrap(), "group.id", "billing",
                "client.id", "till", "auto.offset.reset", "earliest", "enable.auto.commit", false,
                "heartbeat.interval.ms", 100), new StringDeserializer(), new StringDeserializer());
            member.subscribe(List.of("orders"));
            assertEquals("a", next());
        }

        String next() { return member.poll(Duration.ofMinutes(1)).iterator().next().value(); }
    }

    @Nested
    class Alone extends Scene {
        Alone() { super(1); }

        @ParameterizedTest
        @CsvSource({"error,ab", "close,ab", "loseRequest,ab", "loseAnswer,abb", "delay,abb"})
        void triedAgain(String action, String want) throws Exception {
            Selector once = kafka.on("Produce").topic("orders").once();
            Map.<String, Runnable>of("error", () -> once.error("NOT_LEADER_OR_FOLLOWER"), "close", once::close,
                "loseRequest", once::loseRequest, "loseAnswer", once::loseAnswer,
                "delay", () -> once.delay(Duration.ofSeconds(30))).get(action).run();
            sell("b").get();
            assertEquals(want, held());
        }

        @Test
        void errorIsTold() {
            kafka.on("Produce").topic("orders").partition(0).error("INVALID_RECORD");
            assertInstanceOf(InvalidRecordException.class, assertThrows(ExecutionException.class,
                sell("b")::get).getCause());
            assertEquals("a", held());
        }

        @Test
        void throttle() throws Exception {
            kafka.on("Produce").once().throttle(Duration.ofMillis(300));
            sell("b").get();
            assertTrue(shop.metrics().values().stream().anyMatch(
                m -> m.metricName().name().equals("produce-throttle-time-max") && m.metricValue().equals(300.0)));
        }

        @ParameterizedTest
        @CsvSource({"kill,ab", "stop,ab", "powerOff,b"})
        void restart(String end, String want) throws Exception {
            TestBroker.class.getMethod(end, int.class).invoke(kafka, 1);
            kafka.start(1);
            sell("b").get();
            assertEquals(want, held());
        }

        @Test
        void fullDisk() throws Exception {
            Rule tries = kafka.on("Produce").count();
            kafka.fillDisk(1);
            Future<?> sold = sell("b");
            tries.await(2);
            assertEquals("a", held());
            kafka.freeDisk(1);
            sold.get();
            assertEquals("ab", held());
        }

        @ParameterizedTest
        @ValueSource(booleans = {true, false})
        void sessionEnds(boolean byClock) {
            join();
            if (byClock) kafka.advance(Duration.ofMinutes(1));
            else kafka.expire("billing", "till");
            assertEquals("a", next()); // redelivered, because it was never committed
        }

        @Test
        void commitFails() {
            join();
            kafka.on("OffsetCommit").group("billing").once().error("OFFSET_METADATA_TOO_LARGE");
            assertThrows(OffsetMetadataTooLarge.class, member::commitSync);
            assertEquals(-1, kafka.committed("billing", "orders", 0));
        }
    }

    @Nested
    class Cluster extends Scene {
        Cluster() { super(3); }

        @ParameterizedTest
        @ValueSource(strings = {"kill", "move", "cut", "pause"})
        void anotherLeader(String how) throws Exception {
            int old = kafka.leader("orders", 0);
            Map.<String, Runnable>of("kill", () -> kafka.kill(old), "move", () -> kafka.moveLeader("orders", 0),
                "cut", () -> { kafka.cut(old, TestBroker.CONTROLLER); kafka.heal(); },
                "pause", () -> kafka.pause(old, Duration.ofSeconds(4))).get(how).run();
            sell("b").get();
            assertEquals("ab", held());
            assertNotEquals(old, kafka.leader("orders", 0));
        }

        @Test
        void anotherCoordinator() {
            join();
            kafka.on("Heartbeat").node(kafka.moveCoordinator("billing")).count().await(1);
            member.commitSync();
            assertEquals(1, kafka.committed("billing", "orders", 0));
        }
    }

    @RegisterExtension static OdradekBroker shared = OdradekBroker.with();

    @Test
    void theKitItself() {
        assertTrue(assertThrows(OdradekException.class, new TestBroker().set("num.partition", 2)::start)
            .getMessage().contains("did you mean"));
        shared.createTopic("Paid", 2, Map.of("cleanup.policy", "compact"));
        shared.send("Paid", 1, "k".getBytes(UTF_8), null, Map.of("\u00fc\"<\n", new byte[] {-1}));
        Message r = shared.records("Paid", 1).get(0);
        assertEquals(Arrays.asList(1, 0L, null, "\u00fc\"<\n"),
            Arrays.asList(r.partition(), r.offset(), r.text(), r.headers().get(0).getKey()));
        shared.on("Fetch").close();
        assertTrue(assertThrows(AssertionError.class,
            () -> shared.finish(false)).getMessage().contains("never matched"));
    }
}
