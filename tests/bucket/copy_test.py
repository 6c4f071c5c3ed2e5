"""Copies of the nodes' files, which only their birth times show, with real nodes."""

import json
import re
import shutil
import subprocess

from bucket_case import SHORT, DirectoryCase, http, kcat, slowly


class CopyTest(DirectoryCase):
    def setUp(self):
        super().setUp()
        if subprocess.check_output(["stat", "--format=%W", self.folder], text=True).strip() in ("0", "-"):
            self.skipTest(f"needs birth times, which the file system of {self.folder} does not record: set TMPDIR")

    def move_by_copying(self, node):
        """The node goes on with a copy of its directory. Gives the original."""
        self.stop(node)
        path = self.folder / f"node_{node.number}"
        original = path.rename(self.folder / f"original_{node.number}")
        shutil.copytree(original, path)
        return original

    def test_a_copy_that_starts_first_spares_what_the_stopped_original_needs(self):
        node = self.start("--bucket", self.bucket, *SHORT)
        self.tiered(node, "t")
        timeline = self.backup(node)["timeline"]
        original = self.move_by_copying(node)
        self.again(node, "--bucket", self.bucket, *SHORT)
        self.await_log(node, f"has left timeline {timeline}, since it runs on copies")
        self.assertIn(f"Warning: This cluster has left timeline {timeline}", self.cli(node, "status", "--wait", "60"))
        self.assertIn(timeline, json.loads(http(node, "/v1/cluster"))["backup"]["notices"][0])
        self.assertRegex(http(node, "/metrics"), r"walrus_backup_fork_timestamp_seconds [1-9]")
        self.cli(node, "topic", "delete", "t", "--yes")
        own = self.bucket / self.backup(node)["timeline"]
        self.await_checkpoint(node)
        slowly(lambda: not (own / "data").exists() and not (self.bucket / timeline / "holds").exists(), "the copy has swept")

        self.lose(node)
        original.rename(self.folder / "node_1")
        self.again(node, "--bucket", self.bucket, *SHORT)
        self.assertIn(timeline, self.cli(node, "bucket", "checkpoint"))
        self.assertEqual(kcat(node, "t"), [str(number) for number in range(70)])
        self.assertIn(f"{own.name} has parted from {timeline}", self.cli(node, "bucket", "list", self.bucket))

    def test_nodes_that_are_moved_one_at_a_time_keep_their_timeline_and_all_at_once_do_not(self):
        flags = ["--bucket", self.bucket]
        nodes = self.start_cluster(3, *flags)
        timeline = re.search("timeline (\\w+)", self.cli(nodes[0], "bucket", "checkpoint"))[1]
        for node in nodes:
            shutil.rmtree(self.move_by_copying(node))
            self.again(node, *flags)
            self.assertIn(timeline, self.cli(node, "bucket", "checkpoint"))
        for node in nodes:
            self.move_by_copying(node)
        for node in nodes[:2]:
            self.launch(node, *flags)
        self.await_log(nodes[1], f"has left timeline {timeline}")

    def test_a_new_node_does_not_hide_that_the_others_are_copies(self):
        flags = ["--bucket", self.bucket]
        nodes = self.start_cluster(3, *flags)
        timeline = re.search("timeline (\\w+)", self.cli(nodes[0], "bucket", "checkpoint"))[1]
        for node in nodes:
            self.move_by_copying(node)
        for node in nodes[:2]:
            self.launch(node, *flags)
        newcomer = self.start(*flags, number=4, first=nodes[0])
        self.assertNotIn(timeline, self.cli(newcomer, "bucket", "checkpoint"))
