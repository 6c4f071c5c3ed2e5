"""A single node whose Raft log or snapshots are damaged."""

import pathlib
import subprocess

from node_case import WALRUS_CLI, WALRUSD, NodeCase
from nodes import Client, until
from transactional import Transactional

BLOCK = 4096


class DamagedMetadata(NodeCase):
    def test_after_a_gap_only_export_and_import_are_left_and_they_tell_of_open_transactions(self):
        self.lose_transactions(lambda log: log[:BLOCK] + bytes(BLOCK) + log[2 * BLOCK:])

    def test_the_same_holds_for_a_lost_end(self):
        self.lose_transactions(lambda log: log[:BLOCK])

    def test_a_whole_log_replaces_two_damaged_snapshots(self):
        node = self.start()
        Client([node]).ask("REGISTER t")
        Client([node]).ask("PUT t 7")
        raft = self.folder / "node_1/raft"
        (raft / "vote").write_text("damaged")
        self.try_cli(node, "scrub", "--wait")  # it writes all of Raft's files anew, and so a snapshot

        def snapshots():
            return [path for path in raft.glob("*snapshot*") if path.suffix != ".new"]

        until(lambda: len(snapshots()) == 2, "both copies are written")
        node.process.terminate()
        self.await_exit(node, 0)
        for path in snapshots():
            path.write_bytes(path.read_bytes()[:-1])
        self.await_exit(self.launch(node), 6)
        subprocess.run([WALRUSD, "--data-dir", node.folder, "--force-new-cluster"], check=True, stdout=subprocess.DEVNULL)
        self.assertEqual(Client([self.launch(node)]).values("t"), [7])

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
