"""A client of scripts/e2e half-dead and leader-changes. cmd/availability/worker.go describes arguments and output."""

import itertools
import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

brokers, partitions, interval = sys.argv[1], int(sys.argv[2]), int(sys.argv[3]) / 1000
stopping = threading.Event()


def fail(error):
    os.write(1, f"fatal: {error}\n".encode())
    os._exit(1)


def config(extra):
    return {"bootstrap.servers": brokers, "error_cb": lambda error: error.fatal() and fail(error), **extra}


def operations():
    for number in itertools.count():
        if stopping.wait(interval):
            return
        yield number, time.time()


def done(kind, number, began):
    os.write(1, f"done {kind} {number} {int(began * 1000)} {int(time.time() * 1000)}\n".encode())


def write():
    producer = Producer(config({"enable.idempotence": True, "debug": "broker"}))  # logs the error of each response

    def poll():
        while True:
            producer.poll(1)

    def send(number, began):
        acknowledged = itertools.count(1)

        def delivered(error, _):
            if error:
                fail(error)
            if next(acknowledged) == partitions:
                done("writes", number, began)

        for partition in range(partitions):
            producer.produce("writes", str(number), "librdkafka", partition, on_delivery=delivered)

    threading.Thread(target=poll, daemon=True).start()
    for operation in operations():
        send(*operation)
    while len(producer):
        time.sleep(interval)


def commit(group):
    consumer = Consumer(config({"group.id": group, "enable.auto.commit": False}))
    consumer.subscribe(["commits"])
    for number, began in operations():
        consumer.poll(0)
        try:
            offsets = [TopicPartition("commits", 0, number)]
            if consumer.assignment() and not consumer.commit(offsets=offsets, asynchronous=False)[0].error:
                done("commits", number, began)
        except KafkaException as e:
            if e.args[0].fatal() or e.args[0].code() == KafkaError._FATAL:
                raise
            os.write(1, f"commit failed: {e}\n".encode())


def retry(call):
    while True:
        try:
            return call()
        except KafkaException as e:
            if not e.args[0].retriable():
                raise


def transact(transactional_id):
    producer = Producer(config({"transactional.id": transactional_id}))
    retry(producer.init_transactions)
    for number, began in operations():
        producer.begin_transaction()
        try:
            for partition in range(partitions):
                producer.produce("transactions", str(number), "librdkafka", partition)
            retry(producer.commit_transaction)
            done("transactions", number, began)
        except KafkaException as e:
            if not e.args[0].txn_requires_abort():
                raise
            os.write(1, f"aborting: {e}\n".encode())
            retry(producer.abort_transaction)


threading.excepthook = lambda hook: fail(hook.exc_value)
threads = [threading.Thread(target=write)]
threads += [threading.Thread(target=loop, args=[name]) for loop, name in zip((commit, transact), sys.argv[4:])]
for thread in threads:
    thread.start()
sys.stdin.read()
stopping.set()
for thread in threads:
    thread.join()
os._exit(0)
