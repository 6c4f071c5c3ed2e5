"""A librdkafka consumer gets each record once, while segments roll, responses are slow and a leader is killed (../README.md)."""
import contextlib
import itertools
import os
import random
import socket
import struct
import threading
import time
from collections.abc import Callable, Iterator

from checks import PATIENCE, same
from cluster import SERVER, create, reader
from confluent_kafka import Producer

TOPIC = "rdkafka-slow-responses"
RECORDS = 150
DELAYS = {1: 0.5, 23: 0.8}  # the longest delay, in seconds, of the responses to Fetch and OffsetForLeaderEpoch

listeners = {int(address.rsplit(":", 1)[1]): socket.create_server(("127.0.0.1", 0)) for address in os.environ["BOOTSTRAP"].split(",")}
proxy_ports = {port: listener.getsockname()[1] for port, listener in listeners.items()}


def in_background(function: Callable[..., None], *arguments: object) -> None:
    threading.Thread(target=function, args=arguments, daemon=True).start()


def frames(source: socket.socket) -> Iterator[bytes]:
    with source.makefile("rb") as stream:
        while len(size := stream.read(4)) == 4:
            yield size + stream.read(*struct.unpack(">I", size))


def relay(source: socket.socket, target: socket.socket, change: Callable[[bytes], bytes]) -> None:
    with contextlib.suppress(OSError):
        for frame in frames(source):
            target.sendall(change(frame))
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


def connect(client: socket.socket, port: int) -> None:
    apis: dict[bytes, int] = {}  # by correlation id

    def request(frame: bytes) -> bytes:
        apis[frame[8:12]] = int.from_bytes(frame[4:6], "big")
        return frame

    def response(frame: bytes) -> bytes:
        time.sleep(random.uniform(0, DELAYS.get(apis.pop(frame[4:8]), 0)))
        for node, proxy in proxy_ports.items():
            frame = frame.replace(b"127.0.0.1" + struct.pack(">I", node), b"127.0.0.1" + struct.pack(">I", proxy))
        return frame

    with client, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as server:
        in_background(relay, client, server, request)
        relay(server, client, response)


def serve(port: int) -> None:
    while True:
        in_background(connect, listeners[port].accept()[0], port)


def write() -> None:
    producer = Producer({**SERVER, "enable.idempotence": True})
    for number in itertools.count():
        producer.produce(TOPIC, str(number).encode())
        producer.poll(0)
        time.sleep(0.02)


create(TOPIC, 1, **{"segment.ms": "200"})
for node_port in listeners:
    in_background(serve, node_port)
in_background(write)
# It reads more slowly than the producer writes, so a seek would drop records from its queue.
consumer = reader(TOPIC, 1, **{"bootstrap.servers": ",".join(f"127.0.0.1:{port}" for port in proxy_ports.values()),
                               "topic.metadata.refresh.interval.ms": 100, "metadata.max.age.ms": 60_000,
                               "enable.sparse.connections": False})
for offset in range(RECORDS):
    message = consumer.poll(PATIENCE)
    assert message is not None and message.error() is None, message and message.error()
    same("the next offset", message.offset(), offset)
    time.sleep(0.2)
    if offset == RECORDS // 2 and len(listeners) > 1:
        print("kill-leader", TOPIC, flush=True)
print("ok slow-responses", flush=True)
