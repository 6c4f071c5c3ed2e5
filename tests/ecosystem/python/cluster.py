"""What the programs that use confluent-kafka share: the cluster's settings, and topics."""
import os
import time

from checks import PATIENCE
from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Message, TopicPartition
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewTopic

SERVER = {"bootstrap.servers": os.environ["BOOTSTRAP"], "log_level": "2"}  # not each lost connection
if "LOGIN" in os.environ:
    SERVER |= {"security.protocol": "SASL_SSL", "sasl.mechanism": os.environ["LOGIN"], "sasl.username": "checks",
               "sasl.password": "secret", "ssl.ca.location": os.environ["CA"]}
NODES = len(os.environ["BOOTSTRAP"].split(","))
ON_WALRUS = "WALRUS_CLI" in os.environ
CLEAN_SOON = {"cleanup.policy": "compact", "segment.ms": "1000", "max.compaction.lag.ms": "2000"}

admin = AdminClient(SERVER)


def create(topic: str, partitions: int, **config: str) -> None:
    admin.create_topics([NewTopic(topic, partitions, config=config)])[topic].result()


def configure(topic: str, configs: dict[str, str]) -> None:
    changes = [ConfigEntry(name, value, incremental_operation=AlterConfigOpType.SET) for name, value in configs.items()]
    resource = ConfigResource(ConfigResource.Type.TOPIC, topic, incremental_configs=changes)
    admin.incremental_alter_configs([resource])[resource].result()


def reader(topic: str, partitions: int, offset: int = OFFSET_BEGINNING, **settings: object) -> Consumer:
    consumer = Consumer({**SERVER, "group.id": "unused", "enable.auto.commit": False, "auto.offset.reset": "error",
                         "fetch.wait.max.ms": 50, **settings})
    consumer.assign([TopicPartition(topic, partition, offset) for partition in range(partitions)])
    return consumer


def read_to_end(topic: str, partitions: int = 1, offset: int = OFFSET_BEGINNING, level: str = "read_committed",
                **settings: object) -> list[Message]:
    consumer = reader(topic, partitions, offset, **{"enable.partition.eof": True, "isolation.level": level}, **settings)
    found, ended, deadline = [], set(), time.monotonic() + PATIENCE
    while len(ended) < partitions:
        assert time.monotonic() < deadline, f"{topic} is not read to its end, but for partitions {ended}"
        for message in consumer.consume(1000, timeout=0.05):
            if message.error():
                assert message.error().code() == KafkaError._PARTITION_EOF, message.error()
                ended.add(message.partition())
            else:
                found.append(message)
    consumer.close()
    return found
