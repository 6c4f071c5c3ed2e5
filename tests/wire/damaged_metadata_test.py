"""A single node whose Raft log has lost the only entries that told of its transactions."""

import pathlib
import subprocess

from node_case import WALRUS_CLI, WALRUSD, NodeCase
from nodes import Client
from transactional import Transactional

BLOCK = 4096


class DamagedMetadata(NodeCase):
    def test_after_a_gap_only_export_and_import_are_left_and_they_tell_of_open_transactions(self):
        self.lose_transactions(lambda log: log[:BLOCK] + bytes(BLOCK) + log[2 * BLOCK:])

    def test_the_same_holds_for_a_lost_end(self):
        self.lose_transactions(lambda log: log[:BLOCK])

    def lose_transactions(self, damage):
        node = self.start()
        client = Client([node])
        client.ask("REGISTER t")
        directory = pathlib.Path(node.folder) / "node_1"
        log = directory / "raft/log-0000000000000001"

        def fill_log_to(size):
            while (used := len(log.read_bytes().rstrip(b"\0"))) < size:
                client.ask(f"REGISTER filler-{used}")

        fill_log_to(BLOCK)
        producer = Transactional(node, "only")
        producer.begin("aborted").abort_transaction(60)
        producer.begin("open")
        fill_log_to(3 * BLOCK)
        node.process.kill()
        node.process.wait()
        log.write_bytes(damage(log.read_bytes()))

        forced = subprocess.run([WALRUSD, "--data-dir", node.folder, "--force-new-cluster"], capture_output=True, text=True)
        self.assertIn("transactions and compacted topics need every entry", forced.stderr)
        self.assertNotEqual(forced.returncode, 0)
        export = subprocess.run([WALRUS_CLI, "export", directory], capture_output=True, text=True)
        self.assertEqual((export.returncode, log.name in export.stderr), (1, True), export.stderr)
        exported = export.stdout
        self.assertNotIn("aborted", exported)
        imported = self.try_cli(self.start(number=2), "import", "--topic", "t", stdin=exported)
        self.assertIn('1 records had "transaction":"unknown"', imported.stderr)
