#!/usr/bin/env python3
"""aiokafka against $BOOTSTRAP."""
import asyncio
import contextlib
import os
import ssl
import time
import unittest
from collections.abc import AsyncGenerator, Callable
from typing import Any

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, ConsumerRecord, TopicPartition
from aiokafka.admin import AIOKafkaAdminClient, NewPartitions, NewTopic, RecordsToDelete
from aiokafka.admin.config_resource import ConfigResource, ConfigResourceType
from checks import (CODECS, PATIENCE, TRANSACTIONS, ask_to_kill_leader, compacted_from_each_offset, read_once_in_order, run, same,
                    wait_until_killed)

SERVER: dict[str, Any] = {"bootstrap_servers": os.environ["BOOTSTRAP"]}
if "LOGIN" in os.environ:
    SERVER |= {"security_protocol": "SASL_SSL", "sasl_mechanism": os.environ["LOGIN"], "sasl_plain_username": "checks",
               "sasl_plain_password": "secret", "ssl_context": ssl.create_default_context(cafile=os.environ["CA"])}


async def eventually(what: str, is_true: Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE
    while not is_true():
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {PATIENCE} s in vain: {what}")
        await asyncio.sleep(0.05)


@contextlib.asynccontextmanager
async def administrator() -> AsyncGenerator[AIOKafkaAdminClient]:
    admin = AIOKafkaAdminClient(**SERVER)
    await admin.start()
    try:
        yield admin
    finally:
        await admin.close()


async def create(topic: str, partitions: int, **configs: str) -> None:
    async with administrator() as admin:
        # This client does not leave the number of replicas to the cluster.
        replicas = len((await admin.describe_cluster())["brokers"])
        answer = await admin.create_topics([NewTopic(topic, partitions, replicas, topic_configs=configs)])
        same("errors", [each[1] for each in answer.topic_errors], [0])


def producer(codec: str = "none") -> AIOKafkaProducer:
    return AIOKafkaProducer(**SERVER, enable_idempotence=True, linger_ms=5,
                            compression_type=None if codec == "none" else codec)


async def read_all(topic: str, from_time: int | None = None) -> list[ConsumerRecord]:
    """Partition 0 from its first record, or from a time, to its end."""
    place = TopicPartition(topic, 0)
    found: list[ConsumerRecord] = []
    async with AIOKafkaConsumer(**SERVER, auto_offset_reset="earliest") as consumer:
        consumer.assign([place])
        end = (await consumer.end_offsets([place]))[place]
        if from_time is not None:
            consumer.seek(place, (await consumer.offsets_for_times({place: from_time}))[place].offset)
        while await consumer.position(place) < end:
            found += (await consumer.getmany(timeout_ms=200)).get(place, [])
    return found


async def codecs() -> None:
    await create("aiokafka-codecs", 1)
    wanted = []
    for codec in CODECS:
        async with producer(codec) as sender:
            for number in range(100):
                value = f"{codec} {number} {'x' * 100}".encode() if number else None
                headers = [("number", str(number).encode())]
                await sender.send("aiokafka-codecs", value, codec.encode(), headers=headers)
                wanted.append((codec.encode(), value, headers))
    same("records", [(each.key, each.value, list(each.headers)) for each in await read_all("aiokafka-codecs")], wanted)


async def read_by_time() -> None:
    await create("aiokafka-time", 1)
    start = int(time.time() * 1000) - 10_000
    async with producer() as sender:
        for number in range(10):
            await sender.send("aiokafka-time", str(number).encode(), timestamp_ms=start + number * 1000)
    same("records", [each.value for each in await read_all("aiokafka-time", start + 6500)], [b"7", b"8", b"9"])


async def produce_and_read(found: list[str], wanted: list[str], prefix: str) -> None:
    async with producer() as sender:
        for number in range(100):
            wanted.append(f"{prefix} {number}")
            await sender.send("aiokafka-group", wanted[-1].encode(), partition=number % 4)
    await eventually("all records are read", lambda: len(found) >= len(wanted))
    same("records of the group", sorted(found), sorted(wanted))


async def group() -> None:
    await create("aiokafka-group", 4)
    found: list[str] = []
    wanted: list[str] = []

    async def join() -> tuple[AIOKafkaConsumer, asyncio.Task[None]]:
        consumer = AIOKafkaConsumer("aiokafka-group", **SERVER, group_id="aiokafka",
                                    auto_offset_reset="earliest")

        async def read() -> None:
            async for record in consumer:
                found.append(record.value.decode())

        await consumer.start()
        return consumer, asyncio.create_task(read())

    first, first_read = await join()
    await eventually("the only member has all partitions", lambda: len(first.assignment()) == 4)
    await produce_and_read(found, wanted, "alone")
    second, second_read = await join()
    await eventually("two members share the partitions", lambda: len(first.assignment()) == len(second.assignment()) == 2)
    await produce_and_read(found, wanted, "together")
    await second.stop()
    await eventually("the member that stays has all partitions", lambda: len(first.assignment()) == 4)
    await produce_and_read(found, wanted, "alone again")
    await first.commit()
    same("committed offsets", [await first.committed(place) for place in first.assignment()], [75] * 4)
    await first.stop()
    await asyncio.gather(first_read, second_read)


async def administer() -> None:
    topic = "aiokafka-admin"
    await create(topic, 1, **{"retention.ms": "3600000"})
    async with administrator() as admin:
        await admin.create_partitions({topic: NewPartitions(3)})
        resource = ConfigResource(ConfigResourceType.TOPIC, topic, {"retention.ms": "7200000"})
        await admin.alter_configs([resource])
        for _ in range(PATIENCE * 10):  # another node may answer, which learns of the change a little later
            answers = await admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, topic, {"retention.ms": ""})])
            if (retention := answers[0].resources[0][4][0][1]) != "3600000":
                break
            await asyncio.sleep(0.1)
        same("retention.ms", retention, "7200000")
        async with producer() as sender:
            for number in range(10):
                await sender.send(topic, str(number).encode(), partition=0)
        await admin.delete_records({TopicPartition(topic, 0): RecordsToDelete(4)})
        async with AIOKafkaConsumer(**SERVER, group_id=topic) as consumer:
            place = TopicPartition(topic, 0)
            same("first offset", await consumer.beginning_offsets([place]), {place: 4})
            consumer.assign([place])
            await consumer.commit({place: 5})
        same("the group is listed", topic in [each[0] for each in await admin.list_consumer_groups()], True)
        offsets = await admin.list_consumer_group_offsets(topic)
        same("committed offsets", {place: each.offset for place, each in offsets.items()}, {place: 5})
        await admin.delete_topics([topic])


async def read_committed(topic: str, start: int, end: int) -> list[bytes]:
    place, found = TopicPartition(topic, 0), []
    async with AIOKafkaConsumer(**SERVER, isolation_level="read_committed") as consumer, asyncio.timeout(PATIENCE):
        consumer.assign([place])
        consumer.seek(place, start)
        while await consumer.position(place) < end:
            found += [each.value for each in (await consumer.getmany(timeout_ms=200)).get(place, [])]
    return found


async def transactions() -> None:
    name = "aiokafka-transactions"
    await create(name, 1)
    async with AIOKafkaProducer(**SERVER, transactional_id=name) as sender:
        with unittest.TestCase().assertNoLogs("aiokafka", "WARNING"):  # a lost connection is only logged
            for number, value in enumerate(TRANSACTIONS):
                await sender.begin_transaction()
                await sender.send_and_wait(name, value)
                await sender.send_offsets_to_transaction({TopicPartition(name, 0): number}, name)
                await (sender.abort_transaction() if value == b"aborted" else sender.commit_transaction())
    same("committed records", await read_committed(name, 0, 2 * len(TRANSACTIONS)), [b"first", b"second"])
    async with administrator() as admin:
        same("committed offsets", [each.offset for each in (await admin.list_consumer_group_offsets(name)).values()], [2])


async def compacted() -> None:
    for start, wanted in compacted_from_each_offset():
        same(f"records from {start}", list(map(int, await read_committed("compacted", start, wanted[-1] + 1))), wanted)


async def outage() -> None:
    await create("aiokafka-outage", 1)
    acknowledged = []
    async with producer() as sender:
        async def produce(first: int, end: int) -> None:
            for number in range(first, end):
                await sender.send_and_wait("aiokafka-outage", str(number).encode())
                acknowledged.append(str(number))
                await asyncio.sleep(0.01)

        await produce(0, 100)
        ask_to_kill_leader("aiokafka-outage")
        await produce(100, 400)
        wait_until_killed()
        await produce(400, 500)
    read_once_in_order(acknowledged, [each.value.decode() for each in await read_all("aiokafka-outage")])


ALL = {"codecs": codecs, "time": read_by_time, "group": group, "admin": administer, "transactions": transactions, "compacted": compacted,
       "outage": outage}
run({name: lambda check=check: asyncio.run(check()) for name, check in ALL.items()})
