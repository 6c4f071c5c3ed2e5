"""The small files of a real node: the manual lists them all, and the scrub and `inspect` miss none that has a checksum."""

import pathlib
import re
import subprocess

from node_case import WALRUS_CLI, NodeCase
from nodes import Client, until

MANUAL = pathlib.Path(__file__).parents[2] / "docs/reference/files.md"
OF_A_START = ["node_1/location", "node_1/wal_location", "node_1/wal_start", "node_1/test_copy", "wal/node_1/owner", "wal/node_1/wal_start",
              "wal/node_1/shard_1/wal_start", "wal/node_1/shard_1/wal_owner"]


class StateFiles(NodeCase):
    def setUp(self):
        super().setUp()
        self.flags = ["--wal-dir", self.folder / "wal", "--test-copy", "trial"]
        self.one = self.start(*self.flags)
        Client([self.one]).ask("REGISTER t")
        Client([self.one]).ask("PUT t 0")

    def stop(self):
        self.one.process.terminate()
        self.await_exit(self.one, 0)

    def test_the_manual_names_each_file(self):
        self.cli(self.one, "scrub", "--wait")
        self.stop()
        names = re.findall(r"`([^`]+)`", MANUAL.read_text(encoding="utf-8").partition("## State files")[2])
        known = "|".join(re.sub(r"<[-\w]+>", r"\\w+", re.escape(name).replace(r"\-", "-")) for name in names)
        paths = [*self.folder.glob("node_1/**/*"), *self.folder.glob("wal/**/*")]
        found = {str(path.relative_to(self.folder)) for path in paths if path.is_file()}
        found = {re.sub(r"^wal/node_1/(shard_\d+)", r"\1/wal", name).removeprefix("node_1/") for name in found}
        self.assertIn("shard_1/wal/checkpoint", found)
        unknown = [name for name in found if not re.fullmatch(rf"{known}|.*\.(log|idx|wal)|raft/(log-|.*snapshot).*", name)]
        self.assertEqual(unknown, [])

    def test_inspect_names_a_lost_identity(self):
        self.stop()
        (self.folder / "node_1/identity").unlink()
        inspected = subprocess.run([WALRUS_CLI, "inspect", self.folder / "node_1"], capture_output=True, text=True)
        self.assertEqual(inspected.returncode, 1)
        self.assertIn("node_1/identity is gone", inspected.stdout + inspected.stderr)

    def test_the_scrub_rewrites_what_only_a_start_writes(self):
        intact = {name: (self.folder / name).read_bytes() for name in OF_A_START}
        for name, content in intact.items():
            (self.folder / name).write_bytes(content.replace(b"\n", b"?\n", 1))
        (self.folder / "wal/node_1/owner").unlink()
        keys = self.folder / "node_1/oidc_keys_partner"
        keys.write_text("00000000\n{}")
        self.assertEqual(self.try_cli(self.one, "scrub", "--wait").returncode, 1)
        self.assertEqual({name: (self.folder / name).read_bytes() for name in intact}, intact)
        self.assertFalse(keys.exists())
        self.cli(self.one, "scrub", "--wait")
        self.stop()
        self.await_log(self.launch(self.one, *self.flags), "Kafka clients can connect")
        self.assertEqual(Client([self.one]).values("t"), [0])

    def test_the_scrub_rewrites_a_witness_of_raft_that_is_gone(self):
        self.stop()
        self.await_log(self.launch(self.one, *self.flags), "Kafka clients can connect")
        (witness := self.folder / "node_1/witness/raft").unlink()
        self.assertEqual(self.try_cli(self.one, "scrub", "--wait").returncode, 1)
        self.assertTrue(witness.exists())

    def test_inspect_does_not_miss_a_segment_that_was_deleted_after_its_length_was_noted(self):
        self.stop()
        lengths = {path: path.read_bytes() for path in (self.folder / "node_1").rglob("lengths")}
        self.await_log(self.launch(self.one, *self.flags), "Kafka clients can connect")
        Client([self.one]).ask("DELETE t")
        until(lambda: not list(self.folder.glob("node_1/topics/*/*.log")), "the segment is deleted")
        self.stop()
        for path, content in lengths.items():  # as a version that does not know these files leaves them
            path.write_bytes(content)
        done = subprocess.run([WALRUS_CLI, "inspect", self.folder / "node_1"], capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_inspect_names_each_of_them(self):
        self.stop()
        for name in OF_A_START:
            intact = (path := self.folder / name).read_bytes()
            path.write_bytes(intact.replace(b"\n", b"?\n", 1))
            done = subprocess.run([WALRUS_CLI, "inspect", self.folder / "node_1"], capture_output=True, text=True, timeout=60)
            self.assertEqual((done.returncode, f"/{path.name}: its checksum" in done.stdout), (1, True), name + done.stdout + done.stderr)
            path.write_bytes(intact)
