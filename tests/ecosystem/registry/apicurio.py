"""Apicurio Registry with its state in the cluster, and Confluent's Avro and Protobuf serializers (../README.md).
Its settings are those of the manual."""
import contextlib
import os
import pathlib
import re
import shutil
import socket
import subprocess
import urllib.request

from checks import ask_runner, eventually, same
from cluster import ON_WALRUS, SERVER, create, read_to_end
from confluent_kafka import Producer
from confluent_kafka.schema_registry import SchemaRegistryClient, SchemaRegistryError
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from decoding import check_decoding
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

AVRO, PROTOBUF = (SerializationContext(topic, MessageField.VALUE) for topic in ("orders-avro", "orders-protobuf"))
BY_TOPIC = {"subject.name.strategy": lambda context, _: context.topic + "-value"}


@contextlib.contextmanager
def registry():
    """The registry keeps nothing on its own disk, and is killed at the end."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    page = pathlib.Path(os.environ["DOCS"], "clients/other-programs.md").read_text().replace("walrus:9092", os.environ["BOOTSTRAP"])
    settings = dict(re.findall(r"^export (APICURIO_\w+)=(\S+)", page, re.MULTILINE))
    settings |= {"QUARKUS_HTTP_HOST": "127.0.0.1", "QUARKUS_HTTP_PORT": str(port), "QUARKUS_MANAGEMENT_HOST": "127.0.0.1",
                 "QUARKUS_MANAGEMENT_PORT": "0"}
    command = [shutil.which("java"), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-jar", "apicurio/quarkus-run.jar"]
    url = f"http://127.0.0.1:{port}/apis/ccompat/v7"

    def has_read_its_journal():
        assert process.poll() is None, f"the registry has ended: see {os.path.abspath(log.name)}"
        with contextlib.suppress(OSError):
            return "storage bootstrapped" in pathlib.Path(log.name).read_text() and urllib.request.urlopen(url + "/subjects").status == 200

    with open("apicurio.log", "w") as log, subprocess.Popen(command, env=settings, stdout=log, stderr=log) as process:
        try:
            eventually("the registry is ready", has_read_its_journal, True, patience=240)
            yield SchemaRegistryClient({"url": url, "timeout": 60}), url
        finally:
            process.kill()


def avro_schema(fields, kind="int"):
    listed = ",".join(f'{{"name": "f{number}", "type": ["null", "{kind}"], "default": null}}' for number in range(fields))
    return f'{{"type": "record", "name": "Order", "fields": [{listed}]}}'


def protobuf_class(fields):
    listed = [{"name": f"f{number}", "number": number + 1, "type": "TYPE_INT32", "label": "LABEL_OPTIONAL"} for number in range(fields)]
    pool = descriptor_pool.DescriptorPool()
    pool.Add(descriptor_pb2.FileDescriptorProto(name="order.proto", package="shop", syntax="proto3",
                                                message_type=[{"name": "Order", "field": listed}]))
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Order"))


def order(fields):
    return {f"f{number}": fields for number in range(fields)}


def write(client, fields):
    """Each number of fields is a new version of both schemas."""
    producer, message = Producer(SERVER | {"enable.idempotence": True}), protobuf_class(fields)
    producer.produce(AVRO.topic, AvroSerializer(client, avro_schema(fields), conf=BY_TOPIC)(order(fields), AVRO))
    producer.produce(PROTOBUF.topic, ProtobufSerializer(message, client, BY_TOPIC)(message(**order(fields)), PROTOBUF))
    same("records that are not sent", producer.flush(60), 0)


for context in AVRO, PROTOBUF:
    create(context.topic, 1)
with registry() as (client, url):
    write(client, 1)
    client.set_compatibility("orders-avro-value", "BACKWARD")
    for version in 2, 3:
        ask_runner("kill-leader kafkasql-journal")
        write(client, version)
        ask_runner("heal")
print("ok failover", flush=True)

with registry() as (client, url):
    same("versions", [client.get_versions(each.topic + "-value") for each in (AVRO, PROTOBUF)], [[1, 2, 3]] * 2)
    orders, newest = [order(fields) for fields in (1, 2, 3)], protobuf_class(3)
    same("Avro", [AvroDeserializer(client, conf=BY_TOPIC)(each.value(), AVRO) for each in read_to_end(AVRO.topic)], orders)
    same("Protobuf", [ProtobufDeserializer(newest)(each.value(), PROTOBUF) for each in read_to_end(PROTOBUF.topic)],
         [newest(**each) for each in orders])
    try:
        AvroSerializer(client, avro_schema(1, "string"), conf=BY_TOPIC)({"f0": "one"}, AVRO)
        raise AssertionError("an incompatible schema was taken")
    except SchemaRegistryError as refusal:
        same("status for an incompatible schema", refusal.http_status_code, 409)
    print("ok restart", flush=True)
    if ON_WALRUS:
        check_decoding(client, url)
        print("ok decoding", flush=True)
