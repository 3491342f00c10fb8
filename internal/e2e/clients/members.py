"""Group members for members_test.go, which describes their output.

Arguments: kafka-python|aiokafka|confluent-kafka BROKERS TOPIC GROUP [protocol=consumer] [pattern=RE2].
"""

import asyncio
import logging
import sys

client, brokers, topic, group = sys.argv[1:5]
options = dict(o.split("=", 1) for o in sys.argv[5:])
settings = {
    "bootstrap_servers": brokers.split(","),
    "group_id": group,
    "auto_offset_reset": "earliest",
    "enable_auto_commit": False,
    "session_timeout_ms": 3000,
    "heartbeat_interval_ms": 300,
}


def say(*words):
    print(*words, flush=True)


def processed(polled):
    """Prints the consumed records, and returns the offsets to commit."""
    done = {}
    for tp, records in polled.items():
        for r in records:
            say("read", tp.partition, r.offset)
            done[tp] = r.offset + 1
    for tp, at in done.items():
        say("try", tp.partition, at)
    return done


def committed(done):
    for tp, at in done.items():
        say("committed", tp.partition, at)


def kafka_python():
    from kafka import KafkaConsumer
    from kafka.coordinator.assignors.range import RangePartitionAssignor
    from kafka.errors import KafkaError
    from kafka.structs import OffsetAndMetadata

    logging.basicConfig(level=logging.INFO)  # a failed test shows the end of stderr
    consumer = KafkaConsumer(topic, partition_assignment_strategy=[RangePartitionAssignor], **settings)
    while True:
        done = processed(consumer.poll(timeout_ms=100))
        try:
            if done:
                consumer.commit({tp: OffsetAndMetadata(at, "", -1) for tp, at in done.items()})
                committed(done)
        except KafkaError as e:
            say("error:", type(e).__name__)


async def aio_kafka():
    from aiokafka import AIOKafkaConsumer
    from aiokafka.coordinator.assignors.range import RangePartitionAssignor
    from aiokafka.errors import KafkaError

    consumer = AIOKafkaConsumer(topic, partition_assignment_strategy=[RangePartitionAssignor], **settings)
    await consumer.start()
    while True:
        done = processed(await consumer.getmany(timeout_ms=100))
        try:
            if done:
                await consumer.commit(done)
                committed(done)
        except KafkaError as e:
            say("error:", type(e).__name__)


def confluent_kafka():
    from confluent_kafka import Consumer, KafkaException, TopicPartition

    own = {
        "bootstrap.servers": brokers,
        "group.id": group,
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
    if options.get("protocol") == "consumer":
        own["group.protocol"] = "consumer"
    else:
        own.update({"session.timeout.ms": 3000, "heartbeat.interval.ms": 300, "partition.assignment.strategy": "range"})
    consumer = Consumer(own)
    consumer.subscribe(
        [options.get("pattern", topic)],
        on_assign=lambda _, all: say("assigned", len(all)),
        on_revoke=lambda _, all: say("revoked", len(all)),
    )
    while True:
        done = {}
        for m in consumer.consume(100, 0.1):
            if m.error():
                say("error:", m.error().name())
                continue
            say("read", m.partition(), m.offset())
            done[m.partition()] = m.offset() + 1
        for p, at in done.items():
            say("try", p, at)
        try:
            if done:
                for tp in consumer.commit(
                    offsets=[TopicPartition(topic, p, at) for p, at in done.items()], asynchronous=False
                ):
                    if tp.error is None:
                        say("committed", tp.partition, tp.offset)
        except KafkaException as e:
            say("error:", e.args[0].name())


if client == "aiokafka":
    asyncio.run(aio_kafka())
elif client == "confluent-kafka":
    confluent_kafka()
else:
    kafka_python()
