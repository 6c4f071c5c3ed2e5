#!/usr/bin/env -S python3 -B
"""benchmark.py WALRUSD [SCALE]: one node with one shard, and Kafka batches of 1,000 records of 1,000 bytes.

The last part needs the right to mount a tmpfs, which it does in a private mount namespace.
"""

import contextlib
import itertools
import multiprocessing
import pathlib
import statistics
import sys
import tempfile
import time
import types

from kafka.protocol.consumer import FetchRequest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "harness"))
from kafka_port import KafkaPort, batch
from nodes import Client, Node, until
from servers import MemoryS3, Server

WALRUSD, SCALE = pathlib.Path(sys.argv[1]).resolve(), float(sys.argv[2]) if len(sys.argv) > 2 else 1
MB, DISK_MB = int(300 * SCALE), 300
BATCH = batch([b"x" * 1000] * 1000)


@contextlib.contextmanager
def node_with(*flags, small_disk=False):
    with tempfile.TemporaryDirectory() as folder:
        node, program = Node(1, f"{folder}/data"), pathlib.Path(folder, "walrusd")
        program.write_text(f'#!/usr/bin/env -S unshare --mount sh\nmount --mkdir -t tmpfs -o size={DISK_MB}000000 none {node.folder} '
                           f'&& exec "{WALRUSD}" "$@"\n')
        program.chmod(0o700)
        node.start(program if small_disk else WALRUSD, node,
                   ["--shards", "1", "--log-level", "off", "--kafka-port", str(node.kafka_port), *flags])
        try:
            until(lambda: node.metrics().get("metadata_level", 0) >= 5 or node.process.poll() is not None, "the node is ready")
            assert node.process.poll() is None, "the node has not started"
            yield node
        finally:
            node.process.kill()
            node.process.wait()


def write(node, megabytes, limit=150):
    """Writes as fast as the node allows, with four batches in flight. A batch that a full disk refuses is sent again."""
    port, stored, began = KafkaPort(node), 0, time.monotonic()
    while stored < megabytes:
        assert time.monotonic() < began + limit, f"only {stored} MB were written in time"
        while len(port.asked) < min(4, megabytes - stored):
            port.begin_produce("t", BATCH)
        error, _ = port.end_produce()
        stored += error == 0
        time.sleep(0.02 if error else 0)
    return megabytes / (time.monotonic() - began)


def read(node, megabytes, limit=150):
    """One Fetch of 1 MiB at a time; every byte is compared."""
    port, offset, began = KafkaPort(node), 0, time.monotonic()
    while offset < megabytes * 1000:
        assert time.monotonic() < began + limit, f"only {offset} records were read in time"
        response = port.call(FetchRequest[4](-1, 500, 1, 1 << 24, 0, [("t", [(0, offset, 1 << 20)])]))
        records = response.responses[0].partitions[0].records or b""
        for at in range(0, len(records), len(BATCH)):
            assert int.from_bytes(records[at:at + 8]) == offset and records.startswith(BATCH[16:], at + 16)
            offset += 1000
    return megabytes / (time.monotonic() - began)


def writers_and_cold_reader(server, writer):
    s3 = ["--bucket-endpoint", server.url, "--bucket-credentials", "none"]
    rates = {False: [], True: []}
    for turn, uploads in itertools.product(range(3), rates):
        server.respond = MemoryS3(checks_sums=False, drops_records=turn < 2)
        with node_with(*(["--bucket", "s3://backup", "--backup-interval-s", "1", *s3] if uploads else [])) as node:
            Client([node]).ask("REGISTER t segment.bytes=33554432")
            until(lambda: not uploads or node.metrics().get("backup", {}).get("recovery_point_ms"), "the bucket is in use")
            rates[uploads].append(round(writer.apply(write, [types.SimpleNamespace(kafka_port=node.kafka_port), MB])))
            since = time.time() * 1000
            until(lambda: (turn, uploads) != (2, True) or node.metrics()["backup"]["recovery_point_ms"] > since, "a checkpoint")
    loss = 1 - statistics.median(rates[True]) / statistics.median(rates[False])
    print(f"a writer of {MB} MB, in MB/s: {rates[False]} without a bucket, {rates[True]} with uploads; "
          f"the median loses {loss:.1%}", flush=True)
    server.delay, began = 0.05, time.monotonic()
    with node_with("--restore-from", "s3://backup", "--drill", *s3) as node:
        Client([node]).ask("FETCH t 0 max=1")
        print(f"from the start of a restore to the first record, at 50 ms a request: {time.monotonic() - began:.1f} s")
        print(f"a cold read of {MB} MB, at 50 ms a request: {read(node, MB):.0f} MB/s", flush=True)


def ten_times_the_disk(bucket):
    with node_with("--bucket", bucket, "--bucket-bytes-per-second", "0", small_disk=True) as node:
        Client([node]).ask("REGISTER t segment.bytes=8388608 local.retention.bytes=0")
        total = int(10 * DISK_MB * SCALE)
        print(f"{total} MB through a disk of {DISK_MB} MB: written at {write(node, total):.0f} MB/s, "
              f"read back whole at {read(node, total):.0f} MB/s")


if __name__ == "__main__":
    # The writer has its own process, or it would share Python's lock with the server.
    with multiprocessing.Pool(1) as pool, Server(None) as s3_server:
        writers_and_cold_reader(s3_server, pool)
    with tempfile.TemporaryDirectory() as directory:
        ten_times_the_disk(directory)
