"""--wal-dir: the write-ahead logs move without a loss, and a volume that is missing, swapped, old or full is noticed."""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import urllib.request

from confluent_kafka import Consumer, TopicPartition
from node_case import WALRUS_CLI, WALRUSD, NodeCase
from nodes import Client, until

EXIT_IDENTITY = 4


class WalDir(NodeCase):
    def setUp(self):
        super().setUp()
        self.one, self.written = self.node(1), 0
        self.wal = self.folder / "wal"
        self.links = [self.folder / f"node_1/shard_{shard}/wal" for shard in (0, 1)]

    def run_and_crash(self, *flags, how=signal.SIGKILL):
        """Finds all records so far, and adds ten that only the write-ahead log has. Returns the node's log."""
        self.launch(self.one, *flags)
        self.await_log(self.one, "Kafka clients can connect")
        client = Client([self.one])
        client.ask("REGISTER t")
        self.assertEqual(client.values("t"), list(range(self.written)))
        for _ in range(10):
            client.ask(f"PUT t {self.written}")
            self.written += 1
        self.one.process.send_signal(how)
        self.one.process.wait()
        return self.log(self.one)

    def refusal(self, *flags, data_dir=None):
        done = subprocess.run([WALRUSD, "--data-dir", data_dir or self.folder, "--client-port", "0", "--raft-port", "0", *flags],
                              capture_output=True, text=True, timeout=60)
        self.assertNotEqual(done.returncode, 0)
        return done

    def assert_offline_tools_refuse(self, reason):
        for words in ["inspect"], ["export", "--topic", "t"]:
            done = subprocess.run([WALRUS_CLI, *words, self.folder], capture_output=True, text=True, timeout=60)
            self.assertIn(reason, done.stderr)
            self.assertEqual((done.returncode, done.stdout), (3, ""))

    def test_the_logs_follow_the_flag_with_their_records(self):
        self.run_and_crash()
        self.assertIn("was moved to", self.run_and_crash("--wal-dir", self.wal))
        self.assertEqual([link.readlink() for link in self.links], [self.wal / "node_1/shard_0", self.wal / "node_1/shard_1"])
        self.assertNotIn("moved", self.run_and_crash("--wal-dir", f"{self.wal}/", "--shards", "3"))
        self.assertIn("you can delete", self.run_and_crash("--wal-dir", self.folder / "other", "--shards", "1"))
        self.assertIn("from an earlier time", self.refusal("--wal-dir", self.wal).stderr)
        shutil.rmtree(self.wal)
        self.run_and_crash("--wal-dir", self.wal)
        self.wal.rename(self.folder / "mounted elsewhere")
        self.run_and_crash("--wal-dir", self.folder / "mounted elsewhere")
        self.run_and_crash()
        self.assertFalse(any(link.is_symlink() for link in self.links))
        self.assertNotIn("damage", self.run_and_crash("--wal-dir", self.folder))

    def test_a_move_that_was_killed_between_its_renames_is_completed(self):
        self.run_and_crash("--wal-dir", self.wal)
        for link in self.links:
            link.rename(link.with_suffix(".new"))
            link.with_suffix(".old").mkdir()
        self.assertNotIn("damage", self.run_and_crash("--wal-dir", self.wal))
        self.assertEqual(list(self.folder.glob("node_1/shard_*/wal.*")), [])

    def test_a_missing_volume_stops_the_start_until_it_is_back(self):
        self.run_and_crash("--wal-dir", self.wal)
        self.wal.rename(self.folder / "unmounted")
        for flags in ["--wal-dir", self.wal], [], ["--force-new-cluster"]:
            self.assertIn("Mount the volume of --wal-dir", self.refusal(*flags).stderr)
        self.assertEqual(self.refusal().returncode, EXIT_IDENTITY)
        self.assert_offline_tools_refuse("mount the volume of --wal-dir")
        self.assertFalse(self.wal.exists())
        (self.folder / "unmounted").rename(self.wal)
        self.run_and_crash("--wal-dir", self.wal)

    def test_the_volume_of_another_data_directory_is_refused(self):
        self.run_and_crash("--wal-dir", self.wal)
        (self.folder / "node_1").rename(self.folder / "unmounted")
        self.assertIn("logs of another data directory", self.refusal("--wal-dir", self.wal).stderr)
        self.wal.rename(self.folder / "first")
        self.written, written = 0, self.written
        self.run_and_crash("--wal-dir", self.wal)
        shutil.rmtree(self.folder / "node_1")
        (self.folder / "unmounted").rename(self.folder / "node_1")
        refused = self.refusal("--wal-dir", self.wal)
        self.assertEqual((refused.returncode, "logs of another data directory" in refused.stderr), (EXIT_IDENTITY, True))
        self.assert_offline_tools_refuse("was not last used with this data directory")
        shutil.rmtree(self.wal)
        (self.folder / "first").rename(self.wal)
        self.written = written
        self.run_and_crash("--wal-dir", self.wal)

    def test_one_log_of_another_node_shard_or_start_is_refused(self):
        self.run_and_crash("--wal-dir", self.folder / "other")
        shutil.rmtree(self.folder / "node_1")
        self.written = 0
        own, aside = self.wal / "node_1/shard_1", self.folder / "aside"
        self.run_and_crash("--wal-dir", self.wal)
        shutil.copytree(own, self.folder / "older")
        self.run_and_crash("--wal-dir", self.wal)
        own.rename(aside)
        for wrong in self.folder / "other/node_1/shard_1", self.wal / "node_1/shard_0", self.folder / "older":
            shutil.copytree(wrong, own)
            for flags in ["--wal-dir", self.wal], []:
                self.assertIn("is not the write-ahead log that shard 1", self.refusal(*flags).stderr)
            self.assert_offline_tools_refuse("was not last used with this data directory")
            shutil.rmtree(own)
        aside.rename(own)
        self.run_and_crash("--wal-dir", self.wal)

    def test_export_names_the_segments_that_a_lost_volume_has_cut_short(self):
        self.run_and_crash("--wal-dir", self.wal, how=signal.SIGTERM)
        self.crash_after_the_witness_has_records()
        self.lose_volume()
        self.assert_tells_of_a_loss()
        self.one.process.terminate()
        self.one.process.wait()
        done = subprocess.run([WALRUS_CLI, "export", self.folder], capture_output=True, text=True, timeout=60)
        self.assertEqual((done.returncode, "may lack records" in done.stderr), (1, True), done.stderr)
        self.launch(self.one, "--wal-dir", self.wal)
        Client([self.one]).ask("RECOVER t lose-data")
        Client([self.one]).ask("PUT t 0")
        self.one.process.terminate()
        self.one.process.wait()
        for tool in "inspect", "export":
            done = subprocess.run([WALRUS_CLI, tool, self.folder], capture_output=True, text=True, timeout=60)
            self.assertEqual(done.returncode, 0, done)

    def test_the_two_directories_are_not_mistaken_for_each_other(self):
        self.run_and_crash("--wal-dir", self.wal)
        self.assertIn("its identity file is missing", self.refusal("--wal-dir", self.folder, data_dir=self.wal).stderr)
        self.assertIn("is a node's data directory", self.refusal("--wal-dir", self.copy_data()).stderr)
        self.assertIn("must not be within", self.refusal("--wal-dir", self.links[0]).stderr)
        self.run_and_crash("--wal-dir", self.wal)

    def test_check_config_refuses_a_place_that_cannot_hold_the_logs(self):
        (self.folder / "file").touch()
        (self.folder / "link").symlink_to("nowhere")
        for place, words in ("file/wal", "file is not a directory"), ("link", "link is not a directory"), ("/proc/wal", "takes no files"):
            self.assertIn(words, self.refusal("--check-config", "--wal-dir", self.folder / place).stderr)
        subprocess.check_output([WALRUSD, "--check-config", "--data-dir", self.folder, "--wal-dir", self.wal / "new"])
        self.assertFalse(self.wal.exists())

    def lose_volume(self):
        """The steps of the manual."""
        shutil.rmtree(self.wal)
        for link in self.links:
            link.unlink()

    def test_a_volume_that_is_lost_after_a_clean_stop_loses_nothing(self):
        self.run_and_crash("--wal-dir", self.wal, how=signal.SIGTERM)
        self.lose_volume()
        self.run_and_crash("--wal-dir", self.wal)

    def assert_tells_of_a_loss(self):
        self.launch(self.one, "--wal-dir", self.wal)
        self.await_log(self.one, "are missing, though they were durable")

        def names_the_partition():
            status = self.try_cli(self.one, "status").stdout
            self.assertNotIn("All is well", status)
            return "(t)" in status

        until(names_the_partition, "status names the partition")
        self.assertTrue(Client([self.one]).once("PUT t 0").startswith(b"ERR"))
        client = Client([self.one])
        end = json.loads(client.ask("STATE t"))["total_entries"]
        for request in f"FETCH t {end}", "READ t readers", "GET t":
            replies = [client.once(request) for _ in range(end + 1)]
            self.assertIn(b"ERR corrupt data: the only copy", replies[-1], request)
        self.assertEqual(len(self.try_cli(self.one, "tail", "t", "--from", "earliest").stdout.splitlines()), end)
        consumer = Consumer({"bootstrap.servers": f"127.0.0.1:{self.one.kafka_port}", "group.id": "kafka", "log_level": 0})
        self.addCleanup(consumer.close)
        consumer.assign([TopicPartition("t", 0, 0)])
        self.assertEqual([consumer.poll(60).error() is not None for _ in range(end + 1)], end * [False] + [True])

    def witnesses(self):
        return [path.read_bytes() for path in self.folder.glob("node_1/witness/shard_*")]

    def crash_after_the_witness_has_records(self):
        self.launch(self.one, "--wal-dir", self.wal)
        self.await_log(self.one, "Kafka clients can connect")
        for _ in range(3):  # the first updates may be for the files of the new log
            before = self.witnesses()
            Client([self.one]).ask("PUT t 0")
            until(lambda: self.witnesses() != before, "the witness is updated")
        self.one.process.kill()
        self.one.process.wait()

    def test_a_volume_that_is_lost_with_records_is_told(self):
        self.run_and_crash("--wal-dir", self.wal)
        self.crash_after_the_witness_has_records()
        self.lose_volume()
        self.assert_tells_of_a_loss()

    def test_the_offline_tools_tell_of_a_segment_that_only_the_lost_volume_had(self):
        self.launch(self.one, "--wal-dir", self.wal)
        Client([self.one]).ask("REGISTER t")
        self.one.process.terminate()
        self.one.process.wait()
        self.crash_after_the_witness_has_records()
        self.lose_volume()
        self.assert_tells_of_a_loss()
        for status, words in (1, ["status"]), (0, ["topic", "recover", "t", "--lose-data"]):
            self.assertEqual(self.try_cli(self.one, *words).returncode, status)
            if status == 0:
                Client([self.one]).ask("PUT t 0")
            self.one.process.terminate()
            self.one.process.wait()
            for tool in "inspect", "export":
                done = subprocess.run([WALRUS_CLI, tool, self.folder], capture_output=True, text=True, timeout=60)
                told = "has lost a part of its write-ahead log" in done.stdout + done.stderr
                self.assertEqual((done.returncode, told), (status, status == 1), done)
            self.await_log(self.launch(self.one, "--wal-dir", self.wal), "Kafka clients can connect")

    def test_an_older_copy_of_the_volume_is_refused_and_then_told(self):
        self.run_and_crash("--wal-dir", self.wal, how=signal.SIGTERM)
        shutil.copytree(self.wal, self.folder / "snapshot")
        self.crash_after_the_witness_has_records()
        shutil.rmtree(self.wal)
        (self.folder / "snapshot").rename(self.wal)
        self.assertIn("were not last used together", self.refusal("--wal-dir", self.wal).stderr)
        self.assert_offline_tools_refuse("was not last used with this data directory")
        self.lose_volume()
        self.assert_tells_of_a_loss()

    def crash_and_mount_an_outdated_volume(self):
        """The snapshot is from after the start. Returns where the right volume is."""
        self.launch(self.one, "--wal-dir", self.wal)
        Client([self.one]).ask("REGISTER t")
        self.freeze(self.one)
        shutil.copytree(self.wal, self.folder / "snapshot")
        self.one.process.send_signal(signal.SIGCONT)
        for self.written in range(1, 4):
            before = self.witnesses()
            Client([self.one]).ask(f"PUT t {self.written - 1}")
            until(lambda: self.witnesses() != before, "the witness is updated")
        self.one.process.kill()
        self.one.process.wait()
        right = self.wal.rename(self.folder / "right")
        (self.folder / "snapshot").rename(self.wal)
        return right

    def test_a_start_on_an_outdated_or_emptied_volume_can_be_undone(self):
        right = self.crash_and_mount_an_outdated_volume()
        for flags in ["--wal-dir", self.wal], ["--wal-dir", self.folder / "other"], []:
            self.assertIn("lacks its last writes", self.refusal(*flags).stderr)
        for path in self.wal.glob("node_1/shard_*/*"):
            path.unlink()
        self.assertIn("lacks its last writes", self.refusal("--wal-dir", self.wal).stderr)
        shutil.rmtree(self.wal)
        right.rename(self.wal)
        self.run_and_crash("--wal-dir", self.wal)

    def test_an_operator_can_accept_an_outdated_volume_once(self):
        self.crash_and_mount_an_outdated_volume()
        (acceptance := self.folder / "node_1/accept_wal_loss").touch()
        self.assert_tells_of_a_loss()
        self.assertFalse(acceptance.exists())

    def test_the_log_of_another_shard_is_refused_without_the_flag_too(self):
        def swap():
            spare = self.links[0].rename(self.folder / "spare")
            self.links[1].rename(self.links[0])
            spare.rename(self.links[1])

        self.run_and_crash()
        swap()
        self.assertIn("of another node or shard", self.refusal().stderr)
        swap()
        self.run_and_crash()

    def test_a_snapshot_of_the_logs_does_not_replace_newer_ones(self):
        self.launch(self.one, "--wal-dir", self.wal)
        Client([self.one]).ask("REGISTER t")
        self.freeze(self.one)
        shutil.copytree(self.wal, self.folder / "snapshot")
        self.one.process.send_signal(signal.SIGCONT)
        Client([self.one]).ask("PUT t 0")
        self.one.process.kill()
        self.one.process.wait()
        self.assertIn("different copies of one write-ahead log", self.refusal("--wal-dir", self.folder / "snapshot").stderr)
        self.written = 1
        self.run_and_crash("--wal-dir", self.wal)

    def test_a_copy_from_before_the_flag_does_not_displace_the_logs(self):
        self.run_and_crash()
        copy = self.copy_data()
        self.run_and_crash("--wal-dir", self.wal)
        self.assertIn("of another copy of the data directory", self.refusal("--wal-dir", self.wal, data_dir=copy).stderr)
        self.run_and_crash("--wal-dir", self.wal)

    def copy_data(self):
        shutil.copytree(self.folder / "node_1", self.folder / "copy/node_1", symlinks=True)
        return self.folder / "copy"

    def test_logs_that_a_copy_of_the_data_has_taken_over_are_refused(self):
        self.run_and_crash("--wal-dir", self.wal)
        self.one.folder = self.copy_data()
        self.run_and_crash("--wal-dir", self.wal)
        for flags in ["--wal-dir", self.wal], ["--wal-dir", self.folder / "other"], []:
            self.assertIn("were not last used together", self.refusal(*flags).stderr)
        self.run_and_crash("--wal-dir", self.wal)

    def test_a_copy_of_both_directories_uses_its_own_logs_and_leaves_the_original_whole(self):
        self.run_and_crash("--wal-dir", self.wal)
        copy, copied = self.copy_data(), self.written
        shutil.copytree(self.wal, self.folder / "wal of the copy")
        self.run_and_crash("--wal-dir", self.wal)
        self.one.folder, self.written, written = copy, copied, self.written
        self.run_and_crash("--wal-dir", self.folder / "wal of the copy")
        self.one.folder, self.written = self.folder, written
        self.run_and_crash("--wal-dir", self.wal)

    def test_a_copy_does_not_take_the_logs_of_a_running_node(self):
        node = self.start("--wal-dir", self.wal)
        self.freeze(node)
        copy = self.copy_data()
        for flags in ["--wal-dir", self.wal], ["--wal-dir", self.folder / "other"], []:
            self.assertIn("the lock of another walrusd", self.refusal(*flags, data_dir=copy).stderr)

    def test_a_start_that_was_killed_while_it_renewed_its_id_is_completed(self):
        self.run_and_crash("--wal-dir", self.wal)
        start = self.folder / "node_1/wal_start"
        earlier = start.read_bytes()
        self.run_and_crash("--wal-dir", self.wal)
        start.rename(self.folder / "node_1/wal_start_next")
        start.write_bytes(earlier)
        self.assertNotIn("wal_start", self.run_and_crash("--wal-dir", self.wal))
        start.write_text("damaged")
        self.assertIn("`wal_start` is missing or damaged", self.run_and_crash("--wal-dir", self.wal))
        self.assertNotIn("wal_start", self.run_and_crash("--wal-dir", self.wal))

    def start_with_volume_of(self, mib):
        """The volume is in a mount namespace of the node. Returns a path that leads there."""
        if subprocess.run(["unshare", "-rm", "mount", "-t", "tmpfs", "none", self.folder], capture_output=True).returncode != 0:
            self.skipTest("SKIPPED: this user may not mount a file system in a namespace")
        self.wal.mkdir()
        program = self.folder / "start"
        program.write_text(f"#!/bin/sh\nexec unshare -rm sh -ec 'mount -t tmpfs -o size={mib}m none \"$0\"; "
                           f"exec setpriv --pdeathsig KILL \"$@\"' '{self.wal}' '{WALRUSD}' \"$@\"\n")
        program.chmod(0o755)
        with open(self.folder / "log1", "w") as log:
            self.one.start(program, self.one, ["--shards", "1", "--wal-dir", self.wal, "--admin-port", str(self.one.admin_port)], log)
        return pathlib.Path(f"/proc/{self.one.process.pid}/root{self.wal}")

    def test_a_volume_that_is_too_small_is_refused(self):
        self.start_with_volume_of(100)
        self.assertNotEqual(self.one.process.wait(60), 0)
        self.assertIn("has 100 MiB, and needs 320 MiB", self.log(self.one))

    def test_a_full_volume_refuses_writers_by_name_until_there_is_space(self):
        volume = self.start_with_volume_of(330)
        self.addCleanup(self.end, self.one, self.one.process)
        client = Client([self.one])
        client.ask("REGISTER t")
        client.ask("REGISTER large")
        client.ask("PUT t 0")
        with urllib.request.urlopen(f"http://127.0.0.1:{self.one.admin_port}/metrics") as page:
            self.assertRegex(page.read().decode(), r'walrus_disk_written_bytes_total{disk="wal",class="wal"} [1-9]')
        with open(volume / "ballast", "wb") as ballast:
            space = os.statvfs(volume)
            os.posix_fallocate(ballast.fileno(), 0, space.f_bavail * space.f_frsize - (8 << 20))
        until(lambda: "(--wal-dir) is full" in self.try_cli(self.one, "status").stdout, "status names the volume")
        until(lambda: b"(--wal-dir) is full" in client.once("PUT large " + 60_000 * "x"), "writers are refused")
        self.assertEqual(client.values("t"), [0])
        (volume / "ballast").unlink()
        client.ask("PUT t 1")
        self.assertEqual(client.values("t"), [0, 1])
