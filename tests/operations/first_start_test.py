"""What is not understood is refused, and no cluster begins in sight of an old one's data (docs/operating/cluster.md#joining)."""

import os
import shutil
import subprocess

from node_case import WALRUSD, NodeCase
from nodes import until


class FirstStartTest(NodeCase):
    def refusal(self, code, *flags, folder=None, **variables):
        done = subprocess.run([WALRUSD, "--data-dir", folder or self.folder, "--client-port", "0", "--raft-port", "0", *flags],
                              text=True, capture_output=True, timeout=90, env={**os.environ, **variables})
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr

    def stop(self, node):
        node.process.terminate()
        self.await_exit(node, 0)

    def backed_up(self):
        """The flags of a cluster that has left a backup with one record, and no disk."""
        (self.folder / "bucket").mkdir()
        flags = ["--bucket", self.folder / "bucket"]
        node = self.start(*flags)
        self.cli(node, "produce", "orders", stdin="one")
        self.cli(node, "bucket", "checkpoint")
        self.stop(node)
        shutil.rmtree(self.folder / "node_1")
        return flags

    def test_an_unknown_variable_or_value_of_a_switch_stops_the_start(self):
        for flags in [], ["--check-config"]:
            self.assertIn("did you mean WALRUS_TLS_CERT?", self.refusal(2, *flags, WALRUS_TLS_CERT_FILE="node.crt"))
            self.assertIn("'flase' is neither true nor false", self.refusal(2, *flags, WALRUS_ALLOW_PLAIN_WITHOUT_TLS="flase"))
        (self.folder / "walrusd.toml").write_text('allow-plain-without-tls = "disabled"')
        self.assertIn("line 1", self.refusal(2, "--config", self.folder / "walrusd.toml"))
        self.refusal(2, "--require-login=maybe")
        self.assertFalse((self.folder / "node_1").exists())

    def test_no_cluster_begins_beside_another_nodes_directory(self):
        self.stop(self.start())
        self.assertIn("give --node-id 1", self.refusal(4, "--node-id", "2"))
        self.assertFalse((self.folder / "node_2").exists())
        self.assertIn("is the directory of a node", self.refusal(4, folder=self.folder / "node_1"))
        self.start("--start-empty", number=2)

    def test_no_cluster_begins_beside_its_backup_or_an_unreadable_bucket(self):
        flags = self.backed_up()
        self.assertIn("--restore-from", self.refusal(4, *flags))
        self.assertIn("create or mount it", self.refusal(3, "--bucket", self.folder / "unmounted"))
        node = self.start("--restore-from", self.folder / "bucket")
        self.assertEqual(self.cli(node, "tail", "orders"), "one\n")

    def test_nodes_that_wait_for_each_other_begin_no_cluster_until_the_backup_is_gone(self):
        flags = self.backed_up()
        nodes = [self.node(number) for number in (1, 2, 3)]
        join = ["--join", ",".join(f"127.0.0.1:{node.raft_port}" for node in nodes)]
        for node in nodes:
            self.launch(node, *join, *(flags if node.number == 3 else []))
        for node in nodes:
            self.await_log(node, "node 3 begins no new cluster")
        self.assertNotIn("begins the cluster", self.log(nodes[0]))
        for entry in (self.folder / "bucket").iterdir():
            shutil.rmtree(entry)
        until(lambda: all(node.metrics().get("voters") == 3 for node in nodes), "the cluster has formed")

    def test_flags_that_were_left_in_place_do_not_restore_again(self):
        restore = ["--restore-from", self.backed_up()[1]]
        node = self.start(*restore)
        self.cli(node, "produce", "orders", stdin="two")
        self.cli(node, "bucket", "checkpoint")
        self.stop(node)
        shutil.rmtree(self.folder / "node_1")
        self.assertIn("--restore-again", self.refusal(4, *restore))
        self.assertEqual(self.cli(self.start(*restore, "--restore-again"), "tail", "orders"), "one\ntwo\n")

    def test_other_accounts_can_read_neither_the_data_nor_the_backup(self):
        self.addCleanup(os.umask, os.umask(0o022))
        (self.folder / "bucket").mkdir()
        flags = ["--bucket", self.folder / "bucket", "--wal-dir", self.folder / "wal"]
        (self.folder / "wal").mkdir()
        node = self.start(*flags)
        self.cli(node, "produce", "orders", stdin="one")
        self.cli(node, "bucket", "checkpoint")
        self.stop(node)
        tops = [self.folder / "node_1", self.folder / "wal/node_1", *(self.folder / "bucket").glob("?" * 16)]
        self.assertEqual(len(tops), 3)
        self.assertEqual([path for top in tops for path in (top, *top.rglob("*")) if path.stat().st_mode & 0o007], [])
        for top in tops:  # as earlier versions have left them
            top.chmod(0o755)
        self.cli(self.start(*flags), "bucket", "checkpoint")
        self.assertEqual([top.stat().st_mode & 0o777 for top in tops], [0o750] * 3)
