"""A node stays within --memory-bytes and its limit of open files (docs/operating/sizing.md). `./dev bench memory` has heavy loads."""

import concurrent.futures
import json
import pathlib
import re
import resource
import socket
import subprocess
import time
import urllib.error
import urllib.parse
import urllib.request

from kafka.protocol.producer import ProduceRequest
from kafka.record.default_records import DefaultRecordBatchBuilder

from kafka_port import batch
from node_case import WALRUSD, NodeCase
from nodes import until

GZIP, MESSAGE_TOO_LARGE, POLICY_VIOLATION = 1, 10, 44


def get(node, path):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{node.admin_port}{path}", timeout=60) as page:
        return page.read().decode()


def search(node, topic, **query):
    """Yields all pages."""
    while True:
        page = json.loads(get(node, f"/v1/topics/{topic}/records?" + urllib.parse.urlencode(query)))
        yield page
        if not page["more"]:
            return
        query["from"] = page["cursor"]


def write_to_all(port, topic, partitions, records):
    return write_to(port, topic, range(partitions), records)


def write_to(port, topic, partitions, records):
    response = port.call(ProduceRequest[7](None, -1, 60000, [(topic, [(index, records) for index in partitions])]))
    return {each.error_code for each in response.responses[0].partition_responses}


class Memory(NodeCase):
    def connect(self, node, count):
        return [self.enterContext(socket.create_connection(("127.0.0.1", node.kafka_port), 60)) for _ in range(count)]

    def test_the_start_logs_the_pools_and_the_metrics_have_them(self):
        node = self.start("--memory-bytes", "256MiB", "--shards", "1")
        self.assertIn("memory: 256 MiB, with pools of at most: requests 10, writes 12,", self.log(node))
        memory = node.metrics()["memory"]
        self.assertLessEqual(sum(pool["limit_bytes"] for pool in memory["pools"]), 192 << 20)
        until(lambda: 'walrus_memory_pool_limit_bytes{pool="metadata"} 31457280' in get(node, "/metrics"), "the gauge is there")

    def test_too_little_memory_is_named(self):
        refused = subprocess.run([WALRUSD, "--check-config", "--memory-bytes", "512"], capture_output=True, text=True, check=False)
        self.assertEqual(refused.returncode, 2)
        self.assertIn("'512' is 512 bytes, and the minimum is 128MiB", refused.stderr)
        node = self.start("--memory-bytes", "128M", "--shards", "2")
        self.assertIn("the minimum is 192 MiB", self.log(node))
        self.assertIn("node 1 has 128 MiB of memory, and needs 192", self.cli(node, "status"))

    def test_partitions_that_do_not_fit_are_refused_and_those_that_exist_stay(self):
        node = self.start("--memory-bytes", "512MiB", "--shards", "1")
        port = self.kafka(node)
        self.assertEqual([port.create(topic, 3000) for topic in ("fits", "more")], [0, POLICY_VIOLATION])
        node.process.terminate()
        self.await_exit(node, 0)
        self.await_log(self.launch(node, "--memory-bytes", "128MiB", "--shards", "1"), "Kafka clients can connect")
        self.assertIn("and this node's budget is 4096 KiB: new topics and groups are refused", self.log(node))
        self.assertEqual(self.kafka(node).produce("fits", batch([b"x"]), 2999), (0, 0))
        until(lambda: "budget" in self.try_cli(node, "status").stdout, "status says that the metadata needs more")

    def test_health_warns_before_connections_are_refused(self):
        node = self.start("--memory-bytes", "128MiB", "--shards", "1")
        self.connect(node, 850)
        until(lambda: "over 80 % of the connections" in self.cli(node, "status"), "status warns")
        self.assertEqual(self.connect(node, 150)[-1].recv(1), b"")
        self.assertIn("are refused: the limit is", self.log(node))

    def test_connections_leave_files_for_the_logs(self):
        node = self.node(1)
        program = self.folder / "limited"
        program.write_text(f"#!/bin/sh\nulimit -n 1024\nexec '{WALRUSD}' \"$@\"\n")
        program.chmod(0o755)
        with open(self.folder / "log1", "w") as log:
            node.start(program, node, ["--kafka-port", str(node.kafka_port), "--admin-port", str(node.admin_port)], log)
        self.addCleanup(self.end, node, node.process)
        self.await_log(node, "Kafka clients can connect")
        port = self.kafka(node)
        self.assertEqual(port.create("t", 600), 0)
        self.connect(node, 800)
        for _ in range(10):
            self.assertEqual(write_to_all(port, "t", 600, batch([b"x" * 20_000])), {0})
        self.assertNotIn("Too many open files", self.log(node))

    def test_a_compressed_topic_of_many_partitions_is_read_and_searched(self):
        node = self.start("--memory-bytes", "256MiB", "--shards", "1")
        port = self.kafka(node)
        self.assertEqual(port.create("logs", 100), 0)
        lines = [b"%s %d " % (b"warn" if number % 500 == 7 else b"info", number) * 100 for number in range(1000)]
        self.assertEqual(write_to_all(port, "logs", 100, batch(lines, codec=GZIP)), {0})
        self.assertEqual(len(json.loads(get(node, "/v1/topics/logs/records?max=10"))["records"]), 10)
        pages = search(node, "logs", contains="warn", max=1000)
        found = [(each["partition"], each["offset"]) for page in pages for each in page["records"]]
        self.assertEqual(sorted(found), [(partition, offset) for partition in range(100) for offset in (7, 507)])

    def search_all(self, node, topic):
        """The number of records that a search without a match has looked at."""
        return sum(page["scanned"] for page in search(node, topic, contains="absent"))

    def test_a_search_does_not_refuse_itself_for_the_batches_that_it_holds(self):
        node = self.start("--memory-bytes", "256MiB", "--shards", "1")
        port = self.kafka(node)
        self.assertEqual(port.create("t", 8), 0)
        for _ in range(3):
            self.assertEqual(write_to_all(port, "t", 8, batch([b"x" * 1000] * 900)), {0})
        self.assertEqual(self.search_all(node, "t"), 3 * 8 * 900)

    def test_searches_of_the_largest_records_take_turns(self):
        node = self.start("--memory-bytes", "256MiB", "--shards", "1")
        port = self.kafka(node)
        self.cli(node, "topic", "create", "t", "partitions=12", "max.message.bytes=16000000")
        largest = batch([b"x" * 15_000_000])
        for partition in range(12):
            self.assertEqual(write_to(port, "t", [partition], largest), {0})
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            self.assertEqual(list(pool.map(lambda _: self.search_patiently(node, "t"), range(6))), [12] * 6)
        self.assert_peak_below(node, 160)

    def assert_peak_below(self, node, mebibytes):
        if node.metrics()["memory"]["heap_bytes"]:  # a sanitizer has its own allocator, which keeps what is freed
            status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
            self.assertLess(int(re.search(r"VmHWM:\s+(\d+) kB", status)[1]) >> 10, mebibytes)

    def test_a_batch_that_is_too_large_for_the_node_is_refused(self):
        node = self.start("--memory-bytes", "128MiB", "--shards", "1")
        self.cli(node, "topic", "create", "t", "max.message.bytes=16000000")
        port = self.kafka(node)
        self.assertEqual(write_to_all(port, "t", 1, batch([b"x" * 15_000_000])), {MESSAGE_TOO_LARGE})
        self.assertEqual(write_to_all(port, "t", 1, batch([b"x" * (9 << 20)])), {0})

    def test_the_largest_compressed_batches_are_compacted_within_the_memory(self):
        node = self.start("--memory-bytes", "128MiB", "--shards", "1")
        self.cli(node, "topic", "create", "t", "partitions=4", "cleanup.policy=compact", "segment.ms=1000",
                 "min.cleanable.dirty.ratio=0.01")
        port = self.kafka(node)
        builder = DefaultRecordBatchBuilder(2, GZIP, False, -1, -1, -1, 1 << 30)
        for offset in range(300):
            builder.append(offset, int(time.time() * 1000), b"%d" % (offset % 290), b"x" * 100_000, [])
        records = bytes(builder.build())
        for partition in range(4):
            self.assertEqual(write_to(port, "t", [partition], records), {0})
        until(lambda: self.log(node).count("cleaned up to offset 300") == 4, "all partitions are cleaned")
        self.assert_peak_below(node, 128)

    def test_the_last_records_are_found_although_that_takes_several_runs(self):
        node = self.start("--memory-bytes", "256MiB", "--shards", "1")
        port = self.kafka(node)
        self.assertEqual(port.create("t", 100), 0)
        self.assertEqual(write_to_all(port, "t", 100, batch([b"x" * 1000] * 1000, codec=GZIP)), {0})
        self.assertEqual(len(json.loads(get(node, "/v1/topics/t/records?from=-2"))["records"]), 2)

    def start_with_bucket(self):
        (self.folder / "bucket").mkdir()
        return self.start("--memory-bytes", "128MiB", "--shards", "1", "--bucket", self.folder / "bucket")

    def test_pipelined_large_requests_stay_within_their_pool(self):
        node = self.start("--memory-bytes", "128MiB", "--shards", "1")
        self.cli(node, "topic", "create", "t", "max.message.bytes=16000000")
        records = batch([b"x" * 5_000_000])

        def write(port):
            for _ in range(2):
                port.begin_produce("t", records)
            return [port.end_produce()[0] for _ in range(2)]

        with concurrent.futures.ThreadPoolExecutor(30) as pool:
            self.assertEqual(list(pool.map(write, [self.kafka(node) for _ in range(30)])), [[0, 0]] * 30)
        self.assert_peak_below(node, 128)

    def test_uploads_of_many_partitions_take_turns(self):
        node = self.start_with_bucket()
        self.cli(node, "topic", "create", "t", "partitions=24", "max.message.bytes=16000000")
        port = self.kafka(node)
        for partition in range(24):
            self.assertEqual(write_to(port, "t", [partition], batch([b"x" * 8_000_000])), {0})
        self.cli(node, "bucket", "checkpoint")
        self.assert_peak_below(node, 110)

    def test_a_search_of_many_evicted_partitions_ends(self):
        node = self.start_with_bucket()
        self.cli(node, "topic", "create", "t", "partitions=40", "segment.ms=1000", "local.retention.ms=0")
        port = self.kafka(node)
        for _ in range(9):
            self.assertEqual(write_to_all(port, "t", 40, batch([b"x" * 1000] * 100)), {0})

        def are_evicted():
            self.cli(node, "bucket", "checkpoint")
            return not list(self.folder.glob("**/node_1/topics/*/*.log"))

        until(are_evicted, "only the bucket has the records")
        self.assertEqual(self.search_all(node, "t"), 9 * 40 * 100)

    def test_a_mirror_of_large_batches_starts_within_the_memory(self):
        source, flags = self.start(number=11), ("--memory-bytes", "128MiB", "--shards", "1")
        self.cli(source, "topic", "create", "t", "partitions=16", "max.message.bytes=16000000")
        port = self.kafka(source)
        for partition in range(16):
            self.assertEqual(write_to(port, "t", [partition], batch([b"x" * 8_000_000])), {0})
        node = self.start(*flags)
        self.cli(node, "mirror", "add", "old", "--source", f"127.0.0.1:{source.kafka_port}", "--topics", "t", "--refresh-ms", "200")

        def has_copied():
            has_all = [each["partitions"] for each in node.metrics().get("mirrors", [])] == [16]
            return has_all and "copying; lag 0 records" in self.try_cli(node, "status").stdout

        until(has_copied, "all is copied")
        node.process.terminate()
        self.await_exit(node, 0)
        self.await_log(self.launch(node, *flags), "Kafka clients can connect")
        self.assertEqual(write_to_all(port, "t", 16, batch([b"x"])), {0})
        until(lambda: self.kafka(node).offset("t", -1) == 2 and has_copied(), "the mirror goes on")
        self.assert_peak_below(node, 110)

    def search_patiently(self, node, topic):
        def attempt():
            try:
                return self.search_all(node, topic)
            except urllib.error.HTTPError as error:
                self.assertEqual(error.code, 503)
                return None

        return until(attempt, "a search gets its turn")


resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
