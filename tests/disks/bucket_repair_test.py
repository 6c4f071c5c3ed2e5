"""A single node replaces a damaged segment from its bucket."""

import pathlib

from node_case import NodeCase
from nodes import Client, until


class BucketRepair(NodeCase):
    def test_also_on_a_disk_that_is_so_full_that_it_evicts(self):
        (self.folder / "bucket").mkdir()
        node = self.start("--bucket", self.folder / "bucket", "--evict-above-percent", "0")
        client = Client([node])
        client.ask("REGISTER t segment_entries=2")
        client.ask("ALTER t remote.storage.enable=false")  # or the segment may be evicted before the scrub reads it
        for value in range(5):
            client.ask(f"APPEND t {value}")
        until(lambda: self.try_cli(node, "bucket", "checkpoint").returncode == 0, "a checkpoint")
        topics = pathlib.Path(node.folder) / "node_1/topics"
        until(lambda: any(topics.glob("*/0.idx")), "the first segment is in its file")
        file = next(topics.glob("*/0.log"))
        content = file.read_bytes()
        file.write_bytes(content[:-1] + bytes([content[-1] ^ 1]))
        self.try_cli(node, "scrub", "--wait")
        until(lambda: node.metrics()["repair"]["healed"] == 1, "it is replaced")
        until(lambda: file.exists() and file.read_bytes() == content, "its file is whole")
        self.assertIn("All is well", self.cli(node, "status", "--wait", "60"))
