"""An application of scripts/e2e client-matrix. cmd/availability/matrixworker.go describes its input and output.

Each function imports its own library, so that a process loads only one.
"""

import functools
import os
import sys
import threading
import time

library, brokers, mode, metadata_ms, group, *topics = sys.argv[1:]
idempotent = mode == "idempotent"
CONSUMER = {"bootstrap_servers": brokers.split(","), "group_id": group, "auto_offset_reset": "earliest"}


def say(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def report(topic, value, error=None):
    if error is None:
        say("@acknowledged", topic, value.decode())
    else:
        say("@failed", topic, value.decode(), repr(error))


def records(line):
    value, key, count = line.split()
    return [(topic, key, value) for topic in topics[: int(count)]]


def send_input(send, errors):
    for line in sys.stdin.buffer:
        for topic, key, value in records(line):
            try:
                send(topic, key, value)
            except errors as error:
                report(topic, value, error)


def repeat_in_thread(poll, errors):
    def repeat():
        while True:
            try:
                poll()
            except errors as error:
                say("@error", repr(error))
                time.sleep(0.25)

    threading.Thread(target=repeat, daemon=True).start()


def metadata_age(name):
    return {name: int(metadata_ms)} if int(metadata_ms) else {}


def run_librdkafka():
    from confluent_kafka import Consumer, KafkaException, Producer

    consumer = Consumer({"bootstrap.servers": brokers, "group.id": group, "auto.offset.reset": "earliest"})
    consumer.subscribe(topics[:1])
    settings = {"bootstrap.servers": brokers, "enable.idempotence": idempotent}
    producer = Producer(settings | metadata_age("topic.metadata.refresh.interval.ms"))

    def consume():
        if (message := consumer.poll(1)) is None:
            return
        if message.error():
            raise KafkaException(message.error())
        say("@read", message.topic(), message.value().decode())

    def send(topic, key, value):
        producer.produce(topic, value, key, on_delivery=lambda error, _: report(topic, value, error))

    repeat_in_thread(consume, KafkaException)
    repeat_in_thread(lambda: producer.poll(1), KafkaException)
    send_input(send, KafkaException)


def run_kafka_python():
    from kafka import KafkaConsumer, KafkaProducer
    from kafka.errors import KafkaError

    consumer = KafkaConsumer(topics[0], **CONSUMER)
    producer = KafkaProducer(bootstrap_servers=brokers.split(","), **metadata_age("metadata_max_age_ms"))

    def consume():
        for message in consumer:
            say("@read", message.topic, message.value.decode())

    def send(topic, key, value):
        future = producer.send(topic, value, key)
        future.add_callback(lambda _: report(topic, value))
        future.add_errback(lambda error: report(topic, value, error))

    repeat_in_thread(consume, KafkaError)
    send_input(send, KafkaError)


def run_aiokafka():
    import asyncio

    from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
    from aiokafka.errors import KafkaError

    async def consume():
        consumer = AIOKafkaConsumer(topics[0], **CONSUMER)
        await consumer.start()
        while True:
            try:
                message = await consumer.getone()
                say("@read", message.topic, message.value.decode())
            except KafkaError as error:
                say("@error", repr(error))
                await asyncio.sleep(0.25)

    def finished(topic, value, future):
        report(topic, value, future.exception())

    async def produce():
        settings = {"bootstrap_servers": brokers.split(","), "enable_idempotence": idempotent}
        producer = AIOKafkaProducer(**settings, **metadata_age("metadata_max_age_ms"))
        await producer.start()
        while line := await asyncio.to_thread(sys.stdin.buffer.readline):
            for topic, key, value in records(line):
                try:
                    future = await producer.send(topic, value, key)
                    future.add_done_callback(functools.partial(finished, topic, value))
                except KafkaError as error:
                    report(topic, value, error)
        os._exit(0)

    async def main():
        await asyncio.gather(consume(), produce())

    asyncio.run(main())


{"librdkafka": run_librdkafka, "kafka-python": run_kafka_python, "aiokafka": run_aiokafka}[library]()
os._exit(0)
