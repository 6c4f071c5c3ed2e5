"""walrus-cli decodes what Confluent's three serializers write, by the schemas in a real registry. apicurio.py calls it."""
import datetime
import decimal
import json
import os
import subprocess

from checks import same
from cluster import SERVER, create
from confluent_kafka import Producer
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory, timestamp_pb2

TOPIC = "decoded"
BY_TOPIC = {"subject.name.strategy": lambda context, _: f"{context.topic}-{context.field}"}
TIME = "2026-03-04T05:06:07.089Z"


def context_of(name, field=MessageField.VALUE):
    return SerializationContext(f"{TOPIC}-{name}", field)


def reference(client, name, kind, schema, references=()):
    client.register_schema(name, Schema(json.dumps(schema), kind, list(references)))
    return SchemaReference(name, name, 1)


def avro_record(name, /, **fields):
    return {"type": "record", "name": name, "namespace": "shop", "fields": [{"name": key, "type": kind} for key, kind in fields.items()]}


def avro(client):
    """Like the other two, it returns a value and the JSON that is wanted for it."""
    state = reference(client, "shop.State", "AVRO", {"type": "enum", "name": "State", "namespace": "shop", "symbols": ["NEW", "PAID"]})
    item = reference(client, "shop.Item", "AVRO", avro_record("Item", name="string", state="shop.State"), [state])
    schema = avro_record("Order", id="long", items={"type": "array", "items": "shop.Item"},
                         notes={"type": "map", "values": ["null", "double"]},
                         total={"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}, raw="bytes",
                         at={"type": "long", "logicalType": "timestamp-millis"}, born={"type": "int", "logicalType": "date"})
    plain = {"id": 2 ** 63 - 1, "items": [{"name": "thé\n", "state": "PAID"}], "notes": {"a": None, "b": 0.1}}
    value = plain | {"total": decimal.Decimal("-19.99"), "raw": b"\0\xff", "at": datetime.datetime.fromisoformat(TIME),
                     "born": datetime.date(1955, 11, 5)}
    return (AvroSerializer(client, Schema(json.dumps(schema), "AVRO", [item]), conf=BY_TOPIC)(value, context_of("avro")),
            plain | {"total": -19.99, "raw": "0x00ff", "at": TIME, "born": "1955-11-05"})


def protobuf(client):
    """The message is nested in the second one of its file, which imports another."""
    def message(name, *fields):
        return {"name": name, "field": [{"number": number, "label": "LABEL_OPTIONAL"} | field for number, field in enumerate(fields, 1)]}
    pool, file = descriptor_pool.DescriptorPool(), descriptor_pb2.FileDescriptorProto
    pool.AddSerializedFile(timestamp_pb2.DESCRIPTOR.serialized_pb)
    pool.Add(file(name="shop/item.proto", package="shop", syntax="proto3",
                  message_type=[message("Item", {"name": "name", "type": "TYPE_STRING"})]))
    paid = message("Paid", {"name": "order_id", "type": "TYPE_INT64"},
                   {"name": "items", "type": "TYPE_MESSAGE", "type_name": ".shop.Item", "label": "LABEL_REPEATED"},
                   {"name": "at", "type": "TYPE_MESSAGE", "type_name": ".google.protobuf.Timestamp"})
    pool.Add(file(name="shop/event.proto", package="shop", syntax="proto3",
                  dependency=["shop/item.proto", "google/protobuf/timestamp.proto"],
                  message_type=[message("First"), message("Event") | {"nested_type": [message("Placed"), paid]}]))
    kind = message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Event.Paid"))
    wanted = {"order_id": "7", "items": [{"name": "thé"}], "at": TIME}
    return ProtobufSerializer(kind, client, BY_TOPIC)(json_format.ParseDict(wanted, kind()), context_of("protobuf")), wanted


def json_schema(client):
    item = reference(client, "item.json", "JSON", {"type": "object", "properties": {"name": {"type": "string"}}})
    schema = Schema(json.dumps({"title": "Order", "type": "object", "properties": {"item": {"$ref": "item.json"}}}), "JSON", [item])
    wanted = {"item": {"name": "thé"}}
    return JSONSerializer(schema, client, conf=BY_TOPIC)(wanted, context_of("json")), wanted


def check_decoding(client: SchemaRegistryClient, url: str) -> None:
    create(TOPIC, 1)
    producer, cases = Producer(SERVER), [each(client) for each in (avro, protobuf, json_schema)]
    key = AvroSerializer(client, '"string"', conf=BY_TOPIC)("ann", context_of("avro", MessageField.KEY))
    for value, _ in cases:
        producer.produce(TOPIC, value, key)
    same("records that are not sent", producer.flush(60), 0)
    lines = subprocess.check_output([os.environ["WALRUS_CLI"], "tail", TOPIC, "--key", "ann", "--format", "json", "--schema-registry-url",
                                     url])
    same("decoded values", [json.loads(line)["value_decoded"] for line in lines.splitlines()], [wanted for _, wanted in cases])
