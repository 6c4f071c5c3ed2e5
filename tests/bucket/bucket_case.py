"""What the tests of buckets share."""

import json
import os
import pathlib
import shutil
import struct
import subprocess
import time
import urllib.request

from node_case import WALRUSD, NodeCase
from nodes import Client, until
from servers import KEY_ID, SECRET

for variable in [name for name in os.environ if name.startswith("AWS_") or name.lower().endswith("_proxy")]:
    del os.environ[variable]
OFTEN = ["--backup-interval-s", "1"]
SHORT = [*OFTEN, "--bucket-keep-s", "1"]
GOLDEN = pathlib.Path(__file__).resolve().parent.parent / "golden" / "bucket"


def slowly(condition, what):
    return until(lambda: condition() or time.sleep(0.1), what)


def put(node, topic, numbers, size=0):
    client = Client([node])
    for number in numbers:
        value = str(number).ljust(size).encode()
        client.ask(f"MPUT {topic} 1\n", struct.pack("<IB", len(value) + 1, 0) + value)


def http(node, path):
    with urllib.request.urlopen(f"http://127.0.0.1:{node.admin_port}{path}") as response:
        return response.read().decode()


def kcat(node, topic, *words):
    return subprocess.run(["kcat", "-b", f"127.0.0.1:{node.kafka_port}", "-t", topic, "-C", "-e", "-X", "check.crcs=true",
                           "-X", "fetch.wait.max.ms=20", *words], text=True, capture_output=True, check=True, timeout=90).stdout.split()


class BucketCase(NodeCase):
    def s3_flags(self, server, credentials=None):
        (self.folder / "keys").write_text(f"[default]\naws_access_key_id = {KEY_ID}\naws_secret_access_key = {SECRET}\n")
        return ["--bucket-endpoint", server.url, "--bucket-credentials", credentials or f"file:{self.folder}/keys"]

    def backup(self, node):
        self.assertIsNone(node.process.poll(), self.log(node))
        return (json.loads(self.cli(node, "metrics")) if self.login else node.metrics()).get("backup", {})

    def await_checkpoint(self, node):
        """Gives a time at which all that was done before the call can be restored."""
        since = time.time() * 1000
        slowly(lambda: (self.backup(node).get("recovery_point_ms") or 0) > since, "a checkpoint")
        return str(int(time.time() * 1000))

    def tiered(self, node, topic):
        self.cli(node, "topic", "create", topic, "segment_entries=1", "local.retention.ms=0")
        put(node, topic, range(70))
        slowly(lambda: '"only"' in self.cli(node, "topic", "describe", topic, "--json"), "an eviction")

    def await_error(self, node, words):
        slowly(lambda: words in (self.backup(node).get("error") or ""), words)

    def stop(self, node):
        if node.process.poll() is None:
            node.process.terminate()
            self.assertEqual(node.process.wait(), 0, self.log(node))

    def again(self, node, *flags):
        self.stop(node)
        self.await_log(self.launch(node, *flags), "Kafka clients can connect")

    def lose(self, *nodes):
        for node in nodes:
            node.process.kill()
        for node in nodes:
            node.process.wait()
            shutil.rmtree(self.folder / f"node_{node.number}")

    def fill_quota_and_delete_the_topic(self, flags, limit):
        """`limit(bytes)` sets the quota."""
        node = self.start("--bucket", "s3://backup/quota", *SHORT, *flags)
        self.cli(node, "topic", "create", "large", "segment_entries=10")
        put(node, "large", range(50), 60_000)
        self.cli(node, "topic", "create", "orders")
        before = self.await_checkpoint(node)
        limit(2_000_000)
        put(node, "orders", range(3))
        slowly(lambda: "quota" in (self.backup(node)["error"] or "").lower(), "the server's message")
        slowly(lambda: "takes no writes" in self.try_cli(node, "status").stdout, "the advice")
        self.cli(node, "topic", "delete", "large", "--yes")
        self.assertIn("--only-writer", self.try_cli(node, "status").stdout)
        self.cli(node, "bucket", "checkpoint", "--only-writer")
        self.assertNotEqual(self.try_cli(node, "topic", "restore", "large", "--at", before).returncode, 0)
        self.cli(node, "bucket", "checkpoint")
        self.cli(node, "status", "--wait", "60")
        self.lose(node)
        self.again(node, "--restore-from", "s3://backup/quota", "--drill", *flags)
        self.assertEqual(Client([node]).values("orders"), [0, 1, 2])

    def refusal(self, *flags):
        done = subprocess.run([WALRUSD, "--data-dir", self.folder, "--client-port", "0", "--raft-port", "0", *flags],
                              text=True, capture_output=True, timeout=60)
        self.assertNotEqual(done.returncode, 0)
        return done.stderr

    def round_trip(self, server, faults, count, *more):
        """Under faults: upload, restore, read from a bucket that is slower than the consumer waits, and sweep."""
        bucket, flags = "s3://backup/a prefix+ü", [*self.s3_flags(server), *more]
        node = self.start("--bucket", bucket, *OFTEN, *flags)
        self.cli(node, "topic", "create", "t", "segment_entries=100")
        put(node, "t", range(count), 60_000)
        self.await_checkpoint(node)
        self.lose(node)
        self.assertNotIn(SECRET, self.log(node))
        share, faults.share, server.delay = faults.share, 0, 0.05
        self.again(node, "--restore-from", bucket, "--bucket-keep-s", "0", *OFTEN, *flags)
        faults.share = share
        self.assertEqual(kcat(node, "t"), [str(number) for number in range(count)])
        self.assertGreater(faults.count, 0)
        faults.share = server.delay = 0
        slowly(lambda: "still needed" not in self.cli(node, "bucket", "list", bucket, *flags) or time.sleep(0.5), "the hold is deleted")
        self.again(node, "--bucket", bucket, *OFTEN, *flags)
        self.assertIn("can be restored", self.cli(node, "bucket", "check", bucket, *flags))
        self.assertEqual(Client([node]).values("t"), list(range(count)))
        return node


class DirectoryCase(BucketCase):
    """With an empty directory for a bucket."""

    def setUp(self):
        super().setUp()
        self.bucket = self.folder / "bucket"
        self.bucket.mkdir()
