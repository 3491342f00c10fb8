"""Tests each fault of the test broker with librdkafka. scripts/testkits-check runs this."""

import pytest
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer
from odradek_test import CONTROLLER, OdradekError

pytestmark = pytest.mark.kafka(topics={"orders": 1})
cluster = pytest.mark.kafka(nodes=3, topics={"orders": 1})


class Shop:
    """A non-idempotent producer that has produced the record "a"."""

    def __init__(self, kafka):
        self.errors, self.throttled = [], []
        self.producer = Producer(
            {
                "bootstrap.servers": kafka.bootstrap,
                "socket.timeout.ms": 1500,
                "request.timeout.ms": 1000,
                "throttle_cb": self.throttled.append,
            }
        )
        self.sell("a")

    def send(self, value):
        self.producer.produce("orders", value, on_delivery=lambda e, _: e and self.errors.append(e.code()))

    def sell(self, value):
        self.send(value)
        assert self.producer.flush(60) == 0


def held(kafka):
    return b"".join(r.value for r in kafka.records("orders")).decode()


@pytest.mark.parametrize(
    "action, args, want",
    [
        ("error", ["NOT_LEADER_OR_FOLLOWER"], "ab"),
        ("close", [], "ab"),
        ("lose_request", [], "ab"),
        ("lose_answer", [], "abb"),
        ("delay", [30], "abb"),
    ],
)
def test_tried_again(kafka, action, args, want):
    shop = Shop(kafka)
    getattr(kafka.on("Produce", topic="orders", times=1), action)(*args)
    shop.sell("b")
    assert (held(kafka), shop.errors) == (want, [])


def test_error_is_told(kafka):
    shop = Shop(kafka)
    kafka.on("Produce", topic="orders", partition=0).error("INVALID_RECORD")
    shop.sell("b")
    assert (held(kafka), shop.errors) == ("a", [KafkaError.INVALID_RECORD])


def test_throttle(kafka):
    shop = Shop(kafka)
    kafka.on("Produce", times=1).throttle(0.3)
    shop.sell("b")
    assert [e.throttle_time for e in shop.throttled] == [0.3]


@pytest.mark.parametrize("end, want", [("kill", "ab"), ("stop", "ab"), ("power_off", "b")])
def test_restart(kafka, end, want):
    shop = Shop(kafka)
    getattr(kafka, end)(1)
    kafka.start(1)
    shop.sell("b")
    assert held(kafka) == want


def test_full_disk(kafka):
    shop, tries = Shop(kafka), kafka.on("Produce").count()
    kafka.fill_disk(1)
    shop.send("b")
    tries.wait(2)
    assert held(kafka) == "a"
    kafka.free_disk(1)
    shop.producer.flush(60)
    assert held(kafka) == "ab"


@cluster
@pytest.mark.parametrize("how", ["kill", "move", "cut", "pause"])
def test_another_leader(kafka, how):
    shop, old = Shop(kafka), kafka.leader("orders")
    {
        "kill": lambda: kafka.kill(old),
        "move": lambda: kafka.move_leader("orders"),
        "cut": lambda: (kafka.cut(old, CONTROLLER), kafka.heal()),
        "pause": lambda: kafka.pause(old, 4),
    }[how]()
    others = [kafka.on("Produce", node=n).count() for n in {1, 2, 3} - {old}]
    shop.sell("b")
    assert held(kafka) == "ab" and sum(r.hits() for r in others) > 0


@pytest.fixture
def member(kafka):
    kafka.send("orders", "a")
    consumer = Consumer(
        {
            "bootstrap.servers": kafka.bootstrap,
            "group.id": "billing",
            "client.id": "till",
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
            "heartbeat.interval.ms": 100,
        }
    )
    consumer.subscribe(["orders"])
    assert consumer.poll(60).value() == b"a"
    yield consumer
    consumer.close()


@pytest.mark.parametrize("how", ["expire", "advance"])
def test_session_ends(kafka, member, how):
    kafka.expire("billing", "till") if how == "expire" else kafka.advance(60)
    assert member.poll(60).value() == b"a"  # redelivered, because it was never committed


def test_commit_fails(kafka, member):
    kafka.on("OffsetCommit", group="billing", times=1).error("OFFSET_METADATA_TOO_LARGE")
    with pytest.raises(KafkaException, match="OFFSET_METADATA_TOO_LARGE"):
        member.commit(asynchronous=False)
    assert kafka.committed("billing", "orders") == -1


@cluster
def test_another_coordinator(kafka, member):
    kafka.on("Heartbeat", node=kafka.move_coordinator("billing")).count().wait()
    member.commit(asynchronous=False)
    assert kafka.committed("billing", "orders") == 1


def test_the_kit_itself(kafka):
    kafka.topic("Paid", 2, {"cleanup.policy": "compact"})
    kafka.send("Paid", None, key='ü"', partition=1, headers={"h": b"\xff"})
    (r,) = kafka.records("Paid", at_least=1)
    assert (r.partition, r.offset, r.key.decode(), r.value, r.headers) == (1, 0, 'ü"', None, [("h", b"\xff")])
    with pytest.raises(OdradekError, match="unknown request type"):
        kafka.on("Consume").close()
    kafka.on("Fetch").close()
    assert "never matched" in kafka.finish()[0][0]
