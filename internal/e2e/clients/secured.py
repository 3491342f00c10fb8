"""Writes a record with kafka-python over TLS and reads it back, for the tests of internal/e2e.

python secured.py BROKER CA MECHANISM USER PASSWORD TOPIC     authenticates with SASL
python secured.py BROKER CA CERTIFICATE KEY TOPIC             authenticates with a certificate
"""

import sys

from kafka import KafkaConsumer, KafkaProducer, TopicPartition

broker, ca, *how, topic = sys.argv[1:]
settings = {"bootstrap_servers": broker, "ssl_cafile": ca}
if len(how) == 3:
    settings.update(
        security_protocol="SASL_SSL", sasl_mechanism=how[0], sasl_plain_username=how[1], sasl_plain_password=how[2]
    )
else:
    settings.update(security_protocol="SSL", ssl_certfile=how[0], ssl_keyfile=how[1])

producer = KafkaProducer(acks="all", **settings)
sent = producer.send(topic, b"kafka-python", partition=0).get(timeout=60)
producer.close()
consumer = KafkaConsumer(group_id=None, **settings)
partition = TopicPartition(topic, 0)
consumer.assign([partition])
consumer.seek(partition, sent.offset)
print(next(consumer).value.decode())
consumer.close()
