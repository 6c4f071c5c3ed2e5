"""The clients of `./dev bench overload`: hundreds of Kafka producers in one thread, which repeat one request each."""
import collections
import contextlib
import selectors
import socket
import struct
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

REQUEST_TIMEOUT = 30  # seconds, as in Kafka's Java client
RECONNECT_PAUSE = 0.1
PRODUCE_RESULT = struct.Struct(">ihq16x")  # of version 7: partition, error, offset
BATCH_HEAD = struct.Struct(">qi")  # offset, length of the rest
CRC_AT = 17  # of a batch; a broker sets the fields before it


class Route(NamedTuple):
    address: tuple[str, int]
    partitions: list[int]


class Topic:
    """All its batches are equal, and have one record."""

    def __init__(self, name: str, batch: bytes) -> None:
        self.name, self.batch = name, batch
        self.acknowledged: dict[int, list[int]] = collections.defaultdict(list)  # offsets, by partition
        self.frames: dict[tuple[int, ...], bytes] = {}

    def frame(self, partitions: list[int]) -> bytes:
        if (key := tuple(partitions)) not in self.frames:
            name = self.name.encode()
            body = struct.pack(">hhih", 0, 7, 0, len(name)) + name + struct.pack(">hhiih", -1, -1, 1000 * REQUEST_TIMEOUT, 1, len(name))
            body += name + struct.pack(">i", len(key)) + b"".join(struct.pack(">ii", each, len(self.batch)) + self.batch for each in key)
            self.frames[key] = struct.pack(">i", len(body)) + body
        return self.frames[key]

    def note(self, response: bytes) -> bool:
        """Whether all its batches are acknowledged."""
        results = list(PRODUCE_RESULT.iter_unpack(response[14 + len(self.name):-4]))
        for partition, error, offset in results:
            if error == 0:
                self.acknowledged[partition].append(offset)
        return all(error == 0 for _, error, _ in results)

    def count_missing(self, fetch: Callable[[int, int], bytes]) -> int:
        """`fetch` gets a partition and an offset. An offset that was acknowledged twice has only one of its records."""
        missing = 0
        for partition, offsets in self.acknowledged.items():
            wanted, end, position = set(offsets), max(offsets), 0
            missing += len(offsets) - len(wanted)
            while position <= end and (batches := list(split_batches(fetch(partition, position)))):
                wanted -= {offset for offset, stored in batches if stored[CRC_AT:] == self.batch[CRC_AT:]}
                position = batches[-1][0] + 1
            missing += len(wanted)
        return missing


def split_batches(data: bytes) -> Iterator[tuple[int, bytes]]:
    start = 0
    while start + BATCH_HEAD.size <= len(data):
        offset, length = BATCH_HEAD.unpack_from(data, start)
        end = start + BATCH_HEAD.size + length
        if end <= len(data):
            yield offset, data[start:end]
        start = end


class Producer:
    """After an error or a timeout it asks for its route again, and connects anew."""

    def __init__(self, topic: Topic, route: Callable[[], Route], depth: int, pause: float = 0) -> None:
        self.topic, self.route, self.depth, self.pause = topic, route, depth, pause
        self.socket: socket.socket | None = None
        self.frame, self.unsent, self.received = b"", memoryview(b""), b""
        self.sent_at: collections.deque[float] = collections.deque()
        self.next_at = self.waits_since = time.monotonic()
        self.waits: list[float] = []  # from when a request was due until one was acknowledged

    def connect(self) -> None:
        route = self.route()
        self.socket = socket.create_connection(route.address, REQUEST_TIMEOUT)
        self.socket.setblocking(False)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.frame, self.unsent, self.received = self.topic.frame(route.partitions), memoryview(b""), b""

    def send(self, link: socket.socket, now: float) -> None:
        with contextlib.suppress(BlockingIOError):
            while self.unsent or (len(self.sent_at) < self.depth and now >= self.next_at):
                if not self.unsent:
                    self.unsent = memoryview(self.frame)
                    self.sent_at.append(now)
                self.unsent = self.unsent[link.send(self.unsent):]

    def receive(self, link: socket.socket, now: float) -> None:
        if not (data := link.recv(1 << 16)):
            raise ConnectionError
        self.received += data
        while len(self.received) >= 4 and len(self.received) >= (end := 4 + int.from_bytes(self.received[:4])):
            response, self.received = self.received[4:end], self.received[end:]
            self.sent_at.popleft()
            if not self.topic.note(response):
                raise ConnectionError
            self.waits.append(now - self.waits_since)
            self.next_at = self.waits_since = now + self.pause


class Crowd:
    def __init__(self) -> None:
        self.selector = selectors.DefaultSelector()
        self.producers: list[Producer] = []

    def disconnect(self, producer: Producer) -> None:
        if producer.socket is not None:
            self.selector.unregister(producer.socket)
            producer.socket.close()
        producer.socket, producer.next_at = None, time.monotonic() + RECONNECT_PAUSE
        producer.sent_at.clear()

    def remove(self, producers: list[Producer]) -> None:
        for producer in producers:
            self.disconnect(producer)
            self.producers.remove(producer)

    def serve(self, producer: Producer, readable: bool) -> None:
        now = time.monotonic()
        try:
            if producer.socket is None and now >= producer.next_at:
                producer.connect()
                self.selector.register(producer.socket or -1, selectors.EVENT_READ, producer)
            if (link := producer.socket) is None:
                return
            if readable:
                producer.receive(link, now)
            if producer.sent_at and now - producer.sent_at[0] > REQUEST_TIMEOUT:
                raise TimeoutError
            producer.send(link, now)
            self.selector.modify(link, selectors.EVENT_READ | (selectors.EVENT_WRITE if producer.unsent else 0), producer)
        except OSError:
            self.disconnect(producer)

    def run(self, seconds: float) -> None:
        end, next_round = time.monotonic() + seconds, 0.0
        while (now := time.monotonic()) < end:
            is_round = now >= next_round
            next_round = now + RECONNECT_PAUSE if is_round else next_round
            for producer in self.producers:
                if is_round or (producer.pause and not producer.sent_at):
                    self.serve(producer, readable=False)
            for key, events in self.selector.select(0.002):
                self.serve(key.data, readable=bool(events & selectors.EVENT_READ))
