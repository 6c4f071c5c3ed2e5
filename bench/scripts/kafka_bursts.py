"""Thousands of small Kafka requests a second, as the programs send them that leave ids and groups behind."""
import contextlib
import socket
import struct
import time
from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from launch.servers import Trouble

CONNECTIONS, IN_FLIGHT = 32, 16
# Not the leader or coordinator, a topic that is not known there yet, or a moment of overload.
RETRIED = {3, 5, 6, 7, 14, 15, 16, 19, 51}


class Request(NamedTuple):
    key: int
    version: int
    body: bytes
    error_in: Callable[[bytes], int]  # of the response after its correlation id


def text(value: str) -> bytes:
    return struct.pack(">h", len(value)) + value.encode()


def short_text(value: str) -> bytes:
    """A compact string of the flexible versions, shorter than 127 bytes."""
    return bytes([len(value) + 1]) + value.encode()


def error_at(position: int) -> Callable[[bytes], int]:
    return lambda response: int(struct.unpack_from(">h", response, position)[0])


def init_producer(transactional_id: str | None) -> Request:
    return Request(22, 0, (text(transactional_id) if transactional_id else b"\xff\xff") + struct.pack(">i", 60_000), error_at(4))


def commit_offsets(group: str, topic: str, partitions: int) -> Request:
    offsets = b"".join(struct.pack(">iqh", index, 0, 0) for index in range(partitions))
    body = text(group) + struct.pack(">ihqi", -1, 0, -1, 1) + text(topic) + struct.pack(">i", partitions) + offsets
    return Request(8, 2, body, error_at(-2))


def start_share_group(group: str, topic: str) -> Request:
    """AlterShareGroupOffsets makes the group, and its work queue in partition 0."""
    body = b"\0" + short_text(group) + b"\2" + short_text(topic) + b"\2" + struct.pack(">iq", 0, 0) + b"\0\0\0"
    return Request(91, 0, body, lambda response: error_at(5)(response) or error_at(9 + len(short_text(topic)) + 21)(response))


def configure_group(group: str) -> Request:
    config = text("share.auto.offset.reset") + b"\0" + text("earliest")
    return Request(44, 0, struct.pack(">ib", 1, 32) + text(group) + struct.pack(">i", 1) + config + b"\0", error_at(8))


def crc32c(data: bytes) -> int:
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82f63b78 if crc & 1 else 0)
    return crc ^ 0xffffffff


def produce_first(topic: str, producer: int) -> Request:
    """The first record of an idempotent producer, to partition 0."""
    now = int(time.time() * 1000)
    checked = struct.pack(">hiqqqhii", 0, 0, now, now, producer, 0, 0, 1) + b"\x0e\0\0\0\x01\x02x\0"
    batch = struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, crc32c(checked)) + checked
    body = struct.pack(">hhii", -1, -1, 30_000, 1) + text(topic) + struct.pack(">iii", 1, 0, len(batch)) + batch
    return Request(0, 3, body, error_at(4 + len(text(topic)) + 8))


def exchange(port: int, requests: Sequence[Request]) -> list[bytes]:
    """On new connections, which are closed afterwards."""
    responses = []
    with contextlib.ExitStack() as stack:
        links = [stack.enter_context(socket.create_connection(("127.0.0.1", port), 120)) for _ in requests[:CONNECTIONS]]
        streams = [stack.enter_context(link.makefile("rb")) for link in links]
        for first in range(0, len(requests), len(links) * IN_FLIGHT):
            shares = [requests[first + i * IN_FLIGHT:first + (i + 1) * IN_FLIGHT] for i in range(len(links))]
            for link, share in zip(links, shares):
                link.sendall(b"".join(struct.pack(">ihhih", len(each.body) + 10, each.key, each.version, 0, -1) + each.body
                                      for each in share))
            for stream, share in zip(streams, shares):
                responses += [stream.read(int.from_bytes(stream.read(4), "big"))[4:] for _ in share]
    return responses


def send_all(ports: Sequence[int], requests: Iterable[Request]) -> list[bytes]:
    """Each request goes from node to node until one executes it. The responses come in any order."""
    left, done = list(requests), list[bytes]()
    deadline, turn = time.monotonic() + 120, 0
    while left:
        responses = exchange(ports[turn % len(ports)], left)
        errors = [request.error_in(response) for request, response in zip(left, responses)]
        if (unexpected := set(errors) - RETRIED - {0}) or (all(errors) and time.monotonic() > deadline):
            raise Trouble(f"a request with the key {left[0].key} gets the errors {unexpected or set(errors)}")
        done += [response for response, error in zip(responses, errors) if not error]
        left = [request for request, error in zip(left, errors) if error]
        turn += 1
        if turn % len(ports) == 0 and left:
            time.sleep(0.05)
    return done
