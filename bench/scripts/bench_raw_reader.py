"""A Kafka consumer that costs little more than the kernel's copy: it fetches into one buffer, and reads only the headers of batches."""
import concurrent.futures
import socket
import ssl
import struct
import time
from typing import Any

from launch.servers import Trouble

FETCH, METADATA = 1, 3  # both in version 4, the oldest of Fetch that Kafka 4 serves
PARTITION_BYTES, RESPONSE_BYTES = 1 << 20, 50 << 20  # the Java client's defaults
BATCH_HEADER = struct.Struct(">qi11xi")  # base offset, length, last offset delta
BYTES_BEFORE_LENGTH_ENDS = 12


def string(text: str) -> bytes:
    return struct.pack(">h", len(text)) + text.encode()


class Connection:
    def __init__(self, port: int, tls: ssl.SSLContext | None = None) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname="127.0.0.1")
        self.buffer, self.at = memoryview(bytearray(RESPONSE_BYTES + PARTITION_BYTES)), 0
        self.records = 0  # of the partitions that were read to their end

    def receive(self, size: int) -> None:
        self.at = done = 0
        while done < size:
            if not (count := self.socket.recv_into(self.buffer[done:size])):
                raise Trouble("a node has closed the reader's connection")
            done += count

    def ask(self, key: int, body: bytes) -> None:
        """take() then reads the response, from after its throttle time."""
        request = struct.pack(">hhi", key, 4, 0) + string("raw-reader") + body
        self.socket.sendall(struct.pack(">i", len(request)) + request)
        self.receive(4)
        self.receive(*self.take("i"))
        self.take("ii")

    def take(self, layout: str) -> tuple[Any, ...]:
        values = struct.unpack_from(">" + layout, self.buffer, self.at)
        self.at += struct.calcsize(">" + layout)
        return values

    def skip(self, length: str, unit: int = 1) -> None:
        """Passes over a string or an array."""
        count, = self.take(length)
        self.at += unit * max(count, 0)

    def partitions_by_leader(self, topic: str) -> dict[int, list[int]]:
        """The keys are the leaders' ports."""
        self.ask(METADATA, struct.pack(">i", 1) + string(topic) + b"\0")
        ports = {}
        for _ in range(*self.take("i")):
            node, = self.take("i")
            self.skip("h")
            ports[node], = self.take("i")
            self.skip("h")
        self.skip("h")
        self.take("iih")
        self.skip("h")
        led: dict[int, list[int]] = {}
        for _ in range(*self.take("xi")):
            _, index, leader = self.take("hii")
            self.skip("i", 4)
            self.skip("i", 4)
            led.setdefault(ports[leader], []).append(index)
        return led

    def fetch(self, topic: str, positions: dict[int, int]) -> None:
        """Moves the positions on, and removes those that have reached the end."""
        self.ask(FETCH, struct.pack(">iiiibi", -1, 0, 1, RESPONSE_BYTES, 0, 1) + string(topic) + struct.pack(">i", len(positions))
                 + b"".join(struct.pack(">iqi", index, offset, PARTITION_BYTES) for index, offset in positions.items()))
        self.take("i")
        self.skip("h")
        for _ in range(*self.take("i")):
            index, error, high_watermark, _ = self.take("ihqq")
            if error:
                raise Trouble(f"partition {index} of {topic} has error {error}")
            self.skip("i", 16)
            size, = self.take("i")
            batch, self.at = self.at, self.at + max(size, 0)
            while batch + BATCH_HEADER.size <= self.at:
                base, length, last_delta = BATCH_HEADER.unpack_from(self.buffer, batch)
                batch += BYTES_BEFORE_LENGTH_ENDS + length
                if batch <= self.at:  # Kafka may cut the last batch off
                    positions[index] = base + last_delta + 1
            if positions[index] >= high_watermark:
                self.records += positions.pop(index)


def read_topic(port: int, topic: str, passes: int, tls: ssl.SSLContext | None = None) -> tuple[int, float]:
    """Reads each partition from offset 0 to its end, at its leader, so many times. Returns the records and the seconds."""
    first = Connection(port, tls)
    with first.socket:
        readers = {Connection(leader, tls): indexes for leader, indexes in first.partitions_by_leader(topic).items()}

    def read(connection: Connection) -> int:
        with connection.socket:
            for _ in range(passes):
                positions = dict.fromkeys(readers[connection], 0)
                while positions:
                    connection.fetch(topic, positions)
        return connection.records

    began = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(len(readers)) as threads:
        return sum(threads.map(read, readers)), time.monotonic() - began
