"""A worker of scripts/e2e share-check, like cmd/sharecheck/worker.go. Arguments: BROKERS TOPIC GROUP."""

import sys
import time

from confluent_kafka import AcknowledgeType, KafkaException, ShareConsumer

brokers, topic, group = sys.argv[1:]
consumer = ShareConsumer(
    {
        "bootstrap.servers": brokers,
        "group.id": group,
        "client.id": "librdkafka",
        "share.acknowledgement.mode": "explicit",
        "reconnect.backoff.max.ms": 1000,
    }
)
consumer.subscribe([topic])
while True:
    try:
        messages = consumer.poll(1.0)
        time.sleep(0.03)
        for message in messages:
            if message.error():
                sys.exit(f"cannot read a record: {message.error()}")
            job = message.value().decode()
            if job.startswith("retry") and message.delivery_count() == 1:
                consumer.acknowledge(message, AcknowledgeType.RELEASE)
                continue
            print(f"processed {job};", flush=True)
            consumer.acknowledge(
                message, AcknowledgeType.REJECT if job.startswith("poison") else AcknowledgeType.ACCEPT
            )
        consumer.commit_sync(5.0)
    except KafkaException as e:
        if e.args[0].fatal():
            raise
        print(e, flush=True)
