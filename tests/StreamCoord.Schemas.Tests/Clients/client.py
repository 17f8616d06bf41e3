"""Writes a record to each format's topic, and prints the item names of all its records. Usage: BROKERS REGISTRY < SCHEMAS"""
import base64
import json
import sys

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

brokers, url = sys.argv[1:]
schemas = json.load(sys.stdin)
writing, reading = SchemaRegistryClient({"url": url}), SchemaRegistryClient({"url": url})
pool = descriptor_pool.DescriptorPool()
for file in descriptor_pb2.FileDescriptorSet.FromString(base64.b64decode(schemas["protobuf"])).file:
    pool.Add(file)
Order = message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Basket.Order"))
avro_schema = Schema(schemas["avro"], "AVRO", [SchemaReference("shop.Item", "item-avro", 1)])
json_schema = Schema(schemas["json"], "JSON", [SchemaReference("item.json", "item-json", 1)])
order = {"item": {"name": "python"}}

producer = Producer({"bootstrap.servers": brokers})
consumer = Consumer({"bootstrap.servers": brokers, "group.id": "python", "enable.auto.commit": False, "fetch.wait.max.ms": 10})
for topic, value, serialize, deserialize in [
    ("avro", order, AvroSerializer(writing, avro_schema), AvroDeserializer(reading)),
    ("json", order, JSONSerializer(json_schema, writing), JSONDeserializer(None, schema_registry_client=reading)),
    ("protobuf", Order(**order), ProtobufSerializer(Order, writing), ProtobufDeserializer(Order, schema_registry_client=reading)),
]:
    context = SerializationContext(topic, MessageField.VALUE)
    producer.list_topics(topic)
    producer.produce(topic, serialize(value, context))
    producer.flush()
    consumer.assign([TopicPartition(topic, 0, 0)])
    names = []
    while "python" not in names:
        read = deserialize(consumer.poll(60).value(), context)
        names.append(read.item.name if topic == "protobuf" else read["item"]["name"])
    print(topic, *names)
consumer.close()
