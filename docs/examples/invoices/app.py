"""Writes an invoice for each order, at least once.

An argument selects one of the usual mistakes: auto-commit or commit-before-flush.
See docs/develop/check-delivery.md.
"""

import json
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition

mistake = sys.argv[1] if len(sys.argv) > 1 else None
brokers = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
producer = Producer(brokers)
consumer = Consumer(
    {
        **brokers,
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": mistake == "auto-commit",
        "heartbeat.interval.ms": 100,
    }
)


def check_delivery(error: KafkaError | None, _: Message) -> None:
    if error:
        raise KafkaException(error)


def write_invoice(message: Message) -> None:
    order = json.loads(message.value() or "")
    invoice = json.dumps({"order": order["id"], "total": order["price"] * order["count"]})
    producer.produce("invoices", invoice, key=order["customer"], on_delivery=check_delivery)


def write_invoice_slowly(message: Message) -> None:
    time.sleep(0.01)
    write_invoice(message)


def position(message: Message) -> tuple[int, int]:
    partition, offset = message.partition(), message.offset()
    assert partition is not None and offset is not None  # only an error lacks them
    return partition, offset


def commit(messages: list[Message]) -> None:
    after = {p: TopicPartition("orders", p, offset + 1) for p, offset in map(position, messages)}
    try:
        consumer.commit(offsets=list(after.values()), asynchronous=False)
    except KafkaException as error:  # for example during a rebalance; the orders are then processed again
        print(error)
        rewind(messages)


def rewind(messages: list[Message]) -> None:
    first = dict(map(position, reversed(messages)))
    for assigned in consumer.assignment():
        if assigned.partition in first:
            consumer.seek(TopicPartition("orders", assigned.partition, first[assigned.partition]))


worker = ThreadPoolExecutor(1)
consumer.subscribe(["orders"])
while True:
    batch = [m for m in consumer.consume(100, 0.05) if not m.error()]
    if not batch:
        continue
    if mistake == "auto-commit":  # the consumer commits orders that still wait for the worker
        worker.map(write_invoice_slowly, batch)
        continue
    for order in batch:
        write_invoice(order)
    if mistake == "commit-before-flush":  # the invoices are still in the producer's buffer
        commit(batch)
        producer.flush()
    else:
        producer.flush()
        commit(batch)
