#!/usr/bin/env python3
"""confluent-kafka (librdkafka) against $BOOTSTRAP."""
import time
from collections.abc import Callable

from checks import (CODECS, PATIENCE, TRANSACTIONS, ask_to_kill_leader, compacted_from_each_offset, eventually, read_once_in_order, run,
                    same, wait_until_killed)
from cluster import SERVER, admin, create, read_to_end
from confluent_kafka import Consumer, ConsumerGroupTopicPartitions, Message, Producer, TopicPartition
from confluent_kafka.admin import AlterConfigOpType, ConfigEntry, ConfigResource, NewPartitions, OffsetSpec


def read_all(topic: str, from_time: int | None = None) -> list[Message]:
    """Partition 0 from its first record, or from a time, to its end."""
    consumer = Consumer({**SERVER, "group.id": "unused", "enable.auto.commit": False})
    place = TopicPartition(topic, 0)
    first, end = consumer.get_watermark_offsets(place, timeout=PATIENCE)
    place.offset = first
    if from_time is not None:
        place.offset = consumer.offsets_for_times([TopicPartition(topic, 0, from_time)], timeout=PATIENCE)[0].offset
    consumer.assign([place])
    found: list[Message] = []
    while not found or found[-1].offset() < end - 1:
        found += read_some(consumer)
    consumer.close()
    return found


def read_some(consumer: Consumer) -> list[Message]:
    messages = consumer.consume(1000, timeout=0.2)
    for message in messages:
        if message.error():
            raise AssertionError(message.error())
    return messages


def codecs() -> None:
    create("confluent-codecs", 1)
    wanted = []
    for codec in CODECS:
        producer = Producer({**SERVER, "compression.type": codec, "enable.idempotence": True, "linger.ms": 50})
        for number in range(100):
            value = f"{codec} {number} {'x' * 100}".encode() if number else None
            producer.produce("confluent-codecs", value, key=codec, headers={"number": str(number), "empty": None})
            wanted.append((codec.encode(), value, [("number", str(number).encode()), ("empty", None)]))
        same(f"{codec}: records without an answer", producer.flush(PATIENCE), 0)
    same("records", [(each.key(), each.value(), each.headers()) for each in read_all("confluent-codecs")], wanted)


def read_by_time() -> None:
    create("confluent-time", 1)
    producer = Producer(SERVER)
    start = int(time.time() * 1000) - 10_000
    for number in range(10):
        producer.produce("confluent-time", str(number), timestamp=start + number * 1000)
    producer.flush(PATIENCE)
    same("records", [each.value() for each in read_all("confluent-time", start + 6500)], [b"7", b"8", b"9"])


def poll_until(consumers: list[Consumer], is_true: Callable[[], bool], what: str) -> list[str]:
    found = []
    deadline = time.monotonic() + PATIENCE
    while not is_true():
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {PATIENCE} s in vain: {what}")
        for consumer in consumers:
            found += [message.value().decode() for message in read_some(consumer)]
    return found


def produce_and_read(consumers: list[Consumer], values: list[str]) -> None:
    producer = Producer(SERVER)
    for number, value in enumerate(values):
        producer.produce("confluent-group", value, partition=number % 4)
    producer.flush(PATIENCE)
    found: list[str] = []
    deadline = time.monotonic() + PATIENCE
    while len(found) < len(values) and time.monotonic() < deadline:
        for consumer in consumers:
            found += [message.value().decode() for message in read_some(consumer)]
    same("records of the group", sorted(found), sorted(values))


def group() -> None:
    create("confluent-group", 4)
    settings = {**SERVER, "group.id": "confluent", "auto.offset.reset": "earliest"}
    first, second = Consumer(settings), Consumer(settings)

    def shared(*counts: int) -> Callable[[], bool]:
        return lambda: [len(each.assignment()) for each in (first, second)[:len(counts)]] == list(counts)

    first.subscribe(["confluent-group"])
    poll_until([first], shared(4), "the only member has all partitions")
    produce_and_read([first], [f"alone {number}" for number in range(100)])
    second.subscribe(["confluent-group"])
    poll_until([first, second], shared(2, 2), "two members share the partitions")
    produce_and_read([first, second], [f"together {number}" for number in range(100)])
    second.close()
    poll_until([first], shared(4), "the member that stays has all partitions")
    produce_and_read([first], [f"alone again {number}" for number in range(100)])
    first.commit(asynchronous=False)
    places = first.committed([TopicPartition("confluent-group", number) for number in range(4)], timeout=PATIENCE)
    same("committed offsets", [place.offset for place in places], [75] * 4)
    first.close()


def retention(topic: str) -> str:
    resource = ConfigResource(ConfigResource.Type.TOPIC, topic)
    return admin.describe_configs([resource])[resource].result()["retention.ms"].value


def administer_topic(topic: str) -> None:
    create(topic, 1, **{"retention.ms": "3600000"})
    admin.create_partitions([NewPartitions(topic, 3)])[topic].result()
    eventually("partitions", lambda: len(admin.list_topics(topic).topics[topic].partitions), 3)
    same("brokers", len(admin.describe_cluster().result().nodes) > 0, True)

    resource = ConfigResource(ConfigResource.Type.TOPIC, topic)
    eventually("retention.ms", lambda: retention(topic), "3600000")
    resource.add_incremental_config(ConfigEntry("retention.ms", "7200000", incremental_operation=AlterConfigOpType.SET))
    admin.incremental_alter_configs([resource])[resource].result()
    eventually("retention.ms", lambda: retention(topic), "7200000")

    producer = Producer(SERVER)
    for number in range(10):
        producer.produce(topic, str(number), partition=0)
    producer.flush(PATIENCE)
    place = TopicPartition(topic, 0, 4)
    admin.delete_records([place])[place].result()
    same("first offset", admin.list_offsets({place: OffsetSpec.earliest()})[place].result().offset, 4)


def administer_group(name: str, topic: str) -> None:
    consumer = Consumer({**SERVER, "group.id": name})
    consumer.commit(offsets=[TopicPartition(topic, 0, 5)], asynchronous=False)
    consumer.close()
    same("the group is listed", name in [each.group_id for each in admin.list_consumer_groups().result().valid], True)
    same("members", admin.describe_consumer_groups([name])[name].result().members, [])
    offsets = admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(name)])[name].result()
    same("committed offsets", [each.offset for each in offsets.topic_partitions], [5])
    admin.delete_consumer_groups([name])[name].result()
    same("the group is listed", name in [each.group_id for each in admin.list_consumer_groups().result().valid], False)


def administer() -> None:
    administer_topic("confluent-admin")
    administer_group("confluent-admin", "confluent-admin")
    admin.delete_topics(["confluent-admin"])["confluent-admin"].result()


def transactions() -> None:
    name = "confluent-transactions"
    create(name, 1)
    producer, consumer = Producer({**SERVER, "transactional.id": name}), Consumer({**SERVER, "group.id": name})
    producer.init_transactions(PATIENCE)
    for number, value in enumerate(TRANSACTIONS):
        producer.begin_transaction()
        producer.produce(name, value)
        producer.flush(PATIENCE)
        producer.send_offsets_to_transaction([TopicPartition(name, 0, number)], consumer.consumer_group_metadata(), PATIENCE)
        producer.abort_transaction(PATIENCE) if value == b"aborted" else producer.commit_transaction(PATIENCE)
    same("committed offset", consumer.committed([TopicPartition(name, 0)], PATIENCE)[0].offset, 2)
    consumer.close()
    same("committed records", [each.value() for each in read_to_end(name)], [b"first", b"second"])
    same("all records", [each.value() for each in read_to_end(name, level="read_uncommitted")], TRANSACTIONS)


def compacted() -> None:
    for start, wanted in compacted_from_each_offset():
        same(f"records from {start}", [int(each.value()) for each in read_to_end("compacted", offset=start)], wanted)


def outage() -> None:
    create("confluent-outage", 1)
    acknowledged: list[str] = []

    def on_delivery(error: object, message: Message) -> None:
        if error is None:
            acknowledged.append(message.value().decode())

    producer = Producer({**SERVER, "enable.idempotence": True})

    def produce(first: int, end: int) -> None:
        for number in range(first, end):
            producer.produce("confluent-outage", str(number), on_delivery=on_delivery)
            producer.poll(0.01)

    produce(0, 100)
    ask_to_kill_leader("confluent-outage")
    produce(100, 400)
    wait_until_killed()
    produce(400, 500)
    same("records without an answer", producer.flush(2 * PATIENCE), 0)
    same("acknowledged records", len(acknowledged), 500)
    read_once_in_order(acknowledged, [each.value().decode() for each in read_all("confluent-outage")])


run({"codecs": codecs, "time": read_by_time, "group": group, "admin": administer, "transactions": transactions, "compacted": compacted,
     "outage": outage})
