"""The loads of `./dev bench memory`. Each runs until it is cancelled, and counts what it has achieved in Clients.done."""
import asyncio
import collections
import functools
import itertools
import json
import os
import socket
import time
import urllib.request
from collections.abc import Awaitable, Callable
from typing import Any

from clients import NODES, Clients, Link, keep_trying
from clusters import ADMIN_PORT, KAFKA_PORT
from codec import write_request
from kafka.record.default_records import DefaultRecordBatchBuilder
from kafka_port import batch
from load import Topic
from network import address_of

MIB = 1 << 20
GZIP = 1
EARLIEST = -2
SMALL_PARTITIONS = 300
# Partitions and configs.
TOPICS: dict[str, tuple[int, dict[str, str]]] = {
    "small": (SMALL_PARTITIONS, {}), "large": (24, {}), "light": (NODES, {}), "searched": (100, {}), "transient": (99, {}),
    "keyed": (NODES, {"cleanup.policy": "compact", "segment.bytes": str(8 * MIB)}),
    "recompressed": (NODES, {"compression.type": "zstd"})}
# For a soak, whose records would fill the disk. The topics "light" and "searched" keep theirs.
SHORT_RETENTION = {"retention.ms": "60000", "segment.ms": "60000"}
SHORT_LIVED = ("small", "large", "transient", "recompressed")
SOAK_PAUSE_SECONDS = 30
SOAK_SLOWDOWN = 10


def log_lines() -> bytes:
    return batch([b'{"level":"info","n":%d}' % number * 40 for number in range(1000)], codec=GZIP)


def keyed_batch(first: int) -> bytes:
    builder = DefaultRecordBatchBuilder(2, 0, False, -1, -1, -1, 1 << 30)
    for offset in range(2000):
        builder.append(offset, int(time.time() * 1000), b"%d" % (first + offset), b"v", [])
    return bytes(builder.build())


def fetch_request(topic: str, offsets: dict[int, int]) -> dict[str, Any]:
    """With the default sizes of Kafka's consumer."""
    wanted = [{"Partition": index, "FetchOffset": offset, "PartitionMaxBytes": MIB} for index, offset in offsets.items()]
    return {"MaxWaitMs": 500, "MinBytes": 1, "MaxBytes": 50 * MIB, "Topics": [{"Topic": topic, "Partitions": wanted}]}


async def create(link: Link, topic: str, partitions: int, configs: dict[str, str]) -> int:
    wanted = {"Name": topic, "NumPartitions": partitions, "ReplicationFactor": NODES,
              "Configs": [{"Name": name, "Value": value} for name, value in configs.items()]}
    return int((await link.ask("CreateTopics", 5, {"Topics": [wanted], "timeoutMs": 30_000}))["Topics"][0]["ErrorCode"])


class Loads:
    def __init__(self, clients: Clients, is_soak: bool) -> None:
        self.clients, self.done, self.is_soak = clients, clients.done, is_soak
        self.ledgers = [Topic("small", batch([os.urandom(100)])), Topic("large", batch([os.urandom(900_000)])),
                        Topic("light", batch([b"x"]))]
        self.log_lines = log_lines()
        self.numbers = itertools.count()
        self.starts: dict[tuple[str, int], tuple[float, dict[int, int]]] = {}  # by topic and host: when they were asked for, and offsets

    def all(self) -> dict[str, tuple[int, Callable[[int], Awaitable[None]]]]:
        """By name: the number of clients, and what one of them does until its connection is lost."""
        small, large, light = self.ledgers
        return {"small": (1000, functools.partial(self.produce, small, 5, True)),
                "large": (80, functools.partial(self.produce, large, 5, False)),
                "light": (NODES, functools.partial(self.produce, light, 1, False)),
                "consumers": (300, self.consume), "slow readers": (200, self.read_slowly), "groups": (3, self.join_members),
                "metadata": (10, self.list_topics), "keys": (NODES, self.write_keys), "recompression": (NODES, self.write_compressed),
                "producer ids": (NODES, self.write_with_new_ids), "searches": (NODES, self.search), "partitions": (1, self.add_partitions),
                "reconnects": (NODES, self.storm)}

    def start(self, names: list[str]) -> list[asyncio.Task[None]]:
        return [asyncio.create_task(keep_trying(functools.partial(client, number)))
                for name, (count, client) in self.all().items() if name in names for number in range(count)]

    def count(self, load: str, has_succeeded: bool) -> None:
        """`done[load] += await …` would overwrite what other clients have counted meanwhile."""
        self.done[load] += has_succeeded

    async def pause(self, seconds: float) -> None:
        await asyncio.sleep(seconds * (SOAK_SLOWDOWN if self.is_soak else 1))

    def forget_short_lived(self) -> None:
        for topic in self.ledgers:
            if self.is_soak and topic.name in SHORT_LIVED:
                topic.acknowledged.clear()

    async def prepare(self) -> None:
        async with self.clients.connect(1) as link:
            for topic, (partitions, configs) in TOPICS.items():
                retention = SHORT_RETENTION if self.is_soak and topic in SHORT_LIVED else {}
                assert await create(link, topic, partitions, configs | retention) == 0, topic
            for index in range(TOPICS["searched"][0]):
                assert await self.write(link, "searched", [index], self.log_lines), index

    async def write(self, link: Link, topic: str, partitions: list[int], records: bytes) -> bool:
        data = [{"Name": topic, "PartitionData": [{"Index": index, "Records": records} for index in partitions]}]
        response = await link.ask("Produce", 7, {"Acks": -1, "TimeoutMs": 25_000, "TopicData": data})
        return all(each["ErrorCode"] == 0 for each in response["Responses"][0]["PartitionResponses"])

    async def produce(self, topic: Topic, depth: int, is_wide: bool, number: int) -> None:
        """A wide request has a batch for each partition of its node."""
        host, led = self.clients.route(topic.name, number)
        frame = topic.frame(led if is_wide else [led[number // NODES % len(led)]])
        async with self.clients.connect(host) as link:
            link.writer.write(frame * depth)
            while topic.note(await link.receive()):
                self.done[topic.name] += 1
                await (self.pause(0.05) if depth == 1 else asyncio.sleep(SOAK_PAUSE_SECONDS * self.is_soak))
                link.writer.write(frame)

    async def fetch_of_start(self, topic: str, host: int, led: list[int]) -> bytes:
        """A request for the oldest records of these partitions. Under retention they are looked up every few seconds."""
        asked_at, offsets = self.starts.get((topic, host), (0.0, {}))
        if self.is_soak and time.monotonic() - asked_at > SOAK_PAUSE_SECONDS:
            self.starts[topic, host] = time.monotonic(), offsets
            wanted = [{"Name": topic, "Partitions": [{"PartitionIndex": index, "Timestamp": EARLIEST} for index in led]}]
            async with self.clients.connect(host) as link:
                found = (await link.ask("ListOffsets", 2, {"ReplicaId": -1, "Topics": wanted}))["Topics"][0]["Partitions"]
            offsets |= {each["PartitionIndex"]: each["Offset"] for each in found if each["ErrorCode"] == 0}
        return bytes(write_request(self.clients.schemas["Fetch"], 11, fetch_request(topic, {each: offsets.get(each, 0) for each in led})))

    async def consume(self, number: int) -> None:
        """Reads the start of a backlog again and again."""
        topic = "large" if number % 2 else "small"
        host, led = self.clients.route(topic, number // 2)
        frame = await self.fetch_of_start(topic, host, led)
        async with self.clients.connect(host) as link:
            while True:
                link.writer.write(await self.fetch_of_start(topic, host, led) if self.is_soak else frame)
                self.count("consumers", len(await link.receive()) > 100 * len(led))
                await self.pause(10)

    async def read_slowly(self, number: int) -> None:
        host, led = self.clients.route("large", number)
        loop = asyncio.get_running_loop()
        with socket.socket() as link:
            link.setblocking(False)
            await loop.sock_connect(link, (address_of(host), KAFKA_PORT))
            await loop.sock_sendall(link, 20 * await self.fetch_of_start("large", host, led))
            while await loop.sock_recv(link, 16_384):
                self.done["slow readers"] += 1
                await asyncio.sleep(1)

    async def join_members(self, number: int) -> None:
        group = f"group{number}"
        async with self.clients.connect(number + 1) as link:
            found = await link.ask("FindCoordinator", 3, {"Key": group, "KeyType": 0})
        if found["NodeId"] <= 0:
            return
        async with self.clients.connect(found["NodeId"]) as link:
            epochs: dict[int, int] = collections.defaultdict(int)
            for member in itertools.cycle(range(1000)):
                joins = {"RebalanceTimeoutMs": 60_000, "SubscribedTopicNames": ["small"], "TopicPartitions": []}
                request = {"GroupId": group, "MemberId": f"member{member}", "MemberEpoch": epochs[member]}
                response = await link.ask("ConsumerGroupHeartbeat", 1, request | ({} if epochs[member] else joins))
                epochs[member] = 0 if response["ErrorCode"] else response["MemberEpoch"]
                self.done["groups"] += not response["ErrorCode"]
                await self.pause(1 if response["ErrorCode"] else 0.005)

    async def list_topics(self, number: int) -> None:
        async with self.clients.connect(number % NODES + 1) as link:
            while True:
                for _ in range(100):
                    link.send("Metadata", 9, {"Topics": None})
                for _ in range(100):
                    self.count("metadata", bool(await link.receive()))
                await self.pause(10)

    async def write_keys(self, number: int) -> None:
        host, led = self.clients.route("keyed", number)
        async with self.clients.connect(host) as link:
            while await self.write(link, "keyed", led, keyed_batch(2000 * (self.done["keys"] % 1550))):
                self.done["keys"] += 1
                await self.pause(0.1)

    async def write_compressed(self, number: int) -> None:
        host, led = self.clients.route("recompressed", number)
        async with self.clients.connect(host) as link:
            while await self.write(link, "recompressed", led, self.log_lines):
                self.done["recompression"] += 1
                await self.pause(0.1)

    async def write_with_new_ids(self, number: int) -> None:
        """Short-lived idempotent producers."""
        host, led = self.clients.route("transient", number)
        async with self.clients.connect(host) as link:
            while (given := await link.ask("InitProducerId", 1, {"TransactionalId": None}))["ErrorCode"] == 0:
                self.count("producer ids", await self.write(link, "transient", led, batch([b"x"], given["ProducerId"])))
                await self.pause(0.02)

    async def search(self, number: int) -> None:
        def ask() -> Any:
            url = f"http://{address_of(number + 1)}:{ADMIN_PORT}/v1/topics/searched/records?contains=warn"
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=30) as response:
                return json.load(response)

        self.count("searches", "records" in await asyncio.to_thread(ask))
        await self.pause(5)

    async def add_partitions(self, _: int) -> None:
        """Until the cluster refuses them, or has 10,000. Each gets a record."""
        async with self.clients.connect(1) as link:
            while self.done["partitions"] < 10_000:
                topic = f"more{next(self.numbers)}"
                if await create(link, topic, 500, SHORT_RETENTION if self.is_soak else {}) != 0:
                    return
                self.done["partitions"] += 500
                await self.write(link, topic, list(range(500)), batch([b"x"]))

    async def storm(self, number: int) -> None:
        """1,000 connections at once, a fifth of them with TLS. Each asks one question."""
        async def visit(secure: bool) -> None:
            async with self.clients.connect(number + 1, secure) as link:
                await link.ask("ApiVersions", 0, {})
                self.done["reconnects"] += 1

        await asyncio.sleep(5)
        await asyncio.gather(*(visit(each % 5 == 0) for each in range(1000)), return_exceptions=True)
        await self.pause(15)
