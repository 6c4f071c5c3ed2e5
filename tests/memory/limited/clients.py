"""What the loads of `./dev bench memory` share: connections to the Kafka ports, and the leaders of the partitions."""
import asyncio
import collections
import contextlib
import ssl
import time
from collections.abc import AsyncGenerator, Awaitable, Callable
from typing import Any

from clusters import KAFKA_PORT
from codec import read_response, write_request
from network import address_of

NODES = 3
REQUEST_TIMEOUT = 30  # seconds, as in Kafka's Java client
RETRY_PAUSE = 1
LEADERS_LAST_SECONDS = 1
LOST = (OSError, EOFError, asyncio.TimeoutError)


class Link:
    def __init__(self, schemas: dict[str, Any], reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.schemas, self.reader, self.writer = schemas, reader, writer

    async def receive(self) -> bytes:
        async with asyncio.timeout(REQUEST_TIMEOUT):
            return await self.reader.readexactly(int.from_bytes(await self.reader.readexactly(4)))

    def send(self, api: str, version: int, request: dict[str, Any]) -> None:
        self.writer.write(write_request(self.schemas[api], version, request))

    async def ask(self, api: str, version: int, request: dict[str, Any]) -> Any:
        self.send(api, version, request)
        return read_response(self.schemas[api], version, await self.receive())


class Clients:
    def __init__(self, schemas: dict[str, Any], tls: ssl.SSLContext) -> None:
        self.schemas, self.tls = schemas, tls
        self.done: collections.Counter[str] = collections.Counter()  # by load: what it has achieved so far
        self.leaders: dict[str, list[int]] = {}  # by topic and partition
        self.asked_at = 0.0

    async def open(self, host: int, secure: bool = True) -> Link:
        async with asyncio.timeout(REQUEST_TIMEOUT):
            return Link(self.schemas, *await asyncio.open_connection(address_of(host), KAFKA_PORT, ssl=self.tls if secure else None))

    @contextlib.asynccontextmanager
    async def connect(self, host: int, secure: bool = True) -> AsyncGenerator[Link]:
        link = await self.open(host, secure)
        try:
            yield link
        finally:
            link.writer.transport.abort()

    async def follow_leaders(self, topics: list[str], host: int) -> None:
        async with self.connect(host) as link:
            while True:
                response = await link.ask("Metadata", 9, {"Topics": [{"Name": topic} for topic in topics]})
                if time.monotonic() - self.asked_at >= LEADERS_LAST_SECONDS:
                    self.asked_at = time.monotonic()
                    for topic in response["Topics"]:
                        partitions = sorted(topic["Partitions"], key=lambda each: each["PartitionIndex"])
                        self.leaders[topic["Name"]] = [each["LeaderId"] for each in partitions]
                await asyncio.sleep(LEADERS_LAST_SECONDS)

    def route(self, topic: str, number: int) -> tuple[int, list[int]]:
        """The node of the client with this number, and the partitions that it leads. The clients take the nodes in turn."""
        leaders = self.leaders.get(topic, [])
        host = number % NODES + 1
        if led := [index for index, leader in enumerate(leaders) if leader == host]:
            return host, led
        raise ConnectionError


async def keep_trying(attempt: Callable[[], Awaitable[None]]) -> None:
    while True:
        with contextlib.suppress(*LOST):
            await attempt()
        await asyncio.sleep(RETRY_PAUSE)
