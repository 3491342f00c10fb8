"""Round-trips records through confluent-kafka's serializers. Usage: registry.py BOOTSTRAP REGISTRY_URL"""

import json
import sys

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

bootstrap, url = sys.argv[1:]
ORDER = {"item": {"name": "notebook"}}  # the deserializers reject values below six bytes, even with a GUID header
with open("clients/registry.json") as file:
    SCHEMAS = json.load(file)


def registry():
    """Returns a client with an empty cache."""
    return SchemaRegistryClient({"url": url})


def order_schema(kind):
    registry().register_schema(kind, Schema(json.dumps(SCHEMAS[kind]["item"]), kind))
    return Schema(json.dumps(SCHEMAS[kind]["order"]), kind, [SchemaReference(SCHEMAS[kind]["reference"], kind, 1)])


def order_class():
    pool = descriptor_pool.DescriptorPool()
    for descriptor in json_format.ParseDict(SCHEMAS["PROTOBUF"], descriptor_pb2.FileDescriptorSet()).file:
        pool.Add(descriptor)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Order"))


def round_trip(topic, serialize, deserialize, value):
    context = SerializationContext(topic, MessageField.VALUE, [])
    producer.produce(topic, serialize(value, context), headers=context.headers)
    producer.flush(60)
    consumer.assign([TopicPartition(topic, 0, 0)])
    record = consumer.poll(60)
    result = deserialize(record.value(), SerializationContext(topic, MessageField.VALUE, record.headers()))
    if not isinstance(result, dict):
        result = json_format.MessageToDict(result)
    references = registry().get_latest_version(topic + "-value").schema.references
    print(f"{topic}\t{result['item']['name']} references={len(references)} headers={len(context.headers)}")


producer = Producer({"bootstrap.servers": bootstrap})
consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "python", "enable.auto.commit": False})
Order = order_class()
for name, conf in ("id", {}), ("guid", {"schema.id.serializer": header_schema_id_serializer}):
    round_trip(
        "avro-" + name, AvroSerializer(registry(), order_schema("AVRO"), conf=conf), AvroDeserializer(registry()), ORDER
    )
    round_trip(
        "json-" + name,
        JSONSerializer(order_schema("JSON"), registry(), conf=conf),
        JSONDeserializer(None, schema_registry_client=registry()),
        ORDER,
    )
    round_trip(
        "protobuf-" + name,
        ProtobufSerializer(Order, registry(), conf),
        ProtobufDeserializer(Order, schema_registry_client=registry()),
        Order(**ORDER),
    )
consumer.close()
